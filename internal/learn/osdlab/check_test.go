package osdlab

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

func mustCheck(t *testing.T, s Suite) *Report {
	t.Helper()
	report, err := Check(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func TestSeedsCoverTheScripts(t *testing.T) {
	for lab, all := range scripts() {
		runs := runsOf(lab, seedsUpTo(coveringSeeds))
		if len(runs) != len(all) || len(all) > runsPerSeed {
			t.Fatalf("lab %d: %d runs for %d scripts", lab, len(runs), len(all))
		}
		for _, seed := range []uint64{0, 7, 1<<64 - 1} {
			var groups []Group
			for _, run := range runsOf(lab, []uint64{seed}) {
				if groups = append(groups, groupOf(lab, run)); run >= 1<<53 {
					t.Errorf("lab %d: the seed %d is not exact in JSON", lab, run)
				}
			}
			if !slices.Equal(slices.Compact(groups), Groups(lab)) {
				t.Errorf("lab %d, seed %d: the groups are %v", lab, seed, groups)
			}
		}
	}
}

// observed is a program whose events a test can look at.
type observed struct {
	program
	see func(*event)
}

func (o *observed) react(ev *event) reaction {
	o.see(ev)
	return o.program.react(ev)
}

// TestMapsKeepTheTasksPromises takes every other step too, because shrinking must not make a run unfair.
func TestMapsKeepTheTasksPromises(t *testing.T) {
	t.Parallel()
	for lab := 9; lab <= 10; lab++ {
		for i, seed := range runsOf(lab, seedsUpTo(testenv.Size(t, 2, coveringSeeds))) {
			var newest []interval
			var given, crashedIn [mostOSDs]int
			launch := variant{design: designs[0], lab: lab}.launcher()
			o := Options{Lab: lab, Seed: seed, pace: quick, quiet: true, launch: func(ctx context.Context) (program, error) {
				p, err := launch(ctx)
				return &observed{p, func(ev *event) {
					switch epoch := len(ev.intervals); ev.kind {
					case "start":
						crashedIn[ev.osd] = given[ev.osd]
					case "map":
						acting := ev.intervals[epoch-1].Acting
						if epoch < given[ev.osd] || epoch <= crashedIn[ev.osd] && slices.Contains(acting, ev.osd) || len(acting) > poolSize || acting == nil {
							t.Errorf("lab %d, seed %d: osd.%d gets epoch %d %v after %d", lab, seed, ev.osd, epoch, acting, given[ev.osd])
						}
						if given[ev.osd] = epoch; epoch > len(newest) {
							newest = ev.intervals
						}
					}
				}}, err
			}}
			if i%2 == 1 {
				o.Steps = slices.DeleteFunc(numbers(planOf(lab, seed)), func(n int) bool { return (n*n+i)%7 < 3 })
			}
			if r := mustRun(t, o); r.Failure != nil {
				t.Errorf("lab %d, seed %d, steps %v: %s", lab, seed, o.Steps, r.Failure.Why)
			}
			for j, in := range newest[1:] {
				if lab == 9 && (len(in.Acting) == 0 || !slices.Equal(in.Acting, only(newest[j].Acting, setOf(in.Acting...)))) {
					t.Errorf("seed %d: the acting sets %v do not just shrink", seed, newest)
				}
			}
		}
	}
}

// TestShrink shrinks a stale read, and a timeout that is found by skipping time.
func TestShrink(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		variant
		group   Group
		diagram string
	}{
		{variant{design: designs[1], lab: 9, bug: "serves reads alone when no write is pending"}, staleReads, "gets no new maps"},
		{variant{design: designs[1], lab: 10, bug: "stops waiting for a past interval", timeoutMS: 600_000}, longOutages, "a long wait starts"},
	} {
		launch := c.launcher()
		found := catch(t, Options{Lab: c.lab, launch: launch}, func(seed uint64) bool { return groupOf(c.lab, seed) == c.group }, "although")
		small := mustShrink(t, found[0])
		diagram := small.ShortDiagram()
		if len(small.Steps) == 0 || len(small.Steps) > 10 || !strings.Contains(diagram, c.diagram) || len(small.Lines) > 1000 {
			t.Errorf("%v: steps %v, %d lines:\n%s", c.variant, small.Steps, len(small.Lines), diagram)
		}
		again := mustRun(t, Options{Lab: c.lab, Seed: small.Seed, Steps: small.Steps, launch: launch})
		isSame := func(a, b Line) bool { return a.AtMS == b.AtMS && a.From == b.From && a.Node == b.Node } // the codec numbers the texts
		if !slices.EqualFunc(again.Lines, small.Lines, isSame) || again.Failure.Why != small.Failure.Why {
			t.Errorf("the replay differs:\n%s\nwant:\n%s", again.Diagram(), small.Diagram())
		}
	}
}

// needingPunctualTimers launches a variant that corrupts an object if a timer is late, and counts how often it does.
func needingPunctualTimers(v variant, late *int) func(context.Context) (program, error) {
	launch := v.launcher()
	return func(ctx context.Context) (program, error) {
		p, err := launch(ctx)
		a := p.(*answer)
		return &observed{p, func(ev *event) {
			if ev.kind == "timer" && ev.now != (a.ticks+1)*tickMS {
				a.objects[0] = "garbage"
				*late++
			}
		}}, err
	}
}

func TestSkippedTimeFailsNoProgram(t *testing.T) {
	t.Parallel()
	late := 0
	mustPass(t, Suite{Lab: 8, Seeds: seedsUpTo(coveringSeeds), Jobs: 1, launch: needingPunctualTimers(variant{design: designs[0], lab: 8}, &late)})
	if late == 0 {
		t.Error("no timer was late")
	}
}

// TestFalseAlarmsHideNoBug has bugs that only the last runs catch, and only the later trials of a run.
func TestFalseAlarmsHideNoBug(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "repeats many long waits exactly")
	v := variant{design: designs[1], lab: 8, bug: "skips a missing operation", timeoutMS: 600_000}
	for _, v.bug = range []string{"skips a missing operation", "forgets request ids"} {
		groups := mustCheck(t, Suite{Lab: 8, Seeds: seedsUpTo(coveringSeeds), Jobs: 1, launch: needingPunctualTimers(v, new(int))}).Groups
		if len(groups[len(groups)-1].Failed) == 0 {
			t.Errorf("%v passes", v)
		}
	}
	seeds := runsOf(8, seedsUpTo(coveringSeeds))
	seed := seeds[slices.IndexFunc(seeds, func(seed uint64) bool { return groupOf(8, seed) == longOutages })]
	suspect := mustRun(t, Options{Lab: 8, Seed: seed, pace: thorough, quiet: true, launch: needingPunctualTimers(variant{lab: 8}, new(int))})
	r, err := confirm(t.Context(), suspect)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := r.lastTrial()[0].trial, len(scriptOf(8, seed).trials); suspect.Failure == nil || r.Failure != nil || got != want {
		t.Errorf("the suspicion %+v became %+v after trial %d of %d", suspect.Failure, r.Failure, got, want)
	}
}

