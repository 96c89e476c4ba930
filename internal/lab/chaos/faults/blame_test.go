package faults

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/bubble"
)

// oneOSD is a target in which every fault ends the process of its only daemon.
type oneOSD struct {
	targets.Target
	state   targets.State
	failure error // of every injection; nil if they work
}

func (o *oneOSD) Daemons(context.Context) ([]targets.Daemon, error) {
	return []targets.Daemon{{Name: "osd.0", State: o.state}}, nil
}

func (o *oneOSD) Do(context.Context, targets.Fault) error {
	if o.failure != nil {
		return o.failure
	}
	return o.become(targets.Gone)
}

func (o *oneOSD) Undo(context.Context, targets.Fault) error { return o.become(targets.Running) }

func (o *oneOSD) become(state targets.State) error {
	if o.state == state {
		return errors.New("it is already " + string(state))
	}
	o.state = state
	return nil
}

func (o *oneOSD) injector(t *testing.T) *injector {
	s, err := scenario.Parse("f", []byte("cluster: {mons: 1, osds: 3}"))
	must(t, err)
	return newInjector(o, testBreaker(t, Config{Scenario: s, Target: o}).journal)
}

func TestWhoIsToBlame(t *testing.T) {
	failing := func(err error) *oneOSD { return &oneOSD{state: targets.Running, failure: err} }
	for name, c := range map[string]struct {
		target *oneOSD
		verbs  []string
		want   record.Cause
	}{
		"a tool fails":             {failing(errors.New("no iptables")), []string{"cut"}, record.NotInjected},
		"a tool times out":         {failing(context.DeadlineExceeded), []string{"kill"}, record.NotInjected},
		"the scenario kills twice": {failing(nil), []string{"kill", "kill"}, record.NotInjected},
		"the OSD has crashed":      {&oneOSD{state: targets.Gone}, []string{"kill"}, record.OtherCause},
		"the OSD ignores an error": {failing(lab.ErrKeptRunning), []string{"eio"}, record.OtherCause},
		"the OSD does not restart": {failing(errors.New("not ready")), []string{"wall"}, record.OtherCause},
	} {
		in := c.target.injector(t)
		for _, verb := range c.verbs {
			in.inject(t.Context(), []targets.Fault{{Verb: verb, Daemon: "osd.0"}})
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
			in := (&oneOSD{state: targets.Running}).injector(t)
			kill := []targets.Fault{{Verb: "kill", Daemon: "osd.0"}}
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
