package chaos

import (
	"cmp"
	"context"
	"slices"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/watch"
	"zeph/internal/sim/measure"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// incarnation is a period in which the map showed an OSD as up under one gid.
type incarnation struct {
	osd      osdmap.OSDID
	gid      uint64
	up, down time.Duration // down is 0 while it lasts
}

// incarnations lists a run's OSD incarnations. Their gids reveal an OSD that was marked down and up between two polls.
type incarnations []incarnation

// follow records the incarnations in a client's maps until ctx is done.
func (all *incarnations) follow(ctx context.Context, c *client.Client, now func() time.Duration) {
	var last *osdmap.Map
	for pause := time.Duration(0); lab.Sleep(ctx, pause) == nil; pause = watch.MapInterval {
		m, err := c.Map(ctx, client.MapOptions{})
		switch {
		case err != nil:
			continue
		case last == nil: // these OSDs were up before the first step
			all.update(m, 0)
		case m.Epoch() > last.Epoch():
			all.update(m, now())
		}
		last = m
	}
}

func (all *incarnations) update(m *osdmap.Map, at time.Duration) {
	lasts := make(map[osdmap.OSDID]bool)
	for i := range *all {
		in := &(*all)[i]
		if o, _ := m.OSD(in.osd); o.Up && uint64(o.GID) == in.gid {
			lasts[in.osd] = true
		} else if in.down == 0 {
			in.down = at
		}
	}
	for id, o := range m.OSDs() {
		if o.Up && !lasts[id] {
			*all = append(*all, incarnation{osd: id, gid: uint64(o.GID), up: at})
		}
	}
}

// exitVerbs lists the steps that make an OSD's process exit. A fill restarts it, and so does undoing one.
var exitVerbs = []string{"kill", "stop", "fill"}

// detection compares the incarnations with the faults of a run that ended at the given time.
func (all incarnations) detection(marks []record.Mark, end time.Duration) *measure.Detection {
	d := new(measure.Detection)
	for _, in := range all {
		until, isDown := cmp.Or(in.down, end), in.down != 0
		exits := in.exitMarks(marks, until)
		switch {
		case len(exits) == 0 && isDown:
			d.LiveMarkedDown++
		case len(exits) > 0 && exits[0].Fault.Verb == "kill":
			hasRestarted := slices.ContainsFunc(exits, func(m record.Mark) bool { return m.What == "undo" })
			d.AddCrash(until-exits[0].At, isDown && !hasRestarted)
		}
	}
	return d
}

// exitMarks returns the marks of the faults with exitVerbs that were injected or undone during the incarnation.
func (in incarnation) exitMarks(marks []record.Mark, until time.Duration) (found []record.Mark) {
	for _, m := range marks {
		isExit := m.Fault != nil && m.Fault.Daemon() == in.osd.String() && slices.Contains(exitVerbs, m.Fault.Verb)
		if isExit && m.At >= in.up && m.At <= until {
			found = append(found, m)
		}
	}
	return found
}