// restless is a program with an additional timer that fires every millisecond.
type restless struct{ program }

var restlessTimer = []*effect{{Effect: "timer", ID: -1, MS: 1}}

func (p restless) react(ev *event) reaction {
	if ev.kind == "timer" && ev.id == -1 {
		return reaction{effects: restlessTimer}
	}
	re := p.program.react(ev)
	if ev.kind == "start" {
		re.effects = append(re.effects, restlessTimer...)
	}
	return re
}

func TestUnfinishedConfirmationRefutesNothing(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "handles over a million events")
	launch := variant{design: designs[1], lab: 8, bug: "stops waiting for the backups", timeoutMS: 600_000}.launcher()
	seeds := runsOf(8, seedsUpTo(coveringSeeds))
	for _, seed := range slices.Backward(seeds) {
		suspect := mustRun(t, Options{Lab: 8, Seed: seed, pace: quick, quiet: true, launch: func(ctx context.Context) (program, error) {
			p, err := launch(ctx)
			return restless{p}, err
		}})
		if suspect.Failure != nil {
			if r, err := confirm(t.Context(), suspect); err != nil || r.Failure == nil || !strings.Contains(r.Failure.Why, "events during one long wait") {
				t.Errorf("got %+v, %v", r.Failure, err)
			}
			return
		}
	}
	t.Error("no run fails")
}

func TestReportDoesNotDependOnJobs(t *testing.T) {
	t.Parallel()
	summary := func(jobs int) string {
		v := variant{design: designs[1], lab: 9, bug: "stops waiting for the backups", timeoutMS: 100_000}
		var b strings.Builder
		for _, g := range mustCheck(t, Suite{Lab: 9, Seeds: []uint64{21, 22, 23, 24, 25}, Jobs: jobs, launch: v.launcher()}).Groups {
			fmt.Fprintln(&b, g.Name, g.OK(), g.Passed)
			for _, r := range g.Failed {
				fmt.Fprintln(&b, r.Seed, r.Steps, r.Failure.Why)
			}
		}
		return b.String()
	}
	one, four := summary(1), summary(4)
	if one != four || !strings.Contains(one, "failover true") || !strings.Contains(one, "long-outages false") {
		t.Errorf("one job:\n%s\nfour jobs:\n%s", one, four)
	}
}

func TestCheckStopsWhenCanceled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s := Suite{Lab: 10, Seeds: seedsUpTo(coveringSeeds), Progress: func(int, int) { cancel() }, launch: variant{lab: 10}.launcher()}
	if _, err := Check(ctx, s); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
