package osdlab

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

// groupsOfSteps returns the group that a lab's task promises for each of its steps.
func groupsOfSteps(t *testing.T, lab int) (groups []Group) {
	_, way, _ := strings.Cut(readFile(t, fmt.Sprintf("../labs/%d/task.md", lab)), "## A way to get there")
	way, _, _ = strings.Cut(way, "\n## ")
	for i, text := range regexp.MustCompile(`\n\d\. `).Split(way, -1)[1:] {
		at := slices.IndexFunc(Groups(lab), func(g Group) bool { return strings.Contains(text, "(`"+g.Name+"`)") })
		if at < 0 {
			t.Fatalf("step %d of lab %d names no group", i+1, lab)
		}
		groups = append(groups, Groups(lab)[at])
	}
	return groups
}

func TestTaskStepsMatchTheTasks(t *testing.T) {
	for lab := 8; lab <= 10; lab++ {
		if want := groupsOfSteps(t, lab); !slices.Equal(taskSteps[lab], want) {
			t.Errorf("lab %d: the steps earn %v, but the task promises %v", lab, taskSteps[lab], want)
		}
	}
}

// TestDiagramShowsTheNextStep has an answer that neither resends messages nor knows request ids. Its diagram must show the
// lost message, and not be filled with the client's resends being executed again and again.
func TestDiagramShowsTheNextStep(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "starts dozens of processes")
	report := mustCheck(t, Suite{Lab: 8, Seeds: []uint64{1}, Command: python(t, cutOff(t, 8, 2))})
	step, group := report.NextStep()
	if step != 3 || group.Group != resending {
		t.Fatalf("the next step is %d, with the group %v", step, group)
	}
	diagram := mustShrink(t, group.Failed[0]).ShortDiagram()
	if !regexp.MustCompile(`✕.* write seq=1 .*\[lost]`).MatchString(diagram) || strings.Contains(diagram, "seq=5") {
		t.Errorf("the diagram is not about a lost write:\n%s", diagram)
	}
}

// TestLongOutagesStopAtAFailure checks that an answer that has failed anyway is spared the slowest runs, once one of them
// has decided their group.
func TestLongOutagesStopAtAFailure(t *testing.T) {
	t.Parallel()
	v := variant{design: designs[1], lab: 8, bug: "forgets request ids"}
	groups := mustCheck(t, Suite{Lab: 8, Seeds: seedsUpTo(coveringSeeds), launch: v.launcher()}).Groups
	if g := groups[len(groups)-1]; g.Group != longOutages || len(g.Failed) != 1 || g.Passed+1 == g.Runs {
		t.Errorf("%s: of %d runs, %d pass and %d fail", g.Name, g.Runs, g.Passed, len(g.Failed))
	}
}

// cutOff returns the model solution of a lab with only its first steps.
func cutOff(t *testing.T, lab, steps int) string {
	switch {
	case steps == 0 && lab == 8:
		return readFile(t, "../starters/python/osd.py")
	case steps == 0:
		return model(t, lab-1)
	}
	source := model(t, lab)
	for _, paragraph := range strings.Split(strings.TrimSpace(readFile(t, "testdata/steps.txt")), "\n\n")[1:] {
		lines := strings.Split(paragraph, "\n")
		var of, step int
		if _, err := fmt.Sscanf(lines[0], "lab %d, step %d", &of, &step); err != nil {
			t.Fatalf("%s: %v", lines[0], err)
		}
		if of == lab && step > steps {
			source = edited(t, source, lines[1:])
		}
	}
	return source
}

// TestEachStepEarnsAGroup checks that an unfinished solution passes the group of its last step, and fails the group of
// the next one. With -more-seeds, it must pass the earlier groups too. TestModelSolutions has the finished solutions.
func TestEachStepEarnsAGroup(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "starts over a hundred processes")
	for lab := 8; lab <= 10; lab++ {
		groups := groupsOfSteps(t, lab)
		for steps, next := range groups {
			t.Run(fmt.Sprintf("lab %d after step %d", lab, steps), func(t *testing.T) {
				t.Parallel()
				o := Options{Lab: lab, Command: python(t, cutOff(t, lab, steps))}
				firstFailure := func(g Group) *Result {
					for _, o.Seed = range runsOf(lab, seedsUpTo(coveringSeeds+*moreSeeds)) {
						if groupOf(lab, o.Seed) != g {
							continue
						}
						if r := mustRun(t, o); r.Failure != nil {
							return r
						}
					}
					return nil
				}
				earned := groups[:steps]
				if *moreSeeds == 0 {
					earned = earned[max(0, steps-1):]
				}
				for _, g := range earned {
					if r := firstFailure(g); r != nil {
						t.Errorf("%s, seed %d: %s\n%s", g.Name, r.Seed, r.Failure.WithCause(), r.ShortDiagram())
					}
				}
				if r := firstFailure(next); r == nil {
					t.Errorf("%s passes already", next.Name)
				} else if r.Failure.Kind == Misbehaved {
					t.Errorf("%s fails for the wrong reason: %s", next.Name, r.Failure.WithCause())
				}
			})
		}
	}
}

// verbose is a program whose traffic grows with the number of its requests, as if it sent its whole log.
type verbose struct {
	program
	requests           *int
	onRequest, onTimer int // bytes for each earlier request: with a request, and with a timer
}

func (p verbose) react(ev *event) reaction {
	re := p.program.react(ev)
	switch ev.kind {
	case "request":
		*p.requests++
		re.bytes = *p.requests * p.onRequest
	case "timer":
		re.bytes = *p.requests * p.onTimer
	}
	return re
}

func TestBurstStaysWithinTheLimits(t *testing.T) {
	t.Parallel()
	seeds := runsOf(10, seedsUpTo(coveringSeeds))
	seed := seeds[slices.IndexFunc(seeds, func(seed uint64) bool {
		return slices.ContainsFunc(planOf(10, seed), func(s *step) bool { return s.kind == burst })
	})]
	for _, c := range []struct {
		onRequest, onTimer int
		completes          bool
	}{{300, 0, true}, {3000, 0, false}, {300, 1000, false}} {
		launch, requests := variant{design: designs[1], lab: 10}.launcher(), 0
		r := mustRun(t, Options{Lab: 10, Seed: seed, quiet: true, launch: func(ctx context.Context) (program, error) {
			p, err := launch(ctx)
			return verbose{p, &requests, c.onRequest, c.onTimer}, err
		}})
		if r.Failure != nil || (requests > burstWrites) != c.completes {
			t.Errorf("%+v: %d requests, and the failure %+v", c, requests, r.Failure)
		}
	}
}
