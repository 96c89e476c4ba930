package soft

import "zeph/pkg/osdmap"

// cleanEpochs counts PGs by last_epoch_clean, so that the minimum is available on every beacon without scanning tens of
// thousands of PGs.
type cleanEpochs struct {
	count      map[osdmap.Epoch]int
	total      int          // number of PGs
	lowerBound osdmap.Epoch // no PG has a lower epoch
}

// replace counts the new status of a PG instead of the old one. old is nil for a new PG, and next for a removed one.
func (c *cleanEpochs) replace(old, next *PG) {
	if c.count == nil {
		c.count = make(map[osdmap.Epoch]int)
	}
	if old != nil {
		c.total--
		if c.count[old.Clean]--; c.count[old.Clean] == 0 {
			delete(c.count, old.Clean)
		}
	}
	if next != nil {
		if c.total++; c.total == 1 || next.Clean < c.lowerBound {
			c.lowerBound = next.Clean
		}
		c.count[next.Clean]++
	}
}

// raise raises the lower bound to the lowest epoch of a PG, but not above the newest epoch of the map.
func (c *cleanEpochs) raise(newest osdmap.Epoch) {
	for c.lowerBound < newest && c.count[c.lowerBound] == 0 {
		c.lowerBound++
	}
}
