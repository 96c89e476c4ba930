package pg

import (
	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A clone shares its head's data blocks, but needs a copy of its omap. That copy may take a store beyond its capacity,
// so that a full cluster still accepts removals. It must not fill the disk, because a store that cannot write its index
// cannot remove anything either, not even the clone (25.3).

const (
	omapRowOverhead = 64 // bytes that a store needs for an omap entry, besides its key, value and object name
	// Space amplification of an omap entry: it is written to the journal, and then to half-empty index pages.
	omapExpansion = 3
)

// bytesToCopy returns the approximate store space needed for the omap entries that have yet to be copied to the clone.
func (c *cloneState) bytesToCopy() uint64 {
	rows := c.headRows - min(c.headRows, c.rows)
	return c.headBytes - min(c.headBytes, c.bytes) + rows*uint64(omapRowOverhead+len(c.key.Namespace)+len(c.key.Name))
}

// fitsOneSlice reports whether a single log entry clones the whole omap.
func (c *cloneState) fitsOneSlice() bool {
	return c.headRows <= store.MaxPage && c.headBytes <= store.MaxPageBytes
}

// checkCloneSpace returns an error if the rest of a clone's omap does not fit on a member's disk. Removing an object
// whose omap can be cloned in one log entry is always allowed, because the removal immediately frees the space that the
// copy takes.
func (ws *writer) checkCloneSpace(c *cloneState, removes bool) *wire.Error {
	rest := c.bytesToCopy()
	freesAtOnce := removes && c.fitsOneSlice()
	if rest == 0 || freesAtOnce {
		return nil
	}
	ids := []osdmap.OSDID{ws.cfg.OSD}
	for _, q := range ws.group.members() {
		if !q.target || !isBeyondCursor(q.info, c.key) {
			ids = append(ids, q.id)
		}
	}
	for _, id := range ids {
		spare := ws.space.reportOf(id, ws.cfg.OSD).Spare
		if spare > 0 && omapExpansion*(rest+ws.space.unackedAt(id)) > spare {
			return wire.Full.Errorf("a snapshot needs a copy of the object's omap, which takes about %s more "+
				"on the disk of %v; free that space, or remove the snapshot: zeph snap ls %s",
				units.SizeText(omapExpansion*rest), id, shell.Quote(ws.pool.Name))
		}
	}
	return nil
}
