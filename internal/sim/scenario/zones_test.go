package scenario

import (
	"slices"
	"strings"
	"testing"
)

// TestZoneSelector checks which members of a zone each verb acts on, and who is on the other side of a partition.
func TestZoneSelector(t *testing.T) {
	t.Parallel()
	l := &Layout{
		OSDs: []OSD{{Name: "osd.0"}, {Name: "osd.1"}}, Mons: []string{"mon.a", "mon.b"}, Clients: []string{"client.w0", "client.w1"},
		Zones: [][]string{{"mon.a", "osd.0", "client.w0"}, {"mon.b", "osd.1", "client.w1"}},
	}
	for verb, want := range map[string]string{
		"out": "osd.1", "pause": "mon.b osd.1", "kill": "mon.b osd.1 client.w1",
		"refuse": "mon.b osd.1 client.w1", "heal": "mon.b osd.1 client.w1",
	} {
		if got := strings.Join(l.Targets(&Step{Do: verb, Zone: []string{"z1"}}), " "); got != want {
			t.Errorf("%s acts on %s, want %s", verb, got, want)
		}
	}
	cut := &Step{Do: "cut", Zone: []string{"1"}}
	if got := l.OtherSide(cut, l.Targets(cut)); !slices.Equal(got, l.Zones[0]) {
		t.Errorf("the other side is %v", got)
	}
}

func TestOnlyTheSimulatorHasZones(t *testing.T) {
	t.Parallel()
	for _, target := range everywhere {
		steps, _ := (&Scenario{Zones: 3}).Unsupported(target)
		if slices.Contains(steps, "cluster.zones") == (target == Sim) {
			t.Errorf("%s does not support %v", target, steps)
		}
	}
}
