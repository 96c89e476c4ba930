package balance

import (
	"slices"

	"zeph/pkg/osdmap"
)

// notePending records which moves an automatic plan may change, and which it must not get in the way of.
func (c *cluster) notePending(opt Options) {
	ratio := uint64(c.osdmap.Ratios().NearFull)
	for i := range c.osds {
		disk, known := c.in.Disks[c.osds[i].id]
		isNearFull := known && ratio > 0 && disk.Used >= mulDiv(disk.Size, ratio, uint64(osdmap.Whole))
		c.osds[i].needsRelief = isNearFull || (disk.Limit > 0 && disk.Used >= disk.Limit)
	}
	for _, pool := range c.pools {
		for i := range pool.pgs {
			p := &pool.pgs[i]
			p.isRunning, p.isStarted = c.in.Running[p.id], c.in.Started[p.id]
			if !opt.DropDormant && c.awaitsReturn(p) {
				p.pinned = true
				c.awaiting++
			}
			if p.missing(p.acting) > 0 {
				pool.hasPending = pool.hasPending || p.movable()
				c.hasUrgent = c.hasUrgent || (!opt.StandsIn && c.isUrgent(p))
			}
		}
	}
}

// isUrgent reports whether a PG is leaving an OSD that is drained, out or nearly full.
func (c *cluster) isUrgent(p *pg) bool {
	return slices.ContainsFunc(p.acting, func(id osdmap.OSDID) bool {
		o := c.osd(id)
		return o != nil && !slices.Contains(p.osds, id) && (o.weight == 0 || o.needsRelief)
	})
}

// mustYield reports whether a new backfill from an OSD has to wait, because it would compete with more urgent ones.
func (c *cluster) mustYield(from *osd) bool { return c.hasUrgent && !from.needsRelief }

// isSentByCrush reports whether a replica has yet to arrive on an OSD, and no older upmap has chosen that OSD.
func (p *pg) isSentByCrush(to *osd) bool {
	at := p.position(to)
	return !p.holds(p.acting, at, to.id) && p.start[at] == p.raw[at]
}
