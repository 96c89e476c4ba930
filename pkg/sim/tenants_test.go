package sim

import (
	"testing"

	"zeph/pkg/history"
)

// TestTenants checks that clients with limited caps can do what the caps permit and nothing else. Most of the
// assertions are made by the simulator's checkers.
func TestTenants(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4) {
		r := NewRunning(Options{Seed: 1 + seed, Scenario: narrow("tenants")})
		for _, v := range r.Finish().Violations {
			t.Errorf("seed %d: %s: %s", 1+seed, v.What, v.Text)
		}
		done := 0
		for i := range r.ledger.history {
			if op := &r.ledger.history[i]; op.Client[:len("client.t")] == "client.t" && op.Outcome == history.Done {
				done++
			}
		}
		if done == 0 {
			t.Errorf("seed %d: the tenants have done nothing", 1+seed)
		}
	}
}
