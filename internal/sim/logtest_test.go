package sim

import (
	"fmt"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/run/consensus/logtest"
	"zeph/pkg/wire"
)

// logWorld adapts the simulated replicated log to the contract tests that the real log also passes.
type logWorld struct {
	w        *World
	log      *Log
	nodes    []*Node
	received [][]core.Event
}

// effectRequest makes a recordingCore return an effect.
type effectRequest struct{ effect core.Effect }

// recordingCore records all events and returns the effects that it is asked for.
type recordingCore struct{ received *[]core.Event }

func (c recordingCore) Step(_ core.Time, ev core.Event) []core.Effect {
	if w, ok := ev.(effectRequest); ok {
		return []core.Effect{w.effect}
	}
	*c.received = append(*c.received, ev)
	return nil
}

func newLogWorld(seed uint64, members int, cfg LogConfig) *logWorld {
	l := &logWorld{w: New(Config{Seed: seed}), received: make([][]core.Event, members)}
	l.log = l.w.NewLog(logtest.Machine{}, cfg)
	for m := range members {
		name := logtest.MemberName(m)
		l.nodes = append(l.nodes, l.w.Add(Spec{Entity: "mon." + name, Log: l.log, Member: name + "/" + name,
			Make: func(Start) (core.Core, []core.Event) { return recordingCore{&l.received[m]}, nil }}))
	}
	for _, n := range l.nodes {
		n.Start()
	}
	return l
}

func (l *logWorld) Do(m int, ef core.Effect) { l.nodes[m].Put(effectRequest{ef}) }
func (l *logWorld) Wait(d time.Duration)     { l.w.Run(l.w.Now() + d) }
func (l *logWorld) Restart(m int)            { l.nodes[m].Start() }
func (l *logWorld) Pause(m int)              { l.nodes[m].Pause() }
func (l *logWorld) Hang(m int)               { l.nodes[m].StickLog(true) }
func (l *logWorld) Snapshot(int)             {}

func (l *logWorld) Events(m int) []core.Event {
	events := l.received[m]
	l.received[m] = nil
	return events
}

func (l *logWorld) Crash(m int) {
	l.nodes[m].Crash(false)
	l.received[m] = nil
}

func (l *logWorld) Cut(m int) {
	for _, o := range l.nodes {
		if o != l.nodes[m] {
			l.w.Cut(l.nodes[m], o, wire.AllClasses)
			l.w.Cut(o, l.nodes[m], wire.AllClasses)
		}
	}
}

func (l *logWorld) Heal(m int) {
	n := l.nodes[m]
	for _, o := range l.nodes {
		l.w.Heal(n, o)
		l.w.Heal(o, n)
	}
	n.StickLog(false)
	n.Resume()
}

// TestLogKeepsTheContract checks that the simulated replicated log gives the same guarantees as the real one, with and
// without injected misbehavior.
func TestLogKeepsTheContract(t *testing.T) {
	for name, cfg := range map[string]LogConfig{
		"well behaved": {},
		"ill behaved":  {Slow: 200 * time.Millisecond, Lag: 100 * time.Millisecond, Refuse: 50_000, Depose: 5_000, Install: 200_000},
	} {
		for _, s := range logtest.Scenarios {
			if name != "well behaved" && s.Well {
				continue
			}
			t.Run(fmt.Sprintf("%s/%s", name, s.Name), func(t *testing.T) {
				for seed := range uint64(5) {
					s.Run(t, newLogWorld(seed, s.Members, cfg), seed)
				}
			})
		}
	}
}
