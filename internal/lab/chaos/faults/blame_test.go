package faults

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/bubble"
)

// oneOSD is a target in which every fault ends the process of its only daemon.
type oneOSD struct {
	targets.Target
	state   deployment.State
	failure error // of every injection; nil if they work
}

func (o *oneOSD) Daemons(context.Context) ([]deployment.Daemon, error) {
	return []deployment.Daemon{{Name: "osd.0", State: o.state}}, nil
}

func (o *oneOSD) Inject(context.Context, fault.Fault) error {
	if o.failure != nil {
		return o.failure
	}
	return o.become(deployment.Gone)
}

func (o *oneOSD) Undo(context.Context, fault.Fault) error { return o.become(deployment.Running) }

func (o *oneOSD) become(state deployment.State) error {
	if o.state == state {
		return errors.New("it is already " + string(state))
	}
	o.state = state
	return nil
}

func (o *oneOSD) tracker(t *testing.T) *tracker {
	s, err := scenario.Parse("f", []byte("cluster: {mons: 1, osds: 3}"))
	must(t, err)
	return newTracker(o, testPhase(t, Config{Scenario: s, Target: o}).journal)
}

func TestWhoIsToBlame(t *testing.T) {
	failing := func(err error) *oneOSD { return &oneOSD{state: deployment.Running, failure: err} }
	for name, c := range map[string]struct {
		target *oneOSD
		verbs  []string
		want   record.Cause
	}{
		"a tool fails":             {failing(errors.New("no iptables")), []string{"cut"}, record.NotInjected},
		"a tool times out":         {failing(context.DeadlineExceeded), []string{"kill"}, record.NotInjected},
		"the scenario kills twice": {failing(nil), []string{"kill", "kill"}, record.NotInjected},
		"the OSD has crashed":      {&oneOSD{state: deployment.Gone}, []string{"kill"}, record.OtherCause},
		"the OSD ignores an error": {failing(lab.ErrKeptRunning), []string{"eio"}, record.OtherCause},
		"the OSD does not restart": {failing(errors.New("not ready")), []string{"wall"}, record.OtherCause},
	} {
		in := c.target.tracker(t)
		for _, verb := range c.verbs {
			in.inject(t.Context(), []fault.Fault{{Verb: verb, Side: []string{"osd.0"}}})
		}
		if got := in.journal.kinds; !slices.Equal(got, []record.FailureKind{{Cause: c.want}}) {
			t.Errorf("%s: %v, want %s", name, got, c.want)
		}
	}
}

// A step neither undoes a random fault nor adds to it, and does not wait for it forever.
func TestStepWaitsForRandomFault(t *testing.T) {
	for _, lasts := range []time.Duration{5 * time.Second, time.Hour} {
		bubble.Test(t, func(t *testing.T) {
			in := (&oneOSD{state: deployment.Running}).tracker(t)
			kill := []fault.Fault{{Verb: "kill", Side: []string{"osd.0"}}}
			names, release := in.reserve("osd.0")
			undo := in.inject(t.Context(), kill)
			must(t, in.undoVerbs(t.Context(), names, "kill"))
			if len(in.active["osd.0"]) != 1 {
				t.Error("a step has undone the random fault")
			}
			ends := time.AfterFunc(lasts, func() {
				defer release()
				if err := undo(t.Context()); err != nil {
					t.Error(err)
				}
			})
			defer ends.Stop()
			_, err := in.injectStep(t.Context(), kill)
			if failures := in.journal.Failures(); len(failures) > 0 || (err == nil) != (lasts < maxReservation) {
				t.Errorf("the random fault lasts %v: %v, %q", lasts, err, failures)
			}
		})
	}
}
