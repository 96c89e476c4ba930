package sim

import (
	"fmt"
	"time"

	"zeph/pkg/osd"
	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
)

// observations is the state that the checkers carry from one poll of the cluster to the next.
type observations struct {
	epochs      []osdmap.Epoch // by OSD, the map epoch of its current process
	starts      []int
	lookCount   int
	activeLooks int           // number of polls at which every PG was active
	gap         time.Duration // longest period in which some PG was inactive
	gapSince    time.Duration // when the current gap started; 0 while all PGs are active
	servers     []string      // by PG index, the OSD that serves it in this poll
}

// lookEvery is the checkers' polling interval.
const lookEvery = 50 * time.Millisecond

// judgeMapsAndPrimaries checks that no OSD's map regresses (I6) and that no PG is served by two primaries (I2). It also
// measures availability.
func (c *Cluster) judgeMapsAndPrimaries() {
	seen := &c.observed
	for len(seen.epochs) < len(c.osds) { // OSDs may have been added since the last poll
		seen.epochs, seen.starts = append(seen.epochs, 0), append(seen.starts, 0)
	}
	newest := c.state().Epoch()
	for id, o := range c.osds {
		core := c.osdCore(osdmap.OSDID(id))
		if core == nil {
			continue
		}
		e := core.Epoch()
		if seen.starts[id] == o.starts && e < seen.epochs[id] || e > newest {
			c.violation("a map went back (I6)", fmt.Sprintf("%s: e%d after e%d, the newest is e%d", o.name, e, seen.epochs[id], newest))
		}
		seen.epochs[id], seen.starts[id] = e, o.starts
	}
	active := c.judgePrimaries() == c.pgCount()
	seen.lookCount++
	if active {
		seen.activeLooks++
		seen.gapSince = 0
	} else if seen.gapSince == 0 {
		seen.gapSince = c.w.now
	} else {
		seen.gap = max(seen.gap, c.w.now-seen.gapSince)
	}
}

// judgePrimaries checks that no two OSDs serve one PG. It returns how many PGs are active on their primaries in the
// newest map.
func (c *Cluster) judgePrimaries() (active int) {
	seen, newest := &c.observed, c.state().Epoch()
	if n := c.pgCount(); len(seen.servers) != n {
		seen.servers = make([]string, n)
	}
	clear(seen.servers)
	type conflict struct {
		pg   osdmap.PGID
		text string
	}
	var conflicts []conflict
	judge := func(o *Node) {
		core, _ := o.Core().(*osd.Core)
		if core == nil {
			return
		}
		now, current, up := o.Time(), core.Epoch() == newest, core.IsUp()
		core.EachLed(func(id osdmap.PGID, p *pg.PG) {
			if c.pgIndex(id) < 0 {
				return
			}
			if current && p.Epoch() == newest && p.IsActive() && p.Ready(now) {
				active++
			}
			if !p.Serves(now) {
				return
			}
			if !up {
				c.countRareState("an osd that is no longer up still has a lease")
				return
			}
			for _, id := range c.pgsIn(p.Span()) { // a parent PG that has not split yet also covers its children
				server := &seen.servers[c.pgIndex(id)]
				if *server != "" {
					conflicts = append(conflicts, conflict{id, fmt.Sprintf("pg %v: %v", id, []string{*server, o.name})})
				}
				*server = o.name
			}
		})
	}
	for _, o := range c.osds {
		judge(o)
		if o.twin != nil {
			judge(o.twin)
		}
	}
	for _, d := range conflicts {
		c.violation("two primaries serve at once (I2)", d.text, subject{pg: d.pg})
	}
	return active
}

// judgeSinglePrimary checks that at most one OSD serves an object's PG. It runs whenever a client gets a reply, in
// addition to the periodic poll.
func (c *Cluster) judgeSinglePrimary(object string) {
	id, server := c.pgOf(object), ""
	for _, first := range c.osds {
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
				c.violation("two primaries serve at once (I2)", fmt.Sprintf("pg %v: %v", id, []string{server, o.name}), subject{pg: id})
			}
			server = o.name
		}
	}
}

// runJudges checks the invariants and reschedules itself after lookEvery.
func (c *Cluster) runJudges() {
	defer c.w.After(lookEvery, c.runJudges)
	if c.tellProgress(Progress{}); c.gauge.skipsPoll() { // all PGs are active
		c.observed.lookCount, c.observed.activeLooks = c.observed.lookCount+1, c.observed.activeLooks+1
		return
	}
	c.judgeDecodable()
	c.judgeMapsAndPrimaries()
	c.meter.look()
	c.gauge.look()
	c.trackCalm()
	c.judgeCopies()
	c.judgeCommands()
	c.renewBudget()
}
