package sim

import (
	"flag"
	"fmt"
	"os"
	"path"
	"strings"
	"testing"
	"time"

	"zeph/internal/testenv"
	"zeph/pkg/scenario"
)

var seeds = flag.String("seeds", "", "first and last seed to run instead, such as 1-1000 (make sim SEEDS=1-1000)")

// regressions are runs that once exposed a bug, each with a description of that bug. Entries are never removed: if a
// code change makes a seed generate a different run, that run is still a useful test.
var regressions = []struct {
	was string
	o   Options
}{
	{"a log merge that reached further back trimmed entries twice, which left two entries for one result", Options{Seed: 28, PGs: 2, Faults: []string{"isolate", "mon"}}},
	{"a message that had waited for a map was handled after a later map had removed the pool", Options{Seed: 1, PGs: 1, Faults: []string{"recreate"}}},
	{"checker: a log may lose a write that was acknowledged while its OSD was down, and that never reached its own stuck disk", spelledOut(Options{Seed: 67, Luck: 9, Mons: 1, OSDs: 3, PGs: 1, Seconds: 5, End: scenario.Healed, Objects: 4, Faults: strings.Fields("all choke double flap hles load relay rotate scrub")},
		"disk/1@0s,out/1@2.83s,flap/1@3.05s", "r0/47@120ms,r1/45@160ms,r0/46@160ms,w3/44@160ms,w3/45@170ms,r0/48@210ms")},
	{"a removal that continued in a new interval removed the PG twice", Options{Seed: 18, Faults: []string{"replace", "crash", "out"}}},
	{"a duplicate daemon running from a copy of the directory took over the OSD while the first one had a lease", Options{Seed: 8, Seconds: 20, Scenario: narrow("twins")}},
	{"checker: an old interval became active at the same moment as the next one, which had already acknowledged a write", Options{Seed: 30000706, Scenario: soaked("one-pg", "acklag choke churn full load mon mute refuse replay reset rot stop transfer turn")}},
	{"an OSD that was up and missed a map was in a different interval than its peers, and never granted a lease again", Options{Seed: 36000375, Scenario: soaked("one-pg", "ask decay disk recreate")}},
	{"simulated operators declared an OSD's old disk lost while a boot with it was in flight. The boot brought the disk back, and they ignored that the monitors then rejected the new one", Options{Seed: 34000360, Scenario: soaked("one-pg", "acklag all ask bereave choke client cut disk double flap full isolate load out pair pause purge recreate refuse relay replace scrub straggle")}},
	{"checker: a corrupt replica was the last one left, since a write that was then undone had overwritten the others", Options{Seed: 2000519, Scenario: soaked("one-pg", "acklag away decay isolate mon pair purge recreate replace rot scrub stop turn twin")}},
	{"checker: an OSD that had been away for long missed an object that had been removed meanwhile, and that no other OSD needs to have", Options{Seed: 201000088, Seconds: 55, Scenario: soaked("loaded", "purge relay")}},
	{"checker: an OSD that was partitioned rolled back a write of an older interval, which a later interval had found in its log and acknowledged", Options{Seed: 316001057, Seconds: 340,
		Scenario: soaked("one-pg", "all churn crash late pair")}},
	{"a stray that undid a write to uncover a shard also dropped the versions that a split had moved away", Options{Seed: 1322, Erasure: codes}},
	{"checker: an OSD was lost while its activation was in flight, with a write that it alone had stored", Options{Seed: 380, FastRecovery: true}},
	{"checker: an OSD that had announced its shutdown but was still running was assumed to serve under its old lease", Options{Seed: 409000072, Seconds: 17, Scenario: soaked("loaded",
		"all ask bereave churn decay disk double flap grow hang hles late link mute omap out pair recreate refuse rot scrub stop swizzle turn twin")}},
}

// soaked returns the named "make soak" scenario, with the fault kinds that were enabled in the run that exposed a bug.
func soaked(name, kinds string) *scenario.Scenario {
	s := read("../../scripts/soak-sim/" + name + ".yaml")
	for _, kind := range strings.Fields(kinds) {
		s.Faults = append(s.Faults, scenario.Fault{Kind: kind, Every: s.Pace * time.Duration(len(strings.Fields(kinds)))})
	}
	s.Pace = 0
	return s
}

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

// spelledOut returns o with explicit lists of faults (strikes) and operations, parsed from the comma-separated form
// that zeph sim shrink prints.
func spelledOut(o Options, strikes, ops string) Options {
	o.Strikes, o.Ops = []Strike{}, []Op{}
	for text := range strings.FieldsFuncSeq(strikes, isComma) {
		s, err := ParseStrike(text)
		if err != nil {
			panic(err)
		}
		o.Strikes = append(o.Strikes, s)
	}
	for text := range strings.FieldsFuncSeq(ops, isComma) {
		op, err := ParseOp(text)
		if err != nil {
			panic(err)
		}
		o.Ops = append(o.Ops, op)
	}
	return o
}

func isComma(r rune) bool { return r == ',' }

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
		file := "testdata/mutants/" + o.Scenario.Name + ".yaml"
		if _, err := os.Stat(file); err != nil {
			file = "../../scripts/soak-sim/" + o.Scenario.Name + ".yaml"
		}
		text += " --scenario " + path.Join("pkg/sim", file)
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
	first, last := uint64(1), uint64(testenv.Size(6, 18))
	if *seeds != "" {
		if _, err := fmt.Sscanf(*seeds, "%d-%d", &first, &last); err != nil {
			t.Fatalf("-seeds %s: %v", *seeds, err)
		}
	}
	for seed := first; seed <= last; seed++ {
		simulate(t, Options{Seed: seed})
	}
	if *seeds == "" && !testing.Short() {
		for _, r := range regressions {
			simulate(t, r.o)
		}
	}
}

func simulate(t *testing.T, o Options) {
	t.Helper()
	t.Run(fmt.Sprint(o.Seed), func(t *testing.T) {
		t.Parallel()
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
	})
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
		cfg := drawSettings(Options{Seed: 5, Seconds: 8})
		cfg.World.EncodeMessages = codec
		r := &Running{c: newCluster(cfg, nil)}
		return r.Finish().TraceHash
	}
	if plain, coded := run(false), run(true); plain != coded {
		t.Errorf("hash %s, with messages encoded %s", plain, coded)
	}
}

// TestDrawnScenariosMakeSense checks that all generated scenarios are valid.
func TestDrawnScenariosMakeSense(t *testing.T) {
	t.Parallel()
	for seed := range uint64(500) {
		s := drawSettings(Options{Seed: seed})
		if err := s.Validate(); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestFastRecovery is like TestSeeds, but the OSDs recover in bundles. The clusters have few PGs, so that each bundle
// holds several objects.
func TestFastRecovery(t *testing.T) {
	t.Parallel()
	for seed := range uint64(testenv.Size(4, 30)) {
		simulate(t, Options{Seed: seed + 1, FastRecovery: true, Mons: 1, OSDs: 4, PGs: 2, Seconds: 5, Quiet: true})
	}
}
