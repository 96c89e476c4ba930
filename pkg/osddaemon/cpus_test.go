package osddaemon

import (
	"testing"

	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// echo is a core that returns each event as its only effect.
type echo struct{}

func (echo) Step(_ core.Time, ev core.Event) []core.Effect { return []core.Effect{ev} }

func TestOnlyFullBundlesBorrowCPUs(t *testing.T) {
	bundle := func(objects int) core.Event {
		return core.Received{Body: &wire.PGBundle{Objects: make([]wire.PGBundled, objects)}}
	}
	for name, c := range map[string]struct {
		event   core.Event
		borrows bool
	}{
		"timer":            {core.Fired{}, false},
		"single push":      {core.Received{Body: &wire.PGPush{}}, false},
		"throttled bundle": {bundle(4), false},
		"full bundle":      {bundle(wire.MaxBundled), true},
	} {
		borrowed := false
		effects := (&borrower{echo{}, func() { borrowed = true }}).Step(core.Time{}, c.event)
		if borrowed != c.borrows || len(effects) != 1 {
			t.Errorf("%s: borrowed is %v, and the core returned %d effects", name, borrowed, len(effects))
		}
	}
}
