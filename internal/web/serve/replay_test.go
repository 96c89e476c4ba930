package serve

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/bubble"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestTakenKeepsTheLatestSteps(t *testing.T) {
	t.Parallel()
	var steps taken
	now := time.Now()
	for i := range maxSteps + 2 {
		must(t, steps.add(takenStep{At: now.Add(time.Duration(i) * time.Second), Step: scenario.Step{Do: "out"}}))
	}
	recorded, err := steps.read()
	must(t, err)
	list := newReplay(nil, nil, recorded.Steps).steps
	if last := list[len(list)-1].At; len(list) != maxSteps || list[0].At != firstStep || last != firstStep+(maxSteps-1)*time.Second {
		t.Errorf("%d steps, from %v to %v", len(list), list[0].At, last)
	}
}

func TestReplaySteps(t *testing.T) {
	t.Parallel()
	host, one := []string{"osd.0", "osd.1"}, []string{"osd.1"}
	others := []string{fault.Others}
	type change struct {
		start fault.Fault
		lasts time.Duration
		heal  []string
		after time.Duration
	}
	for _, c := range []struct {
		changes []change
		want    string
	}{
		{[]change{{start: fault.Fault{Verb: "cut", Side: host, From: others}, lasts: time.Hour}, {heal: one}},
			"3s cut osd.0, osd.1 for 1h0m0s; 4s heal osd.1"},
		{[]change{{start: fault.Fault{Verb: "cut", Side: one}, lasts: time.Hour}, {heal: host}},
			"3s cut osd.1 from others, clients; 4s heal osd.1"},
		{[]change{{start: fault.Fault{Verb: "cut", Side: one, From: others}, lasts: time.Millisecond}, {heal: host}},
			"3s cut osd.1 for 1ms"},
		{[]change{{start: fault.Fault{Verb: "slow", Side: one, Delay: time.Second}}, {heal: one}},
			"3s slow osd.1 by 1s for 1s"},
		{[]change{{start: fault.Fault{Verb: "cut", Side: host, Hidden: true}}, {heal: one}}, ""},
		{[]change{{start: fault.Fault{Verb: "kill", Side: one, Hidden: true}}, {heal: one}}, "3s kill osd.1; 4s start osd.1"},
		{[]change{{start: fault.Fault{Verb: "shrink", Side: one}}, {heal: one}}, ""},
		{[]change{{start: fault.Fault{Verb: "kill", Side: one}}, {heal: one}, {start: fault.Fault{Verb: "pause", Side: one}, after: 2 * longestQuiet}},
			"3s pause osd.1"},
	} {
		dir := fault.Dir(t.TempDir())
		bubble.Test(t, func(t *testing.T) {
			for _, change := range c.changes {
				time.Sleep(cmp.Or(change.after, time.Second))
				if change.heal == nil {
					must(t, dir.Start([]fault.Fault{change.start}, cmp.Or(change.lasts, fault.UntilHealed)))
					continue
				}
				listed, err := dir.List()
				must(t, errors.Join(err, dir.End(fault.Concerning(listed, change.heal))))
			}
			active, ended, err := dir.History()
			must(t, err)
			var got []string
			for _, step := range newReplay(active, ended, nil).steps {
				got = append(got, fmt.Sprint(step.At, " ", &step))
			}
			if text := strings.Join(got, "; "); text != c.want {
				t.Errorf("got %q, want %q", text, c.want)
			}
		})
	}
}
