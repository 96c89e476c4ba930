package scenario

import (
	"strings"
	"testing"
)

func TestCommands(t *testing.T) {
	t.Parallel()
	describe := func(all []Command) string {
		var texts []string
		for _, c := range all {
			texts = append(texts, strings.TrimSpace(c.Name+" "+c.PG+strings.Join(c.Args, " ")))
		}
		return strings.Join(texts, ", ")
	}
	for _, c := range []struct{ step, do, undo string }{
		{"do: out, host: 0", "osd out id 0, osd out id 3", "osd in id 0, osd in id 3"},
		{"do: in, osd: 1", "osd in id 1", "osd out id 1"},
		{"do: down, on: primary of pg 1.0", "osd down id 2", ""},
		{"do: reweight, osd: 1, to: 0.5", "osd reweight id 1 weight 0.5", "osd reweight id 1 weight 1"},
		{"do: flag, flag: noout", "flag set flag noout", "flag unset flag noout"},
		{"do: pool, min_size: 1, read_lease_interval: 2s", "pool set name sim yes true min_size 1 read_lease_interval 2000ms", ""},
		{"do: balancer, to: on", "balancer on", "balancer off"},
		{"do: balancer, to: off", "balancer off", "balancer on"},
		{"do: scrub, on: all pgs", "pg scrub 1.0, pg scrub 1.1", ""},
		{"do: scrub, on: [pg 1.1, all pgs]", "pg scrub 1.0, pg scrub 1.1", ""},
		{"do: scrub, on: pg 1.1, deep: true", "pg deep-scrub 1.1", ""},
		{"do: repair, on: pg 1.0", "pg repair 1.0", ""},
	} {
		l, s := exampleLayout(), parseStep(t, c.step)
		if do, undo := s.Commands(l, l.Select(s.Selectors()...)); describe(do) != c.do || describe(undo) != c.undo {
			t.Errorf("%s: %q, undone by %q; want %q and %q", c.step, describe(do), describe(undo), c.do, c.undo)
		}
	}
}

// A verb has CLI commands if and only if it is marked ByCommand. If it also has an Undo, it has undo commands too.
func TestVerbsHaveTheirCommands(t *testing.T) {
	t.Parallel()
	for _, v := range Verbs {
		s := &Step{Do: v.Name, On: Selectors{{Kind: AllPGs}}}
		if do, undo := s.Commands(exampleLayout(), []string{"osd.0"}); (do != nil) != v.ByCommand || (undo != nil) != (v.ByCommand && v.Undo != "") {
			t.Errorf("%s: ByCommand is %v and Undo is %q, but the commands are %v and %v", v.Name, v.ByCommand, v.Undo, do, undo)
		}
	}
}
