package sim

import (
	"slices"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
)

// TestSpelledOut checks that a run is reproduced exactly when the injected faults and operations listed in
// its report are passed back in as explicit options.
func TestSpelledOut(t *testing.T) {
	t.Parallel()
	asked := Options{Seed: 17, Seconds: 6, Faults: []string{"crash", "client", "isolate", "cut"}}
	generated := Run(asked)
	if len(generated.Strikes) < 3 || len(generated.BegunOps) < 10 {
		t.Fatalf("%d strikes, %d operations", len(generated.Strikes), len(generated.BegunOps))
	}
	o := asked
	o.Ops = generated.BegunOps
	for _, s := range generated.Strikes {
		o.Strikes = append(o.Strikes, *s)
	}
	listed := Run(o)
	if !slices.Equal(listed.BegunOps, generated.BegunOps) {
		t.Errorf("operations:\n%v\n%v", listed.BegunOps, generated.BegunOps)
	}
	same := func(a, b *Strike) bool { return a.String() == b.String() && slices.Equal(a.Did, b.Did) }
	if !slices.EqualFunc(listed.Strikes, generated.Strikes, same) {
		t.Errorf("strikes:\n%v\n%v", listed.Strikes, generated.Strikes)
	}
	for _, s := range generated.Strikes {
		t.Log(s, s.Did)
	}
}

// TestFaultsStandAlone checks that an injected fault behaves the same whether or not other faults were injected before
// it.
func TestFaultsStandAlone(t *testing.T) {
	t.Parallel()
	did := func(strikes ...Strike) []string {
		r := Run(Options{Seed: 3, OSDs: 5, Seconds: 6, Strikes: strikes, Ops: []Op{}, End: "healed"})
		return r.Strikes[len(r.Strikes)-1].Did
	}
	pause := Strike{Kind: "pause", Number: 2, At: 2 * time.Second}
	alone, second := did(pause), did(Strike{Kind: "hang", Number: 1, At: time.Second}, pause)
	if len(alone) != 2 || !slices.Equal(alone, second) {
		t.Errorf("alone %v, after another %v", alone, second)
	}
}

func TestEventNames(t *testing.T) {
	t.Parallel()
	s := Strike{Kind: "crash", Number: 3, At: 2*time.Second + 512345678}
	if got, err := ParseStrike(s.String()); err != nil || got.String() != "crash/3@2.512345678s" {
		t.Errorf("%v, %v", got, err)
	}
	for _, d := range []time.Duration{0, 1, 631461, 24431843, time.Second, 62*time.Second + 5, time.Hour + 3*time.Millisecond} {
		if got, err := scenario.ParseDuration(d.String()); err != nil || got != d {
			t.Errorf("%v became %v", d, got)
		}
	}
	op := Op{Client: "w0", Number: 17, At: time.Millisecond}
	if got, err := ParseOp(op.String()); err != nil || got != op {
		t.Errorf("%v, %v", got, err)
	}
	for _, bad := range []string{"", "crash", "crash/1", "crash/0@1s", "crash/1@-1s", "flood/1@1s", "/1@1s", "crash/1@x"} {
		if _, err := ParseStrike(bad); err == nil {
			t.Errorf("%q passed", bad)
		}
	}
}

// TestEveryFaultHasAnEffect checks that each fault kind has an effect.
func TestEveryFaultHasAnEffect(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates every kind of fault")
	for _, k := range scenario.Kinds {
		t.Run(k.Name, func(t *testing.T) {
			t.Parallel()
			for seed := uint64(1); seed <= 8; seed++ {
				o := Options{Seed: seed, Mons: 3, OSDs: 5, PGs: 1, Seconds: 6, Faults: []string{k.Name}, End: scenario.Healed}
				if k.NeedsZones {
					o.Scenario = &scenario.Scenario{Zones: 3}
				}
				r := Run(o)
				if slices.ContainsFunc(r.Strikes, func(s *Strike) bool { return len(s.Did) > 0 }) {
					return
				}
			}
			t.Error("it did nothing in 8 runs")
		})
	}
}

// TestLabelsGiveTheSameRun checks that the alternative names of a fault kind all produce the same run, whether they
// appear in the list of fault kinds, in the list of injected faults or in a step.
func TestLabelsGiveTheSameRun(t *testing.T) {
	t.Parallel()
	hashes := func(name func(string) string) (all []string) {
		for _, o := range []Options{
			{Faults: []string{name("omap"), name("moment"), name("turn")}},
			{Strikes: []Strike{{Kind: name("hles"), Number: 2}}},
		} {
			o.Seed, o.Mons, o.OSDs, o.PGs, o.Seconds, o.End = 3, 1, 3, 1, 2, scenario.Healed
			r := Run(o)
			if len(r.Strikes) == 0 {
				t.Errorf("no fault was injected: %+v", o)
			}
			all = append(all, r.TraceHash)
		}
		steps := []scenario.Step{{Do: "strike", Random: name("bereave")}}
		s := &scenario.Scenario{Mons: 1, OSDs: 3, PGs: 1, Seconds: 1, Steps: steps}
		return append(all, Run(Options{Seed: 3, Scenario: s}).TraceHash)
	}
	if short, long := hashes(scenario.KindName), hashes(scenario.KindLabel); !slices.Equal(short, long) {
		t.Errorf("short names give %v, labels give %v", short, long)
	}
}
