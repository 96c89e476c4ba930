package sim

import (
	"reflect"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/history"
	"zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

// TestOneMoreMessage has a monitor repeat its announcement of the first map, which changes nothing that the clients see.
// Another luck does.
func TestOneMoreMessage(t *testing.T) {
	t.Parallel()
	historyOf := func(o Options, repeats bool) []history.Operation {
		run := NewRunning(o)
		if !run.begin() {
			t.Fatal(run.findings.violations)
		}
		if monitor := run.c.mons[0]; repeats {
			run.c.w.After(time.Millisecond, func() {
				monitor.process.publish(&core.Publish{Type: wire.TypeMapHint, Epoch: 1, Body: &wire.MapHint{}})
			})
		}
		run.runFaults()
		return run.ledger.history
	}
	for seed := range uint64(testenv.Size(t, 2, 20)) {
		o := Options{Seed: seed + 1, Seconds: 4, Faults: []string{"crash", "isolate"}, Quiet: true}
		plain := historyOf(o, false)
		if !reflect.DeepEqual(plain, historyOf(o, true)) {
			t.Errorf("seed %d: one more message changes the history", o.Seed)
		}
		if o.Luck = 1; reflect.DeepEqual(plain, historyOf(o, false)) {
			t.Errorf("seed %d: another luck gives the same history", o.Seed)
		}
	}
}
