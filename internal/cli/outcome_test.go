package cli

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/test/bubble"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

// These tests check that exit code 0 means done. Each run gives a command that handles many objects a cluster of its
// own, holds back the command's n-th request, and lets one event really happen before the request goes on.
//
//	outcome_test.go           the runs, and what they must end with
//	outcome_commands_test.go  the commands
//	outcome_places_test.go    their sources and destinations: pools, directories, archives and backups
//	outcome_events_test.go    the events
//	outcome_requests_test.go  holding back a request
//
// To repeat a run: go test ./internal/cli -run 'TestExitZeroMeansDone/COMMAND/EVENT/^N$'

func TestExitZeroMeansDone(t *testing.T) {
	t.Parallel()
	tryEvents(t, portableEvents, t.TempDir(), testenv.Size(t, 3, everyRun))
}

// everyRun is the size of a sample that has every event at every request.
const everyRun = -1

// tryEvents tries each command with a sample of the events and requests, in directories under top.
func tryEvents(t *testing.T, events []event, top string, sample int) {
	random := rand.New(rand.NewPCG(1, 2))
	tried, failures := 0, map[string]int{}
	for _, command := range bulkCommands {
		t.Run(command.name, func(t *testing.T) {
			var runs []trial
			plain := trial{command: command}.run(t, top)
			for _, e := range events {
				for _, side := range []side{source, destination} {
					for n := 1; n <= plain.requests && e.fits(command, side); n++ {
						runs = append(runs, trial{command, e, side, n})
					}
				}
			}
			if sample != everyRun {
				random.Shuffle(len(runs), func(i, j int) { runs[i], runs[j] = runs[j], runs[i] })
				n := min(sample, len(runs))
				runs = append(runs[:n], slices.DeleteFunc(runs[n:], func(r trial) bool { return !r.isKnownFault() })...)
			}
			for _, r := range runs {
				t.Run(r.name(), func(t *testing.T) {
					tried++
					if r.run(t, top).code != 0 {
						failures[r.event.name]++
					}
				})
			}
		})
	}
	t.Logf("%d runs, of which these have failed, by event: %v", tried, failures)
}

// trial is one run of a command. If n is 0, nothing happens to it, and it must succeed.
type trial struct {
	command bulkCommand
	event   event
	side    side // where the event happens
	n       int
}

func (tr trial) name() string { return fmt.Sprintf("%v %s/%d", tr.side, tr.event.name, tr.n) }

// isKnownFault reports whether release 0.11 fails the trial. Every sample has these.
func (tr trial) isKnownFault() bool {
	known := []string{"sync-up destination pool replaced/2", "sync-down destination file removed/4"}
	return slices.Contains(known, tr.command.name+" "+tr.name())
}

// outcome is how a trial has ended.
type outcome struct {
	code     int
	output   string
	requests int
}

func (tr trial) run(t *testing.T, top string) (got outcome) {
	bubble.Test(t, func(t *testing.T) {
		s := newScene(t, top, tr.command)
		want := s.expect()
		held := holdRequest(s.c.Transport(), tr.n)
		var output bytes.Buffer
		ended := make(chan int)
		go func() { ended <- s.runCommand(held, &lockedWriter{w: &output}) }()
		select {
		case r := <-held.reached:
			want.across(s, tr, r)
			close(held.released)
			got.code = <-ended
		case got.code = <-ended:
		}
		got.output, got.requests = output.String(), held.count()
		s.undo()
		wrong := want.check(s, got)
		if tr.n == 0 && got.code != 0 {
			wrong = append(wrong, "it fails although nothing has happened")
		}
		if wrong != nil {
			t.Errorf("%s\nzeph %s: exit code %d\n%s",
				strings.Join(wrong, "\n"), strings.Join(s.args, " "), got.code, got.output)
		}
	})
	return got
}

