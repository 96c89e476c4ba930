package sim

import (
	"flag"
	"fmt"
	"os"
	"path"
	"strings"
	"testing"

	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
)

var seeds = flag.String("seeds", "", "first and last seed to run instead, such as 1-1000 (make sim SEEDS=1-1000)")

// narrow returns the named scenario from testdata/mutants. These scenarios are designed to expose deliberately planted
// bugs.
func narrow(name string) *scenario.Scenario { return read("testdata/mutants/" + name + ".yaml") }

// read reads a scenario from a file.
func read(file string) *scenario.Scenario {
	text, err := os.ReadFile(file)
	if err != nil {
		panic(err)
	}
	s, err := scenario.Parse(file, text)
	if err != nil {
		panic(err)
	}
	return s
}

// replayCommand returns the command that reproduces a run.
func replayCommand(o *Options) string {
	text := fmt.Sprintf("zeph sim run --seed %d", o.Seed)
	for _, n := range []struct {
		name  string
		value int
	}{{"mons", o.Mons}, {"osds", o.OSDs}, {"pgs", o.PGs}, {"seconds", o.Seconds}, {"luck", int(o.Luck)}, {"objects", o.Objects}} {
		if n.value != 0 {
			text += fmt.Sprintf(" --%s %d", n.name, n.value)
		}
	}
	if o.Scenario != nil {
		var file string
		for _, dir := range []string{"testdata/mutants", "testdata/rare", "../../test/soak-sim"} {
			file = path.Join(dir, o.Scenario.Name+".yaml")
			if _, err := os.Stat(file); err == nil {
				break
			}
		}
		text += " --scenario " + path.Join("internal/sim", file)
	}
	if o.Erasure != nil {
		text += " --erasure " + listed(o.Erasure, scenario.Code.String)
	}
	for flag, isSet := range map[string]bool{" --snapshots": o.Snapshots, " --fast-recovery": o.FastRecovery, " --mixed": o.Mixed} {
		if isSet {
			text += flag
		}
	}
	if o.End != "" {
		text += " --end " + string(o.End)
	}
	if o.Faults != nil {
		text += " --faults " + strings.Join(o.Faults, ",")
	}
	if o.Strikes != nil {
		text += " --strikes " + listed(o.Strikes, func(s Strike) string { return s.String() })
	}
	if o.Ops != nil {
		text += " --ops " + listed(o.Ops, Op.String)
	}
	return text
}

func listed[T any](all []T, name func(T) string) string {
	if len(all) == 0 {
		return "none"
	}
	var names []string
	for _, one := range all {
		names = append(names, name(one))
	}
	return strings.Join(names, ",")
}

// TestSeeds simulates clusters under faults. Every violation is a bug, either in the cores or in this package.
func TestSeeds(t *testing.T) {
	first, last := uint64(1), uint64(testenv.Size(t, 6, 18))
	if *seeds != "" {
		if _, err := fmt.Sscanf(*seeds, "%d-%d", &first, &last); err != nil {
			t.Fatalf("-seeds %s: %v", *seeds, err)
		}
	}
	for seed := first; seed <= last; seed++ {
		simulate(t, Options{Seed: seed})
	}
}

func simulate(t *testing.T, o Options) {
	t.Helper()
	t.Run(fmt.Sprint(o.Seed), func(t *testing.T) {
		t.Parallel()
		mustPass(t, o)
	})
}

// mustPass executes a run, and fails the test if the run has a violation.
func mustPass(t *testing.T, o Options) *Report {
	t.Helper()
	running := NewRunning(o)
	done := false
	defer func() {
		if !done { // a core has panicked
			t.Logf("replay: %s\n%s", replayCommand(&o), strings.Join(running.Last(40), "\n"))
		}
	}()
	r := running.Finish()
	done = true
	for _, v := range r.Violations {
		t.Errorf("at %v: %s: %s", v.At, v.What, v.Text)
	}
	if !r.OK {
		t.Logf("replay: %s\n%s", replayCommand(&o), strings.Join(Around(o, &r.Violations[0], 40), "\n"))
	}
	return r
}

// TestSameSeedSameRun checks that a run is exactly reproducible.
func TestSameSeedSameRun(t *testing.T) {
	t.Parallel()
	for _, seed := range []uint64{3, 10, 11} {
		o := Options{Seed: seed, Seconds: 8}
		a, b := Run(o), Run(o)
		t.Logf("seed %d: %s", seed, a.TraceHash)
		if a.TraceHash != b.TraceHash || a.Steps != b.Steps {
			t.Errorf("seed %d: %d steps %s, then %d steps %s", seed, a.Steps, a.TraceHash, b.Steps, b.TraceHash)
		}
	}
}

// TestEncodingChangesNothing checks that a run stays the same when its messages are encoded and decoded.
func TestEncodingChangesNothing(t *testing.T) {
	t.Parallel()
	run := func(codec bool) string {
		cfg := generateSettings(Options{Seed: 5, Seconds: 8})
		cfg.World.EncodeMessages = codec
		return newRunning(cfg, Options{}).Finish().TraceHash
	}
	if plain, coded := run(false), run(true); plain != coded {
		t.Errorf("hash %s, with messages encoded %s", plain, coded)
	}
}

// TestGeneratedScenariosAreValid checks that all generated scenarios are valid.
func TestGeneratedScenariosAreValid(t *testing.T) {
	t.Parallel()
	for seed := range uint64(500) {
		s := generateSettings(Options{Seed: seed})
		if err := s.Validate(); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestFastRecovery is like TestSeeds, but the OSDs recover in bundles. The clusters have few PGs, so that each bundle
// holds several objects.
func TestFastRecovery(t *testing.T) {
	t.Parallel()
	for seed := range uint64(testenv.Size(t, 4, 30)) {
		simulate(t, Options{Seed: seed + 1, FastRecovery: true, Mons: 1, OSDs: 4, PGs: 2, Seconds: 5, Quiet: true})
	}
}
