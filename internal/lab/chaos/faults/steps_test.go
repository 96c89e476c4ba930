package faults

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/bubble"
	"zeph/pkg/client"
)

// fakeDaemons is a no-op target whose daemons are all running.
type fakeDaemons struct {
	targets.Target
	names []string
}

func (s fakeDaemons) Daemons(context.Context) ([]deployment.Daemon, error) {
	var all []deployment.Daemon
	for _, name := range s.names {
		all = append(all, deployment.Daemon{Name: name, State: deployment.Running})
	}
	return all, nil
}

// layoutOf returns a cluster layout with the named daemons and no osdmap.
func layoutOf(leader string, names ...string) *scenario.Layout {
	daemons, _ := fakeDaemons{names: names}.Daemons(context.Background())
	return newLayout(daemons, nil, nil, leader, nil)
}

// A step that injects a partition, connection refusal or delay resolves to the right daemons on each side of the link.
func TestCutSides(t *testing.T) {
	l := layoutOf("", "mon.a", "osd.0", "osd.1", "osd.2")
	for step, want := range map[string]string{
		"{do: cut, osd: 1}":                               "[cut osd.1 from mon.a, osd.0, osd.2]",
		"{do: cut, osd: 1, from: osd.2, way: in}":         "[cut osd.1 from osd.2 (in)]",
		"{do: cut, osd: [0, 1]}":                          "[cut osd.0 from mon.a, osd.2 cut osd.1 from mon.a, osd.2]",
		"{do: cut, osd: 1, from: 'others, clients'}":      "[cut osd.1]",
		"{do: cut, osd: [0, 1], from: 'others, clients'}": "[cut osd.0 from mon.a, osd.2, clients cut osd.1 from mon.a, osd.2, clients]",
		"{do: delay, by: 1s, osd: 1, from: clients}":      "[delay osd.1 from clients by 1s]",
		"{do: cut, on: clients, from: osd.1, way: out}":   "[cut osd.1 from clients (in)]",
		"{do: delay, by: 1s, on: clients, from: others}":  "[delay mon.a from clients by 1s delay osd.0 from clients by 1s delay osd.1 from clients by 1s delay osd.2 from clients by 1s]",
	} {
		s, err := scenario.Parse("f", []byte("cluster: {mons: 1, osds: 3}\nsteps: ["+step+"]"))
		if err != nil {
			t.Fatal(err)
		}
		f, err := faultOf(&s.Steps[0], l)
		var got []string
		for _, one := range linkFaultsOf(f, l) {
			got = append(got, one.Action())
		}
		if fmt.Sprint(got) != want {
			t.Errorf("%s: %v, %v, want %s", step, got, err, want)
		}
	}
}

// A step waits until a daemon matches its victim selector, and fails if none ever does.
func TestVictimsAreWaitedFor(t *testing.T) {
	t.Parallel()
	for _, comes := range []time.Duration{0, time.Second, time.Hour} {
		bubble.Test(t, func(t *testing.T) {
			began := time.Now()
			layout := func() (*scenario.Layout, error) {
				if time.Since(began) < comes {
					return layoutOf("", "mon.a", "mon.b", "osd.0"), nil
				}
				return layoutOf("b", "mon.a", "mon.b", "osd.0"), nil
			}
			for _, s := range []scenario.Step{
				{Do: "kill", On: scenario.Selectors{{Kind: scenario.Leader}}},
				{Do: "cut", Mon: []string{"b"}, From: scenario.Selectors{{Kind: scenario.Leader}}},
			} {
				var daemons []string
				l, err := awaitVictims(t.Context(), &s, layout)
				if err == nil {
					daemons = l.Select(s.Selectors()...)
				}
				if comes < targets.OpTimeout && (err != nil || fmt.Sprint(daemons) != "[mon.b]") || comes > targets.OpTimeout && (err == nil || !strings.Contains(err.Error(), "no daemon matched \"the leader\" for 10s")) {
					t.Errorf("a leader comes after %v: %v, %v", comes, daemons, err)
				}
			}
		})
	}
}

