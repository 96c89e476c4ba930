package mon

import (
	"errors"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mapsync"
	"zeph/pkg/wire"
)

// A stray is a member of the cluster whose state comes from another log, as when a reinstalled host has founded a
// cluster of its own from an outdated cluster file (protocol 14.25).

// LogID identifies the log that produced this state, or is 0 before the cluster is created. It is the cluster's
// creation time, which every release stores, and which joins, snapshots and recoveries keep.
func (s *State) LogID() uint64 {
	if s.m == nil {
		return 0
	}
	return uint64(s.m.Created())
}

// compareState finds out whether another monitor is a stray.
func (c *Core) compareState(p *pingedMon, to core.Dest) {
	if !c.cfg.FindsStrays || c.lead == nil || c.st.m == nil {
		return
	}
	ask := &wire.GetMaps{After: c.st.Epoch(), Mons: c.st.monsVersion, Created: c.st.m.Created()}
	if p.epoch != 0 {
		ask.After = min(ask.After, p.epoch)
	}
	ours := c.st.identityAt(ask.After)
	send := core.Send{To: to, Class: wire.Control, Type: wire.TypeGetMaps, Body: ask}
	c.call(core.Call{Send: send, Timeout: time.Second}, func(a core.Answered) {
		reply, ok := a.Body.(*wire.GetMapsReply)
		if !ok {
			p.isStray = errors.Is(a.Err, wire.WrongCluster)
			return
		}
		p.isStray, p.epoch = ours.Differs(mapsync.Identity{Made: reply.Made, Digest: reply.Digest}), 0
		if reply.Newest < c.st.Epoch() {
			p.epoch = reply.Newest
		}
	})
}

// strays returns the names of the monitors whose state differs from this one's.
func (c *Core) strays() (names []string) {
	for _, p := range c.pinged {
		if p.isStray {
			names = append(names, p.name)
		}
	}
	return names
}

// claim records that the leader of another cluster with the same fsid counts this monitor as its member.
type claim struct {
	by    wire.Entity
	until time.Duration
}

// claimLifetime outlasts an election in the other cluster, whose leader repeats its claim every second.
const claimLifetime = 10 * time.Second

// noteOtherLeader handles a monitor that has named another cluster in compareState.
func (c *Core) noteOtherLeader(from wire.Entity) {
	for _, p := range c.pinged {
		p.isStray = p.isStray || entityOf(p.name) == from
	}
	isNew := c.now.Mono >= c.claim.until
	c.claim = claim{by: from, until: c.now.Mono + claimLifetime}
	if isNew {
		c.log(core.Warn, c.describeClaim())
	}
}

func (c *Core) describeClaim() string {
	other := c.claim.by.String()
	return c.entity.String() + " is a member of the cluster that " + other + " leads, but has the state of another one; " +
		"run zeph health detail on the host of " + other
}

// rejectAsStray sends a client or an OSD on to the other monitors, and reports whether it did. A claim does not prove
// which cluster is the real one, so a monitor gives way only if it has no leader, or is alone and has never had an OSD
// to store data on. A stray has no leader if it learned of the others while an older release mixed their logs.
func (c *Core) rejectAsStray(a asker) bool {
	isClaimed := c.now.Mono < c.claim.until
	if !isClaimed || a.entity.Kind() == wire.Mon {
		return false
	}
	if !c.leader.IsZero() && (len(c.st.mons) > 1 || c.st.m.MaxOSD() > 0) {
		return false
	}
	c.fail(a, wire.NoQuorum.Errorf("%s", c.describeClaim()))
	return true
}
