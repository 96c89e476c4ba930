package osd

import (
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/pg"
	"zeph/pkg/wire"
)

// leases collects the leases that PGs grant and acknowledge in one step, by receiver (protocol 6.1).
type leases struct {
	to []leasesTo
}

// leasesTo has the leases for one OSD.
type leasesTo struct {
	dest core.Dest
	list []wire.PGLease
}

func (l *leases) add(e pg.SendLease) {
	l.addReceiver(e.To)
	i := l.find(e.To)
	l.to[i].list = append(l.to[i].list, e.Lease)
}

// addReceiver adds an empty list of leases for an OSD, unless it has a list.
func (l *leases) addReceiver(to core.Dest) {
	if l.find(to) < 0 {
		l.to = append(l.to, leasesTo{dest: to})
	}
}

// find returns the index of the leases for an OSD, or -1.
func (l *leases) find(to core.Dest) int {
	return slices.IndexFunc(l.to, func(other leasesTo) bool { return other.dest.Peer == to.Peer })
}

const (
	spaceEvery  = time.Second     // interval of messages about the state of this OSD's store while it changes, if there are no leases to send
	repeatSpace = 4 * time.Second // additional time before the same state is sent again, because a message may have been lost
)

// shareSpace makes sure that each peer learns how full this OSD's store is, even if there are no leases to send. For example, a backfill target sends
// none, but its primary must learn when there is space again.
func (c *Core) shareSpace() {
	for _, p := range c.beats.peers {
		if !c.now.After(c.spaceDue(p)) {
			continue
		}
		if to, ok := c.dest(p.id); ok {
			to.GID = p.gid
			c.leases.addReceiver(to)
		}
	}
}

// spaceDue returns when to send a peer how full the store of this OSD is.
func (c *Core) spaceDue(p *peer) time.Duration {
	if p.spaceSent == c.space.Own(p.spaceSent.At) {
		return p.spaceNext + repeatSpace
	}
	return p.spaceNext
}

// sendLeases sends each OSD one message with all its leases, and with the state of the store here.
func (c *Core) sendLeases() {
	s := c.space.Own(uint64(c.now.Mono / time.Microsecond))
	for _, to := range c.leases.to {
		c.emit(core.Send{To: to.dest, Class: wire.Control, Type: wire.TypePGLeases, Epoch: c.epoch(), Reserved: true,
			Body: &wire.PGLeases{To: to.dest.GID, Leases: to.list, Used: s.Used, Size: s.Size, Coming: s.Coming, At: s.At}})
		if id, ok := osdOf(to.dest.Entity); ok {
			if p := c.beats.peer(id); p != nil && p.gid == to.dest.GID {
				p.spaceNext, p.spaceSent = c.nextDue(spaceEvery), s
			}
		}
	}
	c.leases.to = nil
}
