package faults

import (
	"context"
	"strings"
	"testing"

	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

// guardedCluster is a target whose monitors reject "osd out", and accept every other command.
type guardedCluster struct{ *sluggish }

func (guardedCluster) Command(_ context.Context, name string, _ client.Args) error {
	if name == "osd out" {
		return wire.Denied.Errorf("too few OSDs")
	}
	return nil
}

func TestStepsWithoutEffect(t *testing.T) {
	for _, test := range []struct{ steps, failure, actions string }{
		{"{do: kill, osd: 0}, {do: kill, osd: 0}", "already stopped osd.0", "kill"},
		{"{do: kill, osd: 0}, {do: start, osd: 1}", "in effect on osd.1", "kill"},
		{"{do: pause, osd: 0}, {do: resume, osd: 1}", "in effect on osd.1", "pause"},
		{"{do: cut, osd: 0}, {do: heal, osd: 1}", "no partition has osd.1", "cut"},
		{"{do: cut, osd: 0, for: 1s}, {after: 9s, do: heal}", "no link is broken", "cut, undo cut"},
		{"{do: out, osd: 0}", "too few OSDs", ""},
		{"{do: down, osd: 0, outcome: rejected}", "the monitors agreed", ""},

		{"{do: out, osd: 0, outcome: rejected}", "", ""},
		{"{do: out, osd: 0, outcome: any}, {do: start, osd: 0, outcome: any}", "", ""},
		{"{do: kill, osd: 0}, {do: start, on: all osds}", "", "kill, undo kill"},
		{"{do: cut, osd: 0}, {do: heal}", "", "cut, undo cut"},
		{"{do: drop, osd: 0, loss: 0}, {do: heal, osd: 0}", "", ""},
		{"{do: kill, on: 'clients, osd.0'}", "", "kill"},
	} {
		s, err := scenario.Parse("f", []byte("seconds: 30\nsteps: ["+test.steps+"]"))
		must(t, err)
		bubble.Test(t, func(t *testing.T) {
			target := guardedCluster{&sluggish{fakeDaemons: fakeDaemons{names: []string{"mon.a", "osd.0", "osd.1"}}}}
			b := testPhase(t, Config{Scenario: s, Target: target, Clients: workload.New(target, s, 1, nil)})
			b.tracker.counter = nil // there is no cluster to ask
			b.Run(t.Context())()
			failure, actions := strings.Join(b.journal.Failures(), "\n"), strings.Join(target.actions, ", ")
			if (failure == "") != (test.failure == "") || !strings.Contains(failure, test.failure) || actions != test.actions {
				t.Errorf("%s: it did %q, and failed with %q", test.steps, actions, failure)
			}
		})
	}
}
