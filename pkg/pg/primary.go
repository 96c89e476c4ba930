package pg

import (
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// phase is the progress of a primary in its interval.
type phase uint8

const (
	getInfo    phase = iota
	down             // no member of an interval that may have written can answer
	incomplete       // no copy is complete and new enough
	waitActing       // other OSDs should be acting
	getLog
	waitUpThru
	activating
	active // also if the PG is peered, because acting is smaller than min_size
)

var phaseNames = [...]string{"getinfo", "down", "incomplete", "wait acting", "getlog", "wait up_thru", "activating", "active"}

// String returns the name that "pg query" shows.
func (p phase) String() string { return phaseNames[p] }

// primary is the state of a primary in one interval.
type primary struct {
	group    *group
	phase    phase
	disjoint []osdmap.OSDID // OSDs whose logs do not overlap with the authoritative one

	blocked       []osdmap.OSDID // OSDs that the PG waits for
	why           string         // text with the reason for waiting
	assumedLeases []osdmap.Epoch // first epochs of the intervals whose leases were assumed, because no member can answer

	auth          authority      // the authoritative copy
	wantActing    []osdmap.OSDID // OSDs that should be acting; nil: those that are
	wantSent      time.Duration  // when a pg_temp was last requested
	upThruSent    time.Duration  // when up_thru was last requested
	selfActivated bool           // this copy has stored its activation
	counted       bool           // the objects were counted in the store while none was missing

	lease          lease
	waitsForLeases bool // a timer is set for the end of older leases

	queue    queue
	recovery recovery
	history  historyState
	scrub    scrubber
}

// newPrimary returns a primary at the beginning of a round of peering, with its parts connected.
func newPrimary(pg *PG, round uint64) *primary {
	h, own := &pg.host, &pg.own
	g := &group{host: h, own: own, round: round}
	p := &primary{group: g}
	p.lease = lease{host: h, group: g, clients: &p.queue}
	p.lease.noteUse()
	p.scrub = scrubber{host: h, own: own, group: g, peering: pg, clients: &p.queue, recovery: &p.recovery, reservations: newReservations(g, forScrub)}
	p.recovery.init(g, &p.queue, &p.queue.writer, &p.scrub)
	p.queue.init(g, pg, &p.lease, &p.recovery, &p.scrub, pg)
	return p
}

// stop answers everything that waits with an error, because the interval or round ends.
func (p *primary) stop(reason *wire.Error) {
	p.queue.dropClients(reason)
	p.recovery.failCommands(reason)
	p.queue.writer.clearAllUnacked()
}

// handle passes a message of this round to the part that it is for.
func (p *primary) handle(pg *PG, from osdmap.OSDID, r core.Received) {
	switch body := r.Body.(type) {
	case *wire.PGReserve:
		if body.Scrub {
			p.scrub.handleReserve(from, body)
		} else {
			p.recovery.handleReserve(from, body)
		}
	case *wire.PGPush:
		p.recovery.handlePulledPart(from, body, r.Bulk)
	case *wire.PGPushed:
		p.recovery.handlePushed(from, body)
	case *wire.PGScanned:
		p.recovery.backfill.handleScanned(from, body)
	case *wire.PGCursorAck:
		if p.recovery.backfill.handleCursorAck(from, body) {
			pg.advance() // a complete target may become acting
		}
	case *wire.PGScrubbed:
		p.scrub.handleScrubbed(from, body)
	case *wire.PGRepaired:
		p.scrub.handleRepaired(from, body)
	}
}

// authority is the copy whose log counts.
type authority struct {
	osd       osdmap.OSDID
	info      wire.PGInfo
	log       pglog
	requested time.Duration // when the log was last requested
	haveLog   bool          // log is complete
}

// refreshPeers drops peers whose runs are not up in the map any more. Only answers of the present run count (5.3, H13).
func (pg *PG) refreshPeers() {
	p := pg.pri
	before := slices.Clone(p.group.peers)
	p.group.peers = slices.DeleteFunc(p.group.peers, func(q *peer) bool {
		o, ok := pg.m.OSD(q.id)
		return !ok || !o.Up || wire.GID(o.GID) != q.gid
	})
	for _, q := range before {
		if pg.pri.group.peerOf(q.id) != q {
			pg.pri.queue.writer.clearUnacked(q)
		}
	}
	if p.phase == getLog && p.auth.osd != pg.cfg.OSD && pg.pri.group.peerOf(p.auth.osd) == nil {
		pg.setPhase(getInfo)
	}
}

// setPhase changes the phase. A PG that has just become active needs a lease, also without clients.
func (pg *PG) setPhase(ph phase) {
	if pg.pri.phase != ph {
		pg.pri.phase = ph
		pg.pri.lease.noteUse()
	}
}
