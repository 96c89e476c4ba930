package osd

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// leases batches the lease requests and acknowledgements that PGs emit during a step, sending a single message to each
// recipient (protocol 6.1). These messages also report how full the local store is, and the clients' turn.
type leases struct {
	*env
	pgs   *pgSet
	beats *heartbeats // provides the list of peers
	to    []leasesTo

	// These fields matter only in a large cluster; see shareWithPrimaries.
	told          map[osdmap.OSDID]toldSpace // never iterated
	nextPrimaries time.Duration
}

// leasesTo holds the leases for one OSD.
type leasesTo struct {
	dest core.Dest
	list []wire.PGLease
}

func (l *leases) add(e pg.SendLease) {
	l.addReceiver(e.To)
	i := l.find(e.To)
	l.to[i].list = append(l.to[i].list, e.Lease)
}

// addReceiver adds an empty lease list for an OSD if there is none yet.
func (l *leases) addReceiver(to core.Dest) {
	if l.find(to) < 0 {
		l.to = append(l.to, leasesTo{dest: to})
	}
}

// find returns the index of an OSD's lease list, or -1 if there is none.
func (l *leases) find(to core.Dest) int {
	return slices.IndexFunc(l.to, func(other leasesTo) bool { return other.dest.Peer == to.Peer })
}

const (
	spaceEvery  = time.Second     // how often to report changes in store usage when there are no leases to send
	repeatSpace = 4 * time.Second // extra delay before resending unchanged store usage, in case a message was lost
)

// shareSpace ensures that every peer learns how full the local store is, even when there are no leases to send. For
// example, a backfill target sends no leases, but its primary needs to know when it has space again.
func (l *leases) shareSpace() {
	for _, p := range l.beats.peers {
		if !l.now.After(l.spaceDue(p)) {
			continue
		}
		if to, ok := l.dest(p.id); ok {
			to.GID = p.gid
			l.addReceiver(to)
		}
	}
	l.shareWithPrimaries()
}

// due returns when shareSpace next needs to send an update.
func (l *leases) due() time.Duration {
	due := l.primariesDue()
	for _, p := range l.beats.peers {
		due = min(due, l.spaceDue(p))
	}
	return due
}

// spaceDue returns when to next tell a peer how full the local store is.
func (l *leases) spaceDue(p *peer) time.Duration {
	if l.scale.IsLarge && l.now.After(p.usedUntil) {
		return never // the two have no work in common, so only shareWithPrimaries applies
	}
	if p.turnSent != l.turn() {
		return 0
	}
	if p.spaceSent == l.space.Own(p.spaceSent.At) {
		return p.spaceNext + repeatSpace
	}
	return p.spaceNext
}

// turn returns the length of the clients' turn that peers must observe (protocol 10.4).
func (l *leases) turn() wire.Millis {
	if l.set.PG.IdleDepth == 0 {
		return 0
	}
	return millis(l.sched.Turn())
}

// send sends each OSD one message with all of its leases and the local store's usage.
func (l *leases) send() {
	s := l.space.Own(uint64(l.now.Mono / time.Microsecond))
	for _, to := range l.to {
		l.emit(core.Send{To: to.dest, Class: wire.Control, Type: wire.TypePGLeases, Epoch: l.epoch(), Reserved: true,
			Body: &wire.PGLeases{
				To: to.dest.GID, Leases: to.list, Used: s.Used, Size: s.Size, Coming: s.Coming, Spare: s.Spare, At: s.At,
				Turn: l.turn(),
			}})
		if id, ok := osdOf(to.dest.Entity); ok {
			l.noteTold(id)
			if p := l.beats.peer(id); p != nil && p.gid == to.dest.GID {
				p.spaceNext, p.spaceSent, p.turnSent = l.nextDue(spaceEvery), s, l.turn()
			}
		}
	}
	l.to = nil
}
