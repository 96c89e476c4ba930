package osd

import (
	"math"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// beacons is the state of the beacons that this OSD sends to the leader, with statistics of its PGs. The leader keeps these in memory only. So a new
// leader has to get the statistics of each PG once. The flag Complete of a beacon says when it has all of them.
type beacons struct {
	next   time.Duration // when to send the next beacon
	last   time.Duration // when the last beacon was sent
	busy   bool          // the last beacon has no answer yet
	term   uint64        // term of the leader that answered last; 0: none yet
	config uint64        // version of the settings in force
	sent   map[osdmap.PGID]sentStat
	turn   int // index in pgSet.order at which the next beacon begins
}

// sentStat is the statistics of a PG that a leader last confirmed.
type sentStat struct {
	stat wire.PGStat
	term uint64 // term of that leader
}

const (
	maxChangedPGs = 1000 // limit for the PGs in a beacon that the leader does not know, or that changed
	maxOtherPGs   = 50   // limit for the other PGs in a beacon, which are sent in turn
	maxSlowest    = 3    // limit for the operations in a beacon that are named because they take long
	beaconTimeout = 3 * time.Second
)

// hurry sends the next beacon earlier, after a change that users want to see soon.
func (b *beacons) hurry(now time.Duration) {
	b.next = min(b.next, max(now, b.last+250*time.Millisecond))
}

// beacon sends a beacon if it is due.
func (c *Core) beacon() {
	b := &c.beacons
	if c.phase != up || b.busy || !c.now.After(b.next) {
		return
	}
	b.busy, b.last, b.next = true, c.now.Mono, c.nextDue(c.set.BeaconInterval)
	stats, complete := c.nextStats()
	gid := c.gid
	msg := &wire.Beacon{
		OSD: c.cfg.ID, GID: gid, Size: c.stats.Size, Used: c.stats.Used, PGs: stats, Copies: uint32(len(c.pgs.order)),
		Config: b.config, Unheard: c.beats.unwellPeers(), Hears: c.beats.nextHeard(), SlowOps: c.ops.countSlow(), Complete: complete && b.term != 0, Term: b.term,
		Drifts: c.beats.drifts(), Damaged: c.stats.Damaged, Mons: c.mons.version,
		Commit: uint32(min(c.commits.typical()/time.Microsecond, math.MaxUint32)), Auth: c.gate.keys.version, Software: c.cfg.Software,
	}
	if msg.SlowOps > 0 {
		msg.Slowest = c.ops.slowest(maxSlowest)
	}
	c.gate.usage.fill(msg, c.now.Mono)
	c.mons.askFully(wire.TypeBeacon, msg, beaconTimeout, func(a core.Answered) {
		b.busy = false
		r, ok := a.Body.(*wire.BeaconReply)
		c.gate.usage.settle(ok)
		if !ok {
			b.next = min(b.next, c.now.Mono+200*time.Millisecond)
			return
		}
		if c.gid == gid {
			c.beaconAnswered(r, stats)
		}
	})
}

func (c *Core) beaconAnswered(r *wire.BeaconReply, stats []wire.PGStat) {
	b := &c.beacons
	c.mons.update(&r.Monmap)
	c.gate.learnKeys(&r.Auth)
	c.fetch.noteLeader(r.Epoch)
	if r.Term != b.term {
		b.term = r.Term
		b.next = c.now.Mono // a new leader needs the statistics of all PGs soon
	}
	for _, s := range stats {
		b.sent[osdmap.PGID(s.PG)] = sentStat{s, r.Term}
	}
	c.beats.setGraces(r.Grace)
	if r.Config != b.config {
		b.config = r.Config
		c.configure(r.Settings)
	}
	c.keepSettings(r)
	c.maps.noteNeeded(r.Oldest)
	c.fetch.noteEpoch(r.Epoch, nil)
	c.maps.trim(c.pgs.slowest(c.epoch()))
}

// nextStats returns the statistics for the next beacon: of PGs that the leader does not know, of those that changed, and of a few others in turn.
// complete means that the leader knows all PGs after this beacon.
func (c *Core) nextStats() (stats []wire.PGStat, complete bool) {
	b := &c.beacons
	complete = true
	var others []*wire.PGStat
	for i := range c.pgs.order {
		s := c.pgs.order[(b.turn+i)%len(c.pgs.order)]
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
		case len(stats) < maxChangedPGs:
			stats = append(stats, *stat)
		default:
			complete = complete && known
		}
	}
	if len(c.pgs.order) > 0 {
		b.turn = (b.turn + maxOtherPGs) % len(c.pgs.order)
	}
	stats = slices.Grow(stats, len(others))
	for _, stat := range others {
		stats = append(stats, *stat)
	}
	return stats, complete
}

// configure applies settings from the monitors.
func (c *Core) configure(list []wire.Setting) {
	set, errs := c.cfg.Settings.with(list)
	for _, err := range errs {
		c.log(core.Warn, "bad setting", "err", err)
	}
	c.set, c.fromMons = set, list
	c.toAll(c.pgSettings())
	c.reservations.grantAll()
}
