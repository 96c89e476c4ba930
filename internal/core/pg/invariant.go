package pg

import (
	"errors"
	"fmt"

	"zeph/pkg/wire"
)

// A replica checks the invariants that cost next to nothing before it submits the transaction that would break them. A
// violation is a bug, and fails the replica (5.15), so that its store keeps the last state that was right.

var errInvariant = errors.New("it breaks an invariant of the protocol")

func (h *host) violate(format string, args ...any) {
	if h.rejection == nil {
		h.reject(fmt.Errorf("%w: %s", errInvariant, fmt.Sprintf(format, args...)))
	}
}

// checkWrite checks that a write moves the log forward (I4), and that the primary orders it only with enough members
// (I3), in an interval in which it has merged the authoritative log (I2).
func (c *localReplica) checkWrite(v wire.PGVersion) {
	isActive := c.info.LES == c.iv.First && !c.info.Incomplete
	switch isPrimary := c.iv.Primary == c.cfg.OSD; {
	case v.Compare(c.log.head()) <= 0:
		c.host.violate("write %v does not follow the log's head %v", v, c.log.head())
	case isPrimary && c.iv.isBelowMinSize():
		c.host.violate("write %v has %d members, but min_size is %d", v, len(c.iv.Acting), c.iv.MinSize)
	case isPrimary && !isActive:
		c.host.violate("write %v is ordered by a replica that is not active in the interval from epoch %d",
			v, c.iv.First)
	}
}

// checkMerged checks that a merge has left this replica with the authoritative history (I2).
func (c *localReplica) checkMerged(auth *pglog) {
	if c.log.head() != auth.head() {
		c.host.violate("the merged log ends at %v, but the authoritative one at %v", c.log.head(), auth.head())
	}
}

// checkInfo checks the info that is about to be stored.
func (c *localReplica) checkInfo() {
	if c.info.LogTail.Compare(c.info.LastUpdate) > 0 {
		c.host.violate("the log's tail %v is past its head %v", c.info.LogTail, c.info.LastUpdate)
	}
}
