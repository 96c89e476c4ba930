package softstate

import "zeph/pkg/osdmap"

// cleanEpochs counts PGs by last_epoch_clean, so that the minimum is available on every beacon without scanning tens of
// thousands of PGs.
type cleanEpochs struct {
	count      map[osdmap.Epoch]int
	total      int          // number of PGs
	lowerBound osdmap.Epoch // no PG has a lower last_epoch_clean
}

// replace updates the counts when a PG's status changes from old to next. old is nil for a new PG, and next is nil for
// a removed PG.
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

// raise advances the lower bound to the lowest last_epoch_clean of any PG, but not beyond the newest map epoch.
func (c *cleanEpochs) raise(newest osdmap.Epoch) {
	for c.lowerBound < newest && c.count[c.lowerBound] == 0 {
		c.lowerBound++
	}
}
