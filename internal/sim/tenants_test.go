package sim

import (
	"testing"
	"time"

	"zeph/internal/sim/history"
	"zeph/pkg/wire"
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

// TestForgottenWriteIsRepeated checks that the final check forgives an unknown outcome only for a tenant's first attempt
// after its caps have changed, which may meet the renewal of its ticket.
func TestForgottenWriteIsRepeated(t *testing.T) {
	t.Parallel()
	run := NewRunning(Options{Seed: 1, Scenario: narrow("tenants")})
	if !run.startCluster() {
		t.Fatal(run.findings.violations)
	}
	cs := run.clients
	cs.lastCaps = time.Minute
	tenant := cs.tenants[0]
	for _, tt := range []struct {
		name       string
		begin      time.Duration
		code       wire.Code
		isRepeated bool
	}{
		{"the first attempt", cs.lastCaps, wire.Forgotten, true},
		{"the second attempt", cs.lastCaps + time.Second, wire.Forgotten, false},
		{"another error", cs.lastCaps, wire.Busy, false},
	} {
		tenant.forgotten, run.findings.violations = nil, nil
		op := &history.Operation{Kind: history.Swap, Object: "reg.0", Begin: tt.begin, End: tt.begin, Outcome: history.Unknown}
		cs.checkAccess(tenant, op, tt.code.Errorf("a test"))
		isRepeated, isBlamed := len(tenant.forgotten) > 0, len(run.findings.violations) > 0
		if isRepeated != tt.isRepeated || isBlamed == tt.isRepeated {
			t.Errorf("%s: repeated: %v, violations: %v", tt.name, isRepeated, run.findings.violations)
		}
	}
}
