package play

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"zeph/internal/pgview"
	"zeph/pkg/scenario"
	"zeph/pkg/sim"
)

func (e *Engine) follow(a arguments) (any, error) {
	var pg, pool, object string
	if err := errors.Join(a.get(0, &pg), a.get(1, &pool), a.get(2, &object)); err != nil {
		return nil, err
	}
	return ok, e.live.Follow(pg, pool, object)
}

func (e *Engine) tape(a arguments) (*pgview.Tape, error) {
	var us int64
	var heartbeats bool
	if err := errors.Join(a.get(0, &us), a.get(1, &heartbeats)); err != nil {
		return nil, err
	}
	us = max(0, min(us, sim.LongestLive.Microseconds()))
	return e.live.Tape(time.Duration(us)*time.Microsecond, heartbeats)
}

func (e *Engine) stepNow(a arguments) (any, error) {
	var s scenario.Step
	d := json.NewDecoder(bytes.NewReader(a[0]))
	d.DisallowUnknownFields() // the step may come from a link that someone has edited
	if err := d.Decode(&s); err != nil {
		return nil, fmt.Errorf("argument 1: %w", err)
	}
	setback, err := e.live.DoNow(s)
	return map[string]any{"ok": true, "setback": setback}, err
}
