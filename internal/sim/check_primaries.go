package sim

import (
	"fmt"

	"zeph/internal/core/osd"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
)

const twoPrimaries = "two primaries serve at once (I2)"

// primaryChecker checks the OSDs' maps, and which OSD serves each PG.
type primaryChecker struct {
	checker
	epochs  []osdmap.Epoch // by OSD, the map epoch of its current process
	starts  []int
	servers []string // by PG index, the OSD that serves it in this poll
}

// checkMapsAndPrimaries checks that no OSD's map regresses (I6) and that no PG is served by two primaries (I2). It
// reports whether every PG is active.
func (ck *primaryChecker) checkMapsAndPrimaries() (allActive bool) {
	for len(ck.epochs) < len(ck.c.osds) { // OSDs may have been added since the last poll
		ck.epochs, ck.starts = append(ck.epochs, 0), append(ck.starts, 0)
	}
	newest := ck.c.state().Epoch()
	for id, o := range ck.c.osds {
		core := ck.c.osdCore(osdmap.OSDID(id))
		if core == nil {
			continue
		}
		e := core.Epoch()
		wentBack := ck.starts[id] == o.starts && e < ck.epochs[id]
		if wentBack || e > newest {
			ck.violation("a map went back (I6)", fmt.Sprintf("%s: e%d after e%d, the newest is e%d", o.name, e, ck.epochs[id], newest))
		}
		ck.epochs[id], ck.starts[id] = e, o.starts
	}
	return ck.checkPrimaries() == ck.c.pgCount()
}

// checkPrimaries checks that no two OSDs serve one PG. It returns how many PGs are active on their primaries in the
// newest map.
func (ck *primaryChecker) checkPrimaries() (active int) {
	newest := ck.c.state().Epoch()
	if n := ck.c.pgCount(); len(ck.servers) != n {
		ck.servers = make([]string, n)
	}
	clear(ck.servers)
	type conflict struct {
		pg   osdmap.PGID
		text string
	}
	var conflicts []conflict
	check := func(o *Node) {
		core, _ := o.Core().(*osd.Core)
		if core == nil {
			return
		}
		now, current, up := o.Time(), core.Epoch() == newest, core.IsUp()
		core.EachLed(func(id osdmap.PGID, p *pg.PG) {
			if ck.c.pgIndex(id) < 0 {
				return
			}
			if current && p.Epoch() == newest && p.IsActive() && p.Ready(now) {
				active++
			}
			if !p.Serves(now) {
				return
			}
			if !up {
				ck.c.countRareState("an osd that is no longer up still has a lease")
				return
			}
			for _, id := range ck.c.pgsIn(p.Span()) { // a parent PG that has not split yet also covers its children
				server := &ck.servers[ck.c.pgIndex(id)]
				if *server != "" {
					conflicts = append(conflicts, conflict{id, fmt.Sprintf("pg %v: %v", id, []string{*server, o.name})})
				}
				*server = o.name
			}
		})
	}
	for _, o := range ck.c.osds {
		check(o)
		if o.twin != nil {
			check(o.twin)
		}
	}
	for _, d := range conflicts {
		ck.violation(twoPrimaries, d.text, subject{pg: d.pg})
	}
	return active
}

// checkSinglePrimary checks that at most one OSD serves an object's PG. It runs whenever a client gets a reply, in
// addition to the periodic poll.
func (ck *primaryChecker) checkSinglePrimary(object string) {
	id, server := ck.c.pgOf(object), ""
	for _, first := range ck.c.osds {
		for _, o := range []*Node{first, first.twin} {
			if o == nil {
				continue
			}
			core, _ := o.Core().(*osd.Core)
			if core == nil || !core.IsUp() {
				continue
			}
			if p := replicaOf(core, id); p == nil || !p.Serves(o.Time()) {
				continue
			}
			if server != "" {
				ck.violation(twoPrimaries, fmt.Sprintf("pg %v: %v", id, []string{server, o.name}), subject{pg: id})
			}
			server = o.name
		}
	}
}
