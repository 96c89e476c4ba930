package mon

import (
	"fmt"
	"strings"
	"time"

	"zeph/internal/text/shell"
	"zeph/pkg/osdmap"
)

const (
	graceSetting = "osd_heartbeat_grace"
	leaseKey     = "read_lease_interval" // pool property, named as in Ceph
)

// leaseDuration returns the duration of the pool's leases.
func leaseDuration(p *osdmap.Pool) time.Duration {
	return time.Duration(p.LeaseMS()) * time.Millisecond
}

// longestLease returns the longest read lease that is appropriate for the given heartbeat grace period. Such a lease
// expires before its holder is marked down, so the next primary does not have to wait for it (protocol 6.7). A longer
// lease is safe but slows down failover.
func longestLease(grace time.Duration) time.Duration {
	return max(osdmap.MinReadLeaseMS*time.Millisecond, grace*2/5)
}

// shortestGrace returns the shortest heartbeat grace period of any OSD, with the draft's changes applied.
func (d *draft) shortestGrace() time.Duration {
	st := *d.st
	st.config = st.editConfig(d.config)
	least := st.duration(graceSetting, "osd")
	for _, e := range st.config {
		if e.Name == graceSetting && strings.HasPrefix(e.Who, "osd.") {
			least = min(least, st.duration(graceSetting, e.Who))
		}
	}
	return least
}

// defaultLease returns the read lease for a new pool: 0, which selects the default, or a shorter lease if the default
// is too long for the heartbeat grace period.
func (d *draft) defaultLease() uint32 {
	if most := uint32(longestLease(d.shortestGrace()) / time.Millisecond); most < osdmap.DefaultReadLeaseMS {
		return most
	}
	return 0
}

// setLease sets a pool's lease to an operator-supplied value, where 0 means the default. If confirmed is true, it
// accepts a lease that is too long for the heartbeat grace period.
func (d *draft) setLease(p *osdmap.Pool, value string, confirmed bool) error {
	long, err := parseDuration(value)
	if err != nil {
		return fmt.Errorf("%s %w", leaseKey, err)
	}
	const least, most = osdmap.MinReadLeaseMS * time.Millisecond, osdmap.MaxReadLeaseMS * time.Millisecond
	if long != 0 && (long < least || long > most) {
		return fmt.Errorf("%s %s: must be %s to %s, or 0 for the default of %dms", leaseKey, value, formatDuration(least), formatDuration(most), osdmap.DefaultReadLeaseMS)
	}
	next := *p
	next.ReadLeaseMS = uint32(long / time.Millisecond)
	grace := d.shortestGrace()
	if limit := longestLease(grace); leaseDuration(&next) > limit && !confirmed {
		return fmt.Errorf("%s %s: with an %s of %s it should be at most %s; otherwise, after a primary fails, its PGs wait until its leases expire; to set it anyway, add --yes",
			leaseKey, formatDuration(leaseDuration(&next)), graceSetting, formatDuration(grace), formatDuration(limit))
	}
	*p = next
	return nil
}

// checkGrace rejects a change to the heartbeat grace period that would make a pool's lease too long.
func (d *draft) checkGrace(edit configEdit) error {
	if edit.Name != graceSetting || d.m == nil {
		return nil
	}
	after := *d
	after.config = append(d.config[:len(d.config):len(d.config)], edit)
	was, will := longestLease(d.shortestGrace()), longestLease(after.shortestGrace())
	for p := range d.m.Pools() {
		if long := leaseDuration(&p); long > will && long <= was {
			return fmt.Errorf("%s would be %s: pool %s has a %s of %s, which should be at most 0.4 of that; first run zeph pool set %s %s %s",
				graceSetting, formatDuration(after.shortestGrace()), p.Name, leaseKey, formatDuration(long),
				shell.Quote(p.Name), leaseKey, formatDuration(will))
		}
	}
	return nil
}
