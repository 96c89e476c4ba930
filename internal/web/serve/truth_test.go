package serve

import (
	"reflect"
	"testing"

	"zeph/internal/lab"
)

// TestCutFrom checks that a partition is reported for the daemons on both sides, whichever side the fault names, and
// that a delay is not reported as a partition.
func TestCutFrom(t *testing.T) {
	t.Parallel()
	names := []string{"mon.a", "osd.0", "osd.1", "osd.2"}
	for _, c := range []struct {
		cut  lab.Cut
		want map[string][]string
	}{
		{lab.Cut{Daemon: "osd.1"}, map[string][]string{"mon.a": {"osd.1"}, "osd.0": {"osd.1"}, "osd.1": {"mon.a", "osd.0", "osd.2"}, "osd.2": {"osd.1"}}},
		{lab.Cut{Daemon: "osd.1", From: []string{"osd.2"}, Direction: lab.In}, map[string][]string{"osd.1": {"osd.2"}, "osd.2": {"osd.1"}}},
		{lab.Cut{Daemon: "osd.1", From: []string{lab.Clients}}, map[string][]string{}},
		{lab.Cut{Daemon: "osd.1", Queue: 3}, map[string][]string{}},
	} {
		got := make(map[string][]string)
		for _, name := range names {
			if from := cutFrom(name, names, []lab.Cut{c.cut}); from != nil {
				got[name] = from
			}
		}
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s %v: %v, want %v", c.cut.Daemon, c.cut, got, c.want)
		}
	}
}
