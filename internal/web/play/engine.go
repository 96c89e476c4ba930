package play

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

// Engine is the simulator of one browser tab. It is not safe for concurrent use.
type Engine struct {
	Lessons []scenario.Lesson // extra lessons, listed before the built-in ones

	live *sim.Live // nil until a cluster has been started
	seed uint64
}

// call is a function that the web UI may call.
type call struct {
	args int // number of arguments
	do   func(e *Engine, a arguments) (any, error)
	idle bool // whether it can be called without a running cluster
}

var calls = map[string]call{
	"lessons": {0, func(e *Engine, _ arguments) (any, error) { return slices.Concat(e.Lessons, scenario.Lessons()), nil }, true},
	"start":   {2, (*Engine).start, true},
	"advance": {2, (*Engine).advance, false},
	"do":      {1, (*Engine).step, false},
	"preview": {1, (*Engine).preview, false},
	"frame":   {2, (*Engine).frame, false},
	"put":     {2, (*Engine).put, false},
	"objects": {3, (*Engine).objects, false},
	"follow":  {3, (*Engine).follow, false},
	"survey":  {0, func(e *Engine, _ arguments) (any, error) { return ok, e.live.FollowAll() }, false},
	"tape":    {2, func(e *Engine, a arguments) (any, error) { return e.tape(a) }, false},
	"now":     {1, (*Engine).stepNow, false},
	"done":    {0, (*Engine).done, false},
	"finish":  {0, func(e *Engine, _ arguments) (any, error) { return e.live.Finish(), nil }, false},
}

// Functions returns the sorted names of all functions that the web UI may call.
func Functions() []string { return slices.Sorted(maps.Keys(calls)) }

// ok is the result of functions that have nothing else to return.
var ok = map[string]bool{"ok": true}

// Call invokes the named function with a JSON array of arguments. It returns the result as JSON, or {"error": "…"} on
// failure.
func (e *Engine) Call(name string, args []byte) (result []byte) {
	defer func() {
		if p := recover(); p != nil { // a simulated daemon panics if one of its invariants is broken
			result = failure(e.panicked(p))
		}
	}()
	v, err := e.call(name, args)
	if err != nil {
		return failure(err)
	}
	result, err = json.Marshal(v)
	if err != nil {
		return failure(err)
	}
	return result
}

func failure(err error) []byte {
	text, _ := json.Marshal(map[string]string{"error": err.Error()}) // encoding strings cannot fail
	return text
}

func (e *Engine) call(name string, args []byte) (any, error) {
	c, known := calls[name]
	if !known {
		return nil, fmt.Errorf("%q: the simulator has no such function", name)
	}
	var a arguments
	if err := json.Unmarshal(args, &a); err != nil || len(a) != c.args {
		return nil, fmt.Errorf("%s: expected the arguments as a JSON array of length %d", name, c.args)
	}
	if e.live == nil && !c.idle {
		return nil, fmt.Errorf("%s: no cluster is running: start a lesson", name)
	}
	return c.do(e, a)
}

// panicked aborts the run after a panic and returns an error that explains how to reproduce it.
func (e *Engine) panicked(p any) error {
	err := fmt.Errorf("a simulated daemon panicked, which is a bug in Zeph: %v", p)
	if e.live != nil {
		s := e.live.Done()
		err = fmt.Errorf("%w\nto reproduce it: zeph sim run --seed %d --scenario FILE, with this file:\n%s", err, e.seed, s.Format())
	}
	e.live = nil
	return err
}

// arguments holds the arguments of a call.
type arguments []json.RawMessage

// get decodes an argument.
func (a arguments) get(i int, into any) error {
	d := json.NewDecoder(bytes.NewReader(a[i]))
	d.DisallowUnknownFields() // a step may come from a link that someone has edited
	if err := d.Decode(into); err != nil {
		return fmt.Errorf("argument %d: %w", i+1, err)
	}
	return nil
}

// playMemory is the memory that an experiment may need, in bytes. A browser tab has little more.
const playMemory = 1 << 30

func (e *Engine) start(a arguments) (any, error) {
	var seed uint64
	var yaml string
	if err := errors.Join(a.get(0, &seed), a.get(1, &yaml)); err != nil {
		return nil, err
	}
	s, err := scenario.Parse("scenario", []byte(yaml))
	if err != nil {
		return nil, err
	}
	o := sim.Options{Seed: seed, Scenario: s, Memory: playMemory}
	if s.IsExperiment() {
		if err := o.Validate(); err != nil {
			return nil, err
		}
	}
	live := sim.NewLive(o)
	if err := live.Begin(); err != nil {
		return nil, err
	}
	e.live, e.seed = live, seed
	return ok, nil
}

// slice is how far the simulation advances in virtual time between checks of the wall clock.
const slice = 5 * time.Millisecond

func (e *Engine) advance(a arguments) (any, error) {
	var us, budget float64
	if err := errors.Join(a.get(0, &us), a.get(1, &budget)); err != nil {
		return nil, err
	}
	to := min(time.Duration(us)*time.Microsecond, sim.LongestLive)
	end := time.Now().Add(time.Duration(budget * float64(time.Millisecond)))
	for now := e.live.Now(); now < to; now = e.live.Now() {
		e.live.Advance(min(to, now+slice))
		// Stop if the run has ended, in which case virtual time no longer advances, or if this call has used up its
		// wall-clock budget.
		if e.live.Now() == now || time.Now().After(end) {
			break
		}
	}
	return e.live.Now().Microseconds(), nil
}

func (e *Engine) step(a arguments) (any, error) {
	var s scenario.Step
	if err := a.get(0, &s); err != nil {
		return nil, err
	}
	setback, err := e.live.Try(s)
	if setback != "" {
		return map[string]any{"ok": true, "setback": setback}, err
	}
	return ok, err
}

func (e *Engine) preview(a arguments) (any, error) {
	var s scenario.Step
	if err := a.get(0, &s); err != nil {
		return nil, err
	}
	return e.live.Preview(s)
}

func (e *Engine) frame(a arguments) (any, error) {
	var from uint64
	var pg string
	if err := errors.Join(a.get(0, &from), a.get(1, &pg)); err != nil {
		return nil, err
	}
	return e.live.Frame(from, pg), nil
}

func (e *Engine) done(arguments) (any, error) {
	s := e.live.Done()
	return map[string]string{"yaml": string(s.Format())}, nil
}
