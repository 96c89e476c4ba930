package serve

import (
	"os"
	"reflect"
	"testing"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/run/runninglab"
	"zeph/internal/view"
)

func TestNewOSDIsNotDead(t *testing.T) {
	t.Parallel()
	self, _ := runninglab.FindProcess(os.Getpid())
	d := &lab.Daemon{State: lab.Stopped, Unmade: true, Adder: os.Getpid(), AdderBegan: self.Began}
	if got := stateOf(d); got != view.Starting {
		t.Errorf("an OSD whose store is being created is %s", got)
	}
	d.AdderBegan = "another moment"
	if got := stateOf(d); got != view.Dead {
		t.Errorf("an OSD that nobody is adding any more is %s", got)
	}
}

// TestCutFrom checks that a partition is reported for the daemons on both sides, whichever side the fault names, and
// that a delay is not reported as a partition.
func TestCutFrom(t *testing.T) {
	t.Parallel()
	names := []string{"mon.a", "osd.0", "osd.1", "osd.2"}
	for _, c := range []struct {
		cut  fault.Fault
		want map[string][]string
	}{
		{fault.Fault{Verb: fault.Cut, Side: names[2:3]}, map[string][]string{"mon.a": {"osd.1"}, "osd.0": {"osd.1"}, "osd.1": {"mon.a", "osd.0", "osd.2"}, "osd.2": {"osd.1"}}},
		{fault.Fault{Verb: fault.Cut, Side: names[2:3], From: []string{"osd.2"}, Way: fault.In}, map[string][]string{"osd.1": {"osd.2"}, "osd.2": {"osd.1"}}},
		{fault.Fault{Verb: fault.Cut, Side: names[2:3], From: []string{fault.Clients}}, map[string][]string{}},
		{fault.Fault{Verb: fault.Delay, Side: names[2:3]}, map[string][]string{}},
	} {
		got := make(map[string][]string)
		var daemons []view.Daemon
		for _, name := range names {
			daemons = append(daemons, view.Daemon{Name: name})
		}
		applyFaults(daemons, []fault.Fault{c.cut})
		for _, d := range daemons {
			if d.CutFrom != nil {
				got[d.Name] = d.CutFrom
			}
		}
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%v: %v, want %v", c.cut, got, c.want)
		}
	}
}