// If the target temporarily cannot list its daemons, a step waits until it can. Without the list, a partition would
// have no daemons on its far side.
func TestListOfDaemonsIsWaitedFor(t *testing.T) {
	t.Parallel()
	for _, lasts := range []time.Duration{time.Second, time.Hour} {
		bubble.Test(t, func(t *testing.T) {
			began := time.Now()
			l, err := awaitVictims(t.Context(), &scenario.Step{Do: "cut", On: scenario.Selectors{{Kind: scenario.OneOSD}}}, func() (*scenario.Layout, error) {
				if time.Since(began) < lasts {
					return layoutOf(""), io.ErrUnexpectedEOF
				}
				return layoutOf("", "mon.a", "osd.0"), nil
			})
			if lasts < targets.OpTimeout && (err != nil || len(l.Mons) != 1) || lasts > targets.OpTimeout && !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("the list fails for %v: %v, %v", lasts, l, err)
			}
		})
	}
}

// A step that selects the same daemon for both sides of a partition does not partition the daemon from itself.
func TestDaemonOnBothSides(t *testing.T) {
	one := scenario.Selectors{{Kind: scenario.OneOSD}}
	if f, err := faultOf(&scenario.Step{Do: "cut", On: one, From: one}, layoutOf("", "mon.a", "osd.0")); err == nil {
		t.Errorf("%v", f)
	}
}

// sluggish is a target that takes two seconds for each action, and lists them as they finish.
type sluggish struct {
	fakeDaemons
	mu      sync.Mutex
	actions []string
}

func (s *sluggish) act(text string) error {
	time.Sleep(2 * time.Second)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.actions = append(s.actions, text)
	return nil
}

func (s *sluggish) Inject(_ context.Context, f fault.Fault) error { return s.act(f.Verb) }
func (s *sluggish) Undo(_ context.Context, f fault.Fault) error   { return s.act("undo " + f.Verb) }

// usersCluster is a sluggish target that belongs to the user.
type usersCluster struct{ *sluggish }

func (usersCluster) Command(context.Context, string, client.Args) error { return nil }

// After a condition has timed out, a run continues on its own cluster, but injects nothing more into the user's.
func TestFailureEndsFaultsOnUsersCluster(t *testing.T) {
	s, err := scenario.Parse("f", []byte("steps: [{do: kill, osd: 0}, {when: clean, do: wait}, {do: stop, osd: 1}]"))
	must(t, err)
	for isUsers, want := range map[bool]string{false: "kill, stop", true: "kill"} {
		bubble.Test(t, func(t *testing.T) {
			daemons := &sluggish{fakeDaemons: fakeDaemons{names: []string{"mon.a", "osd.0", "osd.1"}}}
			var target targets.Target = daemons
			if isUsers {
				target = usersCluster{daemons}
			}
			b := testPhase(t, Config{Scenario: s, Target: target, Clients: workload.New(target, s, 1, nil)})
			b.tracker.counter = nil // there is no cluster to ask
			b.Run(t.Context())()
			if got := strings.Join(daemons.actions, ", "); got != want || len(b.journal.Failures()) != 1 {
				t.Errorf("%s, want %s; failures: %q", got, want, b.journal.Failures())
			}
		})
	}
}

// However slow the target, a daemon's faults and undos keep the order that the scenario gives them.
func TestStepsKeepTheirOrder(t *testing.T) {
	for steps, want := range map[string]string{
		"{at: 1s, do: kill, osd: 0, for: 1s}, {at: 3s, do: stop, osd: 0, for: 1s}": "kill, undo kill, stop, undo stop",
		"{at: 1s, do: cut, osd: 0, for: 9s}, {at: 3s, do: stop, osd: 0, for: 1s}":  "cut, stop, undo stop, undo cut",
		"{at: 1s, do: kill, osd: 0, for: 1s}, {at: 3s, do: stop, osd: 1, for: 1s}": "kill, stop, undo kill, undo stop",
	} {
		s, err := scenario.Parse("f", []byte("cluster: {mons: 1, osds: 3}\nseconds: 30\nsteps: ["+steps+"]"))
		must(t, err)
		bubble.Test(t, func(t *testing.T) {
			target := &sluggish{fakeDaemons: fakeDaemons{names: []string{"mon.a", "osd.0", "osd.1", "osd.2"}}}
			b := testPhase(t, Config{Scenario: s, Target: target, Clients: workload.New(target, s, 1, nil)})
			b.tracker.counter = nil // there is no cluster to ask
			b.Run(t.Context())()
			if got := strings.Join(target.actions, ", "); got != want {
				t.Errorf("%s: %s, want %s", steps, got, want)
			}
		})
	}
}
