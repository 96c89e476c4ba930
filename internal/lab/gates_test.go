package lab

import (
	"errors"
	"fmt"
	"testing"
)

func TestGatesAndPartitions(t *testing.T) {
	t.Parallel()
	s := &state{}
	for id := range 3 {
		s.Daemons = append(s.Daemons, &Daemon{Name: osdName(id), Addresses: []Address{{Addr: fmt.Sprint("tcp://127.0.0.1:7", id)}}})
	}
	far := []string{"osd.2"}
	for _, c := range []struct {
		cuts []Cut
		// rules lists, for each OSD, the ports that it may not send to and may not receive from. sides lists the groups
		// of partitioned daemons.
		rules, sides string
	}{
		{[]Cut{{Daemon: "osd.0"}}, "[{[-1] [-1]} {[70] [70]} {[70] [70]}]", "[[osd.0]]"},
		{[]Cut{{Daemon: "osd.0", From: far, Direction: Out}}, "[{[72] []} {[] []} {[] [70]}]", "[[osd.0]]"},
		{[]Cut{{Daemon: "osd.1", From: far}, {Daemon: "osd.0", From: far}}, "[{[72] [72]} {[72] [72]} {[71 70] [71 70]}]", "[[osd.0 osd.1]]"},
		{[]Cut{{Daemon: "osd.0", Direction: In}, {Daemon: "osd.1", Direction: In}}, "[{[71] [-1]} {[70] [-1]} {[70 71] []}]", "[[osd.0] [osd.1]]"},
	} {
		s.Cuts = c.cuts
		var rules, sides []any
		for _, d := range s.Daemons {
			rules = append(rules, s.gateRules(d))
		}
		for _, p := range Partitions(c.cuts) {
			sides = append(sides, p.Side)
		}
		if fmt.Sprint(rules) != c.rules || fmt.Sprint(sides) != c.sides {
			t.Errorf("%v: rules %v and sides %v, want %s and %s", c.cuts, rules, sides, c.rules, c.sides)
		}
	}
	for _, c := range []Cut{{Refuse: true}, {Large: true}, {Port: "control"}, {Queue: 1}, {From: []string{Clients}}} {
		if err := (&Lab{}).checkGates(s, c); !errors.Is(err, ErrNoCuts) {
			t.Errorf("%v without a packet filter: %v", c, err)
		}
	}
}
