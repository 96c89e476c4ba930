package scenario

import (
	"fmt"
	"testing"
)

// third is a fake random source that always picks the third option.
type third struct{}

func (third) IntN(int) int { return 2 }

// exampleLayout returns four OSDs on three hosts in two racks. PG 1.1 has no acting set.
func exampleLayout() *Layout {
	l := &Layout{
		Mons: []string{"mon.a", "mon.b"}, Leader: "mon.b", Clients: []string{"client.0"}, FirstPool: "sim", PGs: []string{"1.0", "1.1"}, Rand: third{},
		Acting: func(pg string) []string { return map[string][]string{"1.0": {"osd.2", "osd.0", "osd.1"}}[pg] },
	}
	for id := range 4 {
		l.OSDs = append(l.OSDs, OSD{fmt.Sprint("osd.", id), Location(id%3, 2)})
	}
	return l
}

func parseStep(t *testing.T, text string) *Step {
	t.Helper()
	s, err := Parse("f", []byte("steps: [{"+text+"}]"))
	if err != nil {
		t.Fatal(err)
	}
	return &s.Steps[0]
}

func TestSelect(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"osd.9, mon.a":                        "[osd.9 mon.a]",
		"host 0":                              "[osd.0 osd.3]",
		"rack 0":                              "[osd.0 osd.2 osd.3]",
		"osd.2, all osds":                     "[osd.2 osd.0 osd.1 osd.3]",
		"the leader, all mons, clients":       "[mon.b mon.a client.0]",
		"any osd":                             "[osd.2]",
		"primary of pg 1.0":                   "[osd.2]",
		"replicas of pg 1.0":                  "[osd.0 osd.1]",
		"two of pg 1.0":                       "[osd.2 osd.0]",
		"six of pg 1.0":                       "[osd.2 osd.0 osd.1]",
		"replicas of pg 1.1, others, all pgs": "[]",
	} {
		var ts Selectors
		if err := ts.UnmarshalText([]byte(text)); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(exampleLayout().Select(ts...)); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func TestOtherSide(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"host: 0":                          "[osd.1 osd.2 mon.a mon.b]",
		"host: 0, from: [clients, others]": "[client.0 osd.1 osd.2 mon.a mon.b]",
		"host: 0, from: the leader":        "[mon.b]",
	} {
		l, s := exampleLayout(), parseStep(t, "do: cut, "+text)
		if got := fmt.Sprint(l.OtherSide(s, l.Select(s.Selectors()...))); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}
