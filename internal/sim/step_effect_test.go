package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
)

// withSteps returns the options for a short run of a small cluster.
func withSteps(t *testing.T, steps string) Options {
	t.Helper()
	s, err := scenario.Parse("f", []byte("cluster: {mons: 1, osds: 4, pg_num: 4}\nseconds: 4\nsteps: ["+steps+"]"))
	if err != nil {
		t.Fatal(err)
	}
	return Options{Seed: 1, Scenario: s}
}

func TestStepsWithoutEffect(t *testing.T) {
	t.Parallel()
	const purge = "do: command, to: osd purge, args: [id=1, yes=true]"
	for _, test := range []struct {
		steps, violation string
		faults           int
	}{
		{"{" + purge + "}", "add outcome: rejected", 0},
		{"{do: command, to: osd out, args: [id=9]}", "osd.9 does not exist", 0},
		{"{do: pool, min_size: 4}", "min_size", 0},
		{"{do: purge, osd: 1}", "safe-to-destroy does not agree", 0},
		{"{do: safe-stop, on: all osds}", "ok-to-stop does not agree", 0},
		{"{do: kill, mon: a}, {after: 1s, do: out, osd: 1}", "before the reply came", 1},
		{"{do: kill, mon: a}, {after: 1s, do: pause, on: the leader}", `nothing matches "the leader"`, 1},
		{"{do: kill, osd: 1}, {do: kill, osd: 1}", "already stopped osd.1", 1},
		{"{do: kill, osd: 1}, {do: start, osd: 2}", "no step has stopped osd.2", 1},
		{"{do: pause, osd: 1}, {do: resume, osd: 2}", "no step has paused osd.2", 1},
		{"{do: cut, osd: 1}, {do: heal, osd: 2}", "nothing is healed", 1},
		{"{do: cut, osd: 1, for: 1s}, {after: 2s, do: heal}", "no link is broken", 1},
		{"{do: cut, osd: 1, from: osd.1}", "nothing is on the other side", 0},
		{"{do: rot, osd: 1}", "nothing rots", 0},

		{"{" + purge + ", outcome: rejected}", "", 0},
		{"{" + purge + ", outcome: any}", "", 0},
		{"{do: pool, min_size: 4, outcome: rejected}", "", 0},
		{"{do: purge, osd: 1, outcome: rejected}", "", 0},
		{"{do: safe-stop, on: all osds, outcome: rejected}", "", 0},
		{"{do: out, osd: 1, outcome: rejected}", "the monitors agreed", 1},
		{"{do: command, to: osd out, args: [id=9], outcome: rejected}", "osd.9 does not exist", 0},

		{"{do: out, osd: 1}, {after: 1s, do: purge, osd: 1}", "", 2},
		{"{do: kill, mon: a, for: 1s}, {do: out, osd: 1}", "", 2},
		{"{do: drop, osd: 1, loss: 0}, {do: heal, osd: 1}", "", 1},
	} {
		r := Run(withSteps(t, test.steps))
		var texts []string
		for _, v := range r.Violations {
			texts = append(texts, v.Text)
		}
		shared := 0
		for _, s := range r.Shares {
			shared += s.Times
		}
		got := strings.Join(texts, "\n")
		if r.OK != (test.violation == "") || !strings.Contains(got, test.violation) || r.Faults != test.faults || shared != test.faults {
			t.Errorf("%s: %d faults, %d by kind, and %q; want %d and %q", test.steps, r.Faults, shared, got, test.faults, test.violation)
		}
	}
}

func TestWrittenOperatorMayBeRejected(t *testing.T) {
	t.Parallel()
	s, err := scenario.Parse("f", operatorScenario(1).Format())
	if err != nil {
		t.Fatal(err)
	}
	const setUp = 5 // steps that every operator takes
	for _, step := range s.Steps[setUp:] {
		if step.Outcome != scenario.AnyOutcome {
			t.Errorf("%v must take effect", &step)
		}
	}
}

// TestShrunkFileExcusesOrphanedSteps writes a run in which a start has lost the kill that it undid.
func TestShrunkFileExcusesOrphanedSteps(t *testing.T) {
	t.Parallel()
	o := withSteps(t, "{do: kill, osd: 1}, {after: 1s, do: start, osd: 1}, {do: check, that: osd.0 not up}")
	o.Steps = []int{2, 3}
	s := &Shrinking{Best: o, Last: Run(o)}
	s.What = s.Last.Violations[0].What
	s.try = func(all []Options) []*Report {
		r := Run(all[0])
		if len(r.Violations) != 1 || len(s.Last.Violations) != 1 {
			t.Errorf("the run has %v, and its file %v", s.Last.Violations, r.Violations)
		}
		return []*Report{r}
	}
	if _, err := s.ScenarioFile(); err != nil {
		t.Error(err)
	}
}

func TestClickWithoutEffectDoesNotFail(t *testing.T) {
	t.Parallel()
	l := NewLive(withSteps(t, ""))
	if err := l.Begin(); err != nil {
		t.Fatal(err)
	}
	for _, verb := range []string{"start", "kill"} {
		if err := l.Do(scenario.Step{Do: verb, OSD: []string{"1"}}); err != nil {
			t.Fatal(err)
		}
	}
	l.Advance(time.Second)
	done := l.Done()
	saved, err := scenario.Parse("f", done.Format())
	if err != nil {
		t.Fatal(err)
	}
	live, replay := l.Finish(), Run(Options{Seed: 1, Scenario: saved})
	if all := slices.Concat(live.Violations, replay.Violations); len(all) > 0 {
		t.Error(all)
	}
}