// runCommand runs the scene's command with the key of client.worker.
func (s *scene) runCommand(transport *holdingTransport, output *lockedWriter) int {
	open := func(ctx context.Context, _ *app.App) (*client.Client, error) {
		cfg := client.Config{Name: "worker", Cluster: s.worker, Transport: transport, Parallel: 1, RefuseQuota: true}
		return client.Connect(ctx, cfg)
	}
	a := &app.App{Stdin: new(bytes.Buffer), Stdout: output, Stderr: output, Open: open}
	a.Connect = func(ctx context.Context, a *app.App) (app.Commander, error) {
		c, err := open(ctx, a)
		return app.ClusterConnection{Client: c}, err
	}
	return runApp(s.t.Context(), a, s.args)
}

// expectation is what a trial must end with.
type expectation struct {
	// What each item may be in the destination after exit code 0. An item that is not listed may be anything.
	goal map[string][]content
	kept map[string]bool // the items that must exist in the destination after any exit code
	left map[string]bool // the items that have really left the source

	untouched map[side]contents // what must not change any more
}

func (s *scene) expect() *expectation {
	want := &expectation{goal: map[string][]content{}, kept: map[string]bool{}, left: map[string]bool{}}
	from, to := s.places[source].read(), s.places[destination].read()
	want.untouched = map[side]contents{source: from}
	for name := range to {
		_, inSource := from[name]
		if s.command.deletes && !inSource && name != bystander {
			want.goal[name] = []content{absent}
		} else {
			want.kept[name] = true
		}
	}
	for name, c := range from {
		want.goal[name] = []content{c}
	}
	return want
}

// across lets a trial's event happen while request r is held back, and excuses only what the event explains.
func (want *expectation) across(s *scene, tr trial, r heldRequest) {
	at := s.places[tr.side]
	before := at.read()
	tr.event.happen(at, r)
	switch {
	case tr.side == destination:
		want.afterDestinationChanged(s, r, before, at.read()) // reading also makes corruption known
	case tr.event.editsItems && at.holdsItems(), !r.followsObjectRequest && s.command.findsPools:
		want.afterSourceChanged(before, at.read())
	}
	if tr.side == source {
		delete(want.untouched, source)
	}
	if tr.event.replacesPool && r.followsObjectRequest { // a command never switches to a new pool of the same name
		want.untouched[tr.side] = at.read()
	}
}

// afterDestinationChanged excuses the items that the command had finished before the event undid them.
func (want *expectation) afterDestinationChanged(s *scene, r heldRequest, before, after contents) {
	for name, goal := range want.goal {
		neededWork := !slices.Contains(goal, s.initial[name])
		wasHandled := slices.Contains(goal, before[name]) && (neededWork || r.hasNamed(name))
		if wasHandled && after[name] != before[name] {
			delete(want.goal, name)
		}
	}
	maps.DeleteFunc(want.kept, func(name string, _ bool) bool { return after[name] != before[name] })
}

// afterSourceChanged accepts both versions of an item that was replaced, and excuses the ones that were removed.
func (want *expectation) afterSourceChanged(before, after contents) {
	for name := range before {
		if after[name] == absent {
			want.left[name] = true
			want.goal[name] = append(want.goal[name], absent, stale)
			delete(want.kept, name)
		} else if after[name] != unreadable {
			want.goal[name] = append(want.goal[name], after[name])
		}
	}
}

// check returns what is wrong with an outcome.
func (want *expectation) check(s *scene, got outcome) (wrong []string) {
	to := s.places[destination].read()
	for _, name := range slices.Sorted(maps.Keys(want.goal)) {
		if got.code == 0 && !slices.Contains(want.goal[name], to[name]) {
			wrong = append(wrong, fmt.Sprintf("%s is %q, want one of %q", name, to[name], want.goal[name]))
		}
		if strings.Contains(got.output, name+": skipped: it was removed") && !want.left[name] {
			wrong = append(wrong, name+" is said to have been removed from the source")
		}
	}
	for name := range want.kept {
		if to[name] == absent {
			wrong = append(wrong, name+" was deleted")
		}
	}
	for side, was := range want.untouched {
		if now := s.places[side].read(); !maps.Equal(now, was) {
			wrong = append(wrong, fmt.Sprintf("the %v has changed from %q to %q", side, was, now))
		}
	}
	if got.code != 0 && got.output == "" {
		wrong = append(wrong, "it fails without an error message")
	}
	return wrong
}
