package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/history"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// LostWrite is an acknowledged write that is no longer on any disk.
type LostWrite struct {
	Object string        `json:"object"`
	Client string        `json:"client"`
	Told   time.Duration `json:"told"` // when the client got the acknowledgement, relative to Report.Began
	OSD    string        `json:"osd"`  // the last OSD that had the write
	At     time.Duration `json:"at"`   // when that OSD lost its disk
}

// MarkedDown records that the monitors marked an OSD down.
type MarkedDown struct {
	OSD  osdmap.OSDID  `json:"osd"`
	At   time.Duration `json:"at"`   // time since Report.Began
	Dead bool          `json:"dead"` // the process had exited, rather than being slow, paused or partitioned
}

// loseDisk destroys an OSD's disk and records the acknowledged writes that no other disk has. An operator declares the
// disk lost, and the OSD comes back with an empty one.
func (c *Cluster) loseDisk(o *Node) {
	id := slices.Index(c.osds, o)
	before := len(c.lostWrites)
	for _, name := range c.names {
		w, known := c.acked[name]
		key := c.keyOf(name)
		if !known || w.removed || c.existsElsewhere(id, key, w.version, notOlder) {
			continue
		}
		if info, err := o.Store().Stat(key); err != nil || !notOlder(info.Version, store.Version(w.version)) {
			continue // this disk did not have the write either, so an earlier fault lost it
		}
		lost := LostWrite{Object: name, OSD: o.name, At: c.w.now - c.began}
		for i := range c.history {
			if op := &c.history[i]; op.Object == name && op.Begin == w.begun && op.Outcome == history.Done && op.Kind != history.Read {
				lost.Client, lost.Told = strings.TrimPrefix(op.Client, "client."), op.End-c.began
			}
		}
		c.lostWrites = append(c.lostWrites, lost)
	}
	if n := len(c.lostWrites) - before; n > 0 {
		c.exceedBudget(fmt.Sprintf("only %s had %d of the acknowledged writes, and its disk is lost", o.name, n))
	}
	c.mayDestroy = false
	o.Crash(false)
	c.replaceDisk(id, func(start func()) { c.w.After(time.Second, start) })
}
