package softstate

import (
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// switchoverGrace is how long a PG may peer after a planned change before it counts as unavailable (protocol 15.12).
const switchoverGrace = 5 * time.Second

// switchover tracks a PG's transition from its last healthy interval, in which it served I/O with full redundancy,
// until it serves I/O again. The zero value means that there is no such interval, or that the PG has reported a problem
// since then.
type switchover struct {
	interval osdmap.Epoch   // first epoch of the last interval served with full redundancy
	acting   []osdmap.OSDID // its acting set
	ended    bool           // a newer interval has started
	since    time.Duration  // when the interval ended, or, if it has not ended, when it was first reported
}

// after returns a copy of s that is updated with a new status report for the PG.
func (s switchover) after(p *PG, now time.Duration) switchover {
	switch {
	case hasAny(p.State, "degraded", "undersized"):
		return switchover{}
	case isPeering(p.State):
		return s
	case !status.HasState(p.State, "active"):
		return switchover{}
	case len(s.acting) > 0 && p.Interval == s.interval: // a late report must not extend the grace period
		return s
	}
	return switchover{interval: p.Interval, acting: p.Acting, since: now}
}

// isPeering reports whether a state is one that every PG passes through at the start of an interval.
func isPeering(state string) bool { return hasAny(state, "peering", "activating") }

// NoteSwitchovers starts the switchoverGrace period for each PG whose last fully redundant interval has ended. Call it
// after Update.
func (s *State) NoteSwitchovers(mappings *Mappings, now time.Duration) {
	for pg, p := range s.PGs {
		if sw := &p.switchover; !sw.ended && !mappings.IsCurrentInterval(pg, sw.interval) {
			sw.ended, sw.since = true, now
		}
	}
}

// IsSwitchingOver reports whether a PG is peering only because of a planned change: it was serving with full redundancy
// less than switchoverGrace ago, and none of its OSDs has gone down, restarted or been reported as failed since.
func (v *View) IsSwitchingOver(pg osdmap.PGID) bool {
	p := v.PGs[pg]
	if p == nil || !isPeering(v.PGState(pg)) {
		return false
	}
	sw := &p.switchover
	if len(sw.acting) == 0 || v.Now.Mono-sw.since >= switchoverGrace {
		return false
	}
	mapping, _ := v.Mappings.Table.PG(pg)
	members := slices.Concat(sw.acting, mapping.UpMembers(), mapping.ActingMembers())
	return !slices.ContainsFunc(members, func(id osdmap.OSDID) bool {
		o, _ := v.Map.OSD(id)
		restarted := o.UpFrom > sw.interval && slices.Contains(sw.acting, id)
		return !o.Up || restarted || len(v.OSD(id).Reports) > 0
	})
}
