package osd

import (
	"math"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// beacons periodically sends this OSD's state and its PGs' statistics to the leader monitor. The leader keeps the
// statistics only in memory, so after a leader change the OSD must resend them for every PG, which may take several
// beacons. A beacon's Complete flag tells the leader that no more are outstanding.
type beacons struct {
	*env
	mons     *monitors
	onAnswer func(*wire.BeaconReply) // called for each reply to a beacon of the current incarnation

	// These fields point to the OSD components whose state a beacon reports.
	pgs      *pgSet
	gaps     *gaps
	settings *clusterSettings
	gate     *gate
	ops      *ops
	beats    *heartbeats
	commits  *commits

	next time.Duration // when to send the next beacon
	last time.Duration // when the last beacon was sent
	busy bool          // a beacon is in flight
	term uint64        // Raft term of the last leader that replied; 0 if none has
	sent map[osdmap.PGID]sentStat
	turn int // index in pgSet.order at which the next beacon resumes its round-robin reporting

	copied wire.Copied // what no leader has acknowledged yet; the PGs add to it
}

// sentStat holds a PG's statistics as last acknowledged by a leader.
type sentStat struct {
	stat wire.PGStat
	term uint64 // Raft term of the leader that acknowledged stat
}

const (
	maxChangedPGs = 1000      // maximum number of new or changed PGs per beacon
	maxOtherPGs   = 50        // maximum number of unchanged PGs per beacon, which are sent round-robin
	maxNameBytes  = 128 << 10 // total length of the names of unreadable objects at which a beacon takes no more PGs
	maxSlowest    = 3         // maximum number of slow operations named in a beacon
	maxFailedPGs  = 10        // maximum number of failed replicas named in a beacon
	maxOrphaned   = 100       // maximum number of pools whose orphans a beacon counts
	beaconTimeout = 3 * time.Second
)

// rise sends the first beacon after the OSD was marked up.
func (b *beacons) rise() {
	b.next = b.now.Mono
	b.send()
}

// fall resets the beacon state when the OSD is marked down.
func (b *beacons) fall() {
	b.next, b.last, b.busy, b.term, b.turn = 0, 0, false, 0, 0
	clear(b.sent)
}

// forget discards the last-sent statistics of a removed PG.
func (b *beacons) forget(id osdmap.PGID) { delete(b.sent, id) }

// hurry moves the next beacon forward, so that users promptly see an important change in the cluster status.
func (b *beacons) hurry() { b.next = min(b.next, max(b.now.Mono, b.last+250*time.Millisecond)) }

// due returns the time at which the next beacon should be sent.
func (b *beacons) due() time.Duration {
	if b.busy {
		return never
	}
	return b.next
}

// send sends a beacon if it is due.
func (b *beacons) send() {
	if b.phase != up || b.busy || !b.now.After(b.next) {
		return
	}
	b.busy, b.last, b.next = true, b.now.Mono, b.nextDue(b.set.BeaconInterval)
	stats, complete := b.nextStats()
	gid := b.gid
	msg := &wire.Beacon{
		OSD: b.cfg.ID, GID: gid, Size: b.stats.Size, Used: b.stats.Used, PGs: stats, Copies: uint32(len(b.pgs.order)),
		Config: b.settings.version, Unheard: b.beats.unwellPeers(), Hears: b.beats.nextHeard(), SlowOps: b.ops.countSlow(), Complete: complete && b.term != 0, Term: b.term,
		Drifts: b.beats.drifts(), Damaged: b.stats.Damaged, Mons: b.mons.version,
		Commit: uint32(min(b.commits.reported()/time.Microsecond, math.MaxUint32)), Auth: b.gate.keys.version, Software: b.cfg.Software,
		OldClients: b.gate.old.Report(b.now.Mono), Rejected: b.space.Rejected(b.now.Mono), LostAddr: b.lostAddr,
		Epoch: b.epoch(), Made: b.cur.Map().Modified(), Digest: b.cfg.Atlas.Digest(b.cur.Map()),
		KeptPGs: uint32(len(b.gaps.kept())), Clock: b.now.Wall, MaxCopies: b.cfg.MaxPGs, Protocol: b.cfg.Protocol,
	}
	if b.cfg.VolumeID != 0 {
		msg.Volume = wire.Volume{ID: b.cfg.VolumeID, Free: b.stats.DiskFree, Reserved: b.stats.Reserved}
	}
	if b.copied.Restored.Objects+b.copied.Moved.Objects > 0 {
		msg.Copied = b.copied
	}
	msg.Reporting = b.ops.top.state()
	msg.Orphans = b.cfg.Orphans[:min(len(b.cfg.Orphans), maxOrphaned)]
	b.addFailedPGs(msg)
	if msg.SlowOps > 0 {
		msg.Slowest = b.ops.slowest(maxSlowest)
	}
	b.gate.usage.fill(msg, b.now.Mono)
	b.mons.askFully(wire.TypeBeacon, msg, beaconTimeout, func(a core.Answered) {
		b.busy = false
		r, ok := a.Body.(*wire.BeaconReply)
		b.gate.usage.settle(ok)
		if !ok {
			b.next = min(b.next, b.now.Mono+200*time.Millisecond)
			return
		}
		b.copied = b.copied.Minus(msg.Copied)
		if b.gid == gid {
			b.confirmed(stats, r.Term)
			b.onAnswer(r)
		}
	})
}

// addFailedPGs reports the replicas that are down because a transaction was rejected (protocol 5.15).
func (b *beacons) addFailedPGs(msg *wire.Beacon) {
	for _, s := range b.pgs.order {
		if err := s.pg.Failure(); err != nil {
			if msg.FailedPGs++; msg.FailedPGs <= maxFailedPGs {
				msg.FailedSome = append(msg.FailedSome, wire.FailedPG{PG: wire.PG(s.id), Why: err.Error()})
			}
		}
	}
}

// confirmed records that the leader of the given Raft term has acknowledged the PG statistics in stats.
func (b *beacons) confirmed(stats []wire.PGStat, term uint64) {
	if term != b.term {
		b.term = term
		b.next = b.now.Mono // a new leader needs the statistics of all PGs soon
	}
	for _, s := range stats {
		b.sent[osdmap.PGID(s.PG)] = sentStat{s, term}
	}
}

// nextStats returns the statistics for the next beacon. They cover the PGs that the current leader has not received
// yet, the PGs that have changed, and a few unchanged PGs in rotation. complete reports whether the leader will have
// statistics for all PGs after this beacon.
func (b *beacons) nextStats() (stats []wire.PGStat, complete bool) {
	complete = true
	var others []*wire.PGStat
	nameBytes := 0
	for i := range b.pgs.order {
		s := b.pgs.order[(b.turn+i)%len(b.pgs.order)]
		if !s.primary() {
			delete(b.sent, s.id)
			continue
		}
		stat := s.stat()
		last, ok := b.sent[s.id]
		switch known := ok && last.term == b.term; {
		case known && last.stat.Equal(stat):
			if len(others) < maxOtherPGs {
				others = append(others, stat)
			}
		case len(stats) < maxChangedPGs && nameBytes < maxNameBytes:
			stats = append(stats, *stat)
			nameBytes += len(stat.Unreadable.Namespace) + len(stat.Unreadable.Object)
		default:
			complete = complete && known
		}
	}
	if len(b.pgs.order) > 0 {
		b.turn = (b.turn + maxOtherPGs) % len(b.pgs.order)
	}
	stats = slices.Grow(stats, len(others))
	for _, stat := range others {
		stats = append(stats, *stat)
	}
	return stats, complete
}
