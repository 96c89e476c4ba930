package faults

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/bubble"
)

// network is a target that only keeps its network faults.
type network struct {
	fakeDaemons
	mu     sync.Mutex
	active []fault.Fault
}

func (n *network) Inject(_ context.Context, f fault.Fault) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.active = append(n.active, f)
	return nil
}

func (n *network) Undo(_ context.Context, f fault.Fault) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	i := slices.IndexFunc(n.active, func(other fault.Fault) bool { return f.IsLike(&other) })
	n.active = slices.Delete(n.active, i, i+1)
	return nil
}

// A step "heal" takes its daemons out of the side of each network fault, as zeph chaos heal does.
func TestHealByDaemon(t *testing.T) {
	for steps, want := range map[string]string{
		"{do: cut, osd: [0, 1]}, {do: heal, osd: 0}":                                        "cut osd.1 from mon.a, osd.0, osd.2",
		"{do: cut, osd: [0, 1], from: mon.a}, {do: heal, osd: 0}":                           "cut osd.1 from mon.a",
		"{do: cut, osd: 0}, {do: cut, osd: [0, 1]}, {do: heal, osd: [0, 1]}":                "",
		"{do: cut, osd: 0}, {do: cut, osd: [0, 1]}, {do: heal, osd: 0}, {do: heal, osd: 1}": "",
		"{do: cut, osd: [0, 1], from: mon.a}, {do: heal, mon: a}":                           "",
		"{do: cut, osd: [0, 1], for: 2s}, {do: heal, osd: 1}":                               "",
		"{do: cut, on: 'clients, osd.0', from: osd.2}, {do: heal, on: clients}":             "cut osd.0 from osd.2",
	} {
		s, err := scenario.Parse("f", []byte("cluster: {mons: 1, osds: 3}\nseconds: 30\nsteps: ["+steps+"]"))
		must(t, err)
		bubble.Test(t, func(t *testing.T) {
			target := &network{fakeDaemons: fakeDaemons{names: []string{"mon.a", "osd.0", "osd.1", "osd.2"}}}
			phase := testPhase(t, Config{Scenario: s, Target: target, Clients: workload.New(target, s, 1, nil)})
			phase.tracker.counter = nil // there is no cluster to ask
			phase.Run(t.Context())()
			var left []string
			for _, f := range target.active {
				left = append(left, f.Action())
			}
			if got := strings.Join(left, "; "); got != want || len(phase.journal.Failures()) > 0 {
				t.Errorf("%s: %q is left, want %q; failures: %q", steps, got, want, phase.journal.Failures())
			}
		})
	}
}
