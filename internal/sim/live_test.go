package sim

import (
	"math/rand"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
)

// shippedScenario returns a scenario that ships with Zeph.
func shippedScenario(t *testing.T, name string) *scenario.Scenario {
	t.Helper()
	text, err := scenario.Text(name)
	if err != nil {
		t.Fatal(err)
	}
	s, err := scenario.Parse(name+".yaml", text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestLiveChangesNothing runs a scenario to completion while the web UI observes it. The trace must equal that of an
// unobserved run.
func TestLiveChangesNothing(t *testing.T) {
	t.Parallel()
	l := NewLive(Options{Seed: 1, Scenario: shippedScenario(t, "kill-two-of-three")})
	if err := l.Begin(); err != nil {
		t.Fatal(err)
	}
	for at := time.Duration(0); at <= 30*time.Second; at += 100 * time.Millisecond {
		l.Advance(at)
		l.Frame(0, "1.3")
	}
	live, whole := l.Finish(), Run(Options{Seed: 1, Scenario: shippedScenario(t, "kill-two-of-three")})
	if live.TraceHash != whole.TraceHash || !live.OK {
		t.Errorf("live run: %s, %v\nplain run: %s", live.TraceHash, live.Violations, whole.TraceHash)
	}
}

// clicks are steps that a user may trigger in the web UI, in any order.
var clicks = []scenario.Step{
	{Do: "kill", OSD: []string{"1"}}, {Do: "start", OSD: []string{"1"}}, {Do: "pause", OSD: []string{"0"}}, {Do: "resume", OSD: []string{"0"}},
	{Do: "cut", OSD: []string{"2"}}, {Do: "heal"}, {Do: "flag", Flag: "noout"}, {Do: "slow", OSD: []string{"0"}, By: 100 * time.Millisecond},
	{Do: "kill", Mon: []string{"a"}}, {Do: "pool", Size: 2}, {Do: "rot", OSD: []string{"1"}}, {Do: "add", Count: 1}, {Do: "strike", Random: "crash"},
}

// TestLiveIsRepeatable injects UI actions into each shipped scenario at random times. Replaying the resulting steps as
// a scenario must give the same trace.
func TestLiveIsRepeatable(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates every shipped scenario")
	for i, name := range scenario.Shipped() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			seed := uint64(i + 1)
			r := rand.New(rand.NewSource(int64(seed)))
			l := NewLive(Options{Seed: seed, Scenario: shippedScenario(t, name)})
			if err := l.Begin(); err != nil {
				t.Fatal(err)
			}
			for _, n := range r.Perm(len(clicks))[:4] {
				l.Advance(l.Now() + time.Duration(r.Intn(4000))*time.Millisecond)
				l.Frame(0, "")
				if err := l.Do(clicks[n]); err != nil {
					t.Errorf("%s: %v", clicks[n].String(), err)
				}
			}
			l.Advance(l.Now() + time.Duration(r.Intn(3000))*time.Millisecond)
			done := l.Done()
			live, again := l.Finish(), Run(Options{Seed: seed, Scenario: &done})
			if live.TraceHash != again.TraceHash {
				t.Errorf("the run has the trace %s, its repetition %s", live.TraceHash, again.TraceHash)
				for _, s := range done.Steps {
					t.Logf("%s: %s", s.StartText(), s.String())
				}
			}
		})
	}
}
