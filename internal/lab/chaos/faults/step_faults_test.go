package faults

import (
	"strings"
	"testing"

	"zeph/internal/sim/scenario"
)

func TestFaultOf(t *testing.T) {
	l := &scenario.Layout{
		Mons: []string{"mon.a"},
		OSDs: []scenario.OSD{{Name: "osd.0", Location: "host=h1"}, {Name: "osd.1", Location: "host=h1"}, {Name: "osd.2"}},
	}
	for text, want := range map[string]string{
		"{do: cut, host: h1}": "osd.0, osd.1 partitioned from all other daemons",
		"{do: delay, osd: 2, by: 1s, from: clients, way: out}": "osd.2 delayed by 1s when sending to clients",
		"{do: cut, osd: 2, from: mon.a, way: both}":            "osd.2 partitioned from mon.a",
		"{do: cut, osd: 2, from: osd.2}":                       "no daemon is on the other side",
		"{do: cut, osd: 2, from: osd.9}":                       "osd.9 is not known",
	} {
		s, err := scenario.ParseForAnyCluster("f", []byte("steps: ["+text+"]"))
		if err != nil {
			t.Fatal(err)
		}
		step := &s.Steps[0]
		f, err := faultOf(step, l)
		if err == nil {
			err = checkKnown(&f, l)
		}
		got := f.String()
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}
