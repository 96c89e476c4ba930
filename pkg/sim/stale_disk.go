package sim

import (
	"fmt"
	"slices"

	"zeph/pkg/mon"
	"zeph/pkg/osdmap"
)

// staleDisk is an outdated clone of an OSD's disk, used by a second daemon. The cluster must not lose data as long as
// each PG has a complete replica on another OSD that is up. Without such a replica, no running OSD has the writes made
// since the disk was cloned, and the PG has to rely on the stale disk, which exceeds the fault budget (protocol 18).
type staleDisk struct {
	osd       osdmap.OSDID
	others    [][]osdmap.OSDID // for each PG index, the other OSDs that had all of that PG's data
	nextState int              // index of the first monitor state not yet checked
}

// watchStaleDisk records which other OSDs hold the data that an OSD with a stale disk should have.
func (c *Cluster) watchStaleDisk(id int) {
	d := &staleDisk{osd: osdmap.OSDID(id), nextState: len(c.log.states)}
	for _, pg := range c.allPGs() {
		d.others = append(d.others, slices.DeleteFunc(slices.Clone(c.mapping(pg).Acting), func(o osdmap.OSDID) bool { return o == d.osd }))
	}
	c.staleDisks = append(c.staleDisks, d)
}

// judgeStaleDisks checks whether any placement group had to rely on a stale disk alone. It examines every map epoch,
// including those that lasted less than one polling interval.
func (c *Cluster) judgeStaleDisks() {
	for _, d := range c.staleDisks {
		for ; d.nextState < len(c.log.states) && !c.isBeyondBudget(); d.nextState++ {
			m := c.log.states[d.nextState].(*mon.State).Map()
			for pgIndex, others := range d.others {
				if !slices.ContainsFunc(others, m.IsUp) {
					c.exceedBudget(fmt.Sprintf("pg %v has only the stale disk of %v left", c.pgAt(pgIndex), d.osd))
					break
				}
			}
		}
	}
	if c.mayDestroy {
		c.staleDisks = nil // stop tracking stale disks, because all data is fully replicated again
	}
}
