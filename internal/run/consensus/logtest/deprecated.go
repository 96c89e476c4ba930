package logtest

import "zeph/internal/core"

// Asked is the 0.1 name of Request.
//
// Deprecated: use Request.
func (j *Judge) Asked(m int, ef core.Effect) { j.Request(m, ef) }

// Heard is the 0.1 name of Event.
//
// Deprecated: use Event.
func (j *Judge) Heard(m int, ev core.Event) { j.Event(m, ev) }

// Stopped is the 0.1 name of Stop.
//
// Deprecated: use Stop.
func (j *Judge) Stopped(m int) { j.Stop(m) }
