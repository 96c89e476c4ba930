package play

import (
	"errors"
	"time"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/internal/view/pgview"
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
	if err := a.get(0, &s); err != nil {
		return nil, err
	}
	setback, err := e.live.DoNow(s)
	return map[string]any{"ok": true, "setback": setback}, err
}
