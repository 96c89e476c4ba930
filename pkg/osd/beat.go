package osd

import (
	"cmp"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
	"zeph/pkg/wire"
)

// peer is a run of another OSD that this one pings (protocol 15). All times are on the clock of this OSD.
type peer struct {
	id  osdmap.OSDID
	gid wire.GID

	next      time.Duration // when to send the next ping
	out       int           // number of pings without an answer yet
	heard     time.Duration // when it last answered; before that: when this OSD began to ping it
	answered  bool          // it has answered at least once
	full      time.Duration // when it last answered a padded ping; 0: never
	progress  time.Duration // when its loop and its disk last made progress
	stuck     time.Duration // how long before its last answer that was
	rtt       time.Duration // average duration of a round trip; recent ones count more
	last      time.Duration // duration of the last round trip
	drift     drift
	spaceSent pg.StoreSpace // the last state of this OSD's store that was sent to it
	spaceNext time.Duration // when to send it a newer one

	refused wire.Classes // classes whose port refused a connection since the last answer
	probed  bool         // a second port was tried after the first refusal

	reported time.Duration // when it was last reported as unwell; 0: no report is valid
	fault    fault         // the reported fault

	paths [wire.NumClasses]path // by class, except heartbeat

	// Used before this OSD boots again, see askReach:
	reaches  bool          // the peer has reached this OSD's ports
	asked    bool          // the request to try them has no answer yet
	askAgain time.Duration // earliest time of the next such request
}

// fault describes why a peer is unwell. The zero value means that it is well.
type fault struct {
	reason wire.Reason
	class  wire.Class    // the blocked class, if the reason is wire.Blocked
	since  time.Duration // when the fault began
}

const (
	maxPings  = 8 // pings to one peer without an answer
	fullEvery = 4 // heartbeat intervals between two pings that are padded to a full packet; as long as none of them is answered, all are padded
)

// beats pings the peers that are due, and checks all of them for faults.
func (c *Core) beats() {
	c.cutOff = c.isCutOff()
	for _, p := range c.peers {
		if c.now.After(p.next) {
			c.ping(p)
		}
		c.tryPaths(p)
		c.askReach(p)
		c.judge(p)
	}
}

// awoken corrects the peers' times after this OSD itself was suspended, and could not receive their answers.
func (c *Core) awoken(slept time.Duration) {
	for _, p := range c.peers {
		p.heard = min(p.heard+slept, c.now.Mono)
		p.progress = min(p.progress+slept, c.now.Mono)
		for i := range p.paths {
			if w := &p.paths[i]; w.since != 0 {
				w.since = min(w.since+slept, c.now.Mono)
			}
		}
	}
}

func (c *Core) ping(p *peer) {
	every := c.set.HeartbeatInterval
	p.next = c.nextDue(every)
	to, ok := c.dest(p.id)
	if !ok || p.out >= maxPings {
		return
	}
	to.GID = p.gid
	p.out++
	sent := c.now.Mono
	full := p.full == 0 || sent-p.full > fullEvery*every-every/2
	ping := &wire.Ping{Sent: uint64(sent / time.Microsecond)}
	c.call(core.Send{To: to, Class: wire.Heartbeat, Type: wire.TypePing, Body: ping, Reserved: true, Full: full}, 2*c.set.HeartbeatGrace,
		func(a core.Answered) {
			p.out--
			pong, ok := a.Body.(*wire.Pong)
			if !ok || c.peer(p.id) != p {
				return // no answer, or a late one from a run that is not in the osdmap any more
			}
			if full {
				p.full = max(c.now.Mono, 1)
			}
			c.pong(p, sent, pong)
			c.fetch.noteEpoch(a.Epoch, &to)
		})
}

// pong handles the answer to a ping. A daemon answers pings even if its loop or its disk hangs. So the answer also has the time since each of them
// last made progress.
func (c *Core) pong(p *peer, sent time.Duration, pong *wire.Pong) {
	rtt := c.now.Mono - sent
	if p.last = rtt; p.answered {
		rtt = p.rtt + (rtt-p.rtt)/8
	}
	if c.now.Mono-p.heard > c.set.HeartbeatGrace {
		p.restartPaths(c.now.Mono)
	}
	p.rtt, p.heard, p.answered = rtt, c.now.Mono, true
	p.refused, p.probed = 0, false
	busy := time.Duration(max(pong.Turn, pong.Commit)) * time.Microsecond
	p.progress = max(p.progress, c.now.Mono-busy)
	p.stuck = c.now.Mono - p.progress
	p.drift.sample(sent, p.last, pong.Clock)
	c.judge(p)
	c.askReach(p)
	c.boot()
}

// unreachable handles a failed connection. If the peer's machine refuses connections to two ports, its daemon has ended, and is reported without
// waiting for the grace.
func (c *Core) unreachable(ev core.Unreachable) {
	id, ok := osdOf(ev.To.Entity)
	p := c.peer(id)
	if !ok || !ev.Refused || p == nil || ev.To.GID != p.gid {
		return
	}
	p.refused = p.refused.With(ev.Class)
	if ports(p.refused) == 1 && !p.probed {
		c.probe(p, ev.Class)
	}
	c.judge(p)
}

// probe tries a second port of a peer whose first one refuses connections.
func (c *Core) probe(p *peer, refused wire.Class) {
	to, ok := c.dest(p.id)
	if !ok {
		return
	}
	p.probed = true
	to.GID = p.gid
	class := wire.Control
	if refused == wire.Control {
		class = wire.Data
	}
	ask := &wire.GetMaps{After: c.epoch()}
	c.call(core.Send{To: to, Class: class, Type: wire.TypeGetMaps, Body: ask, Reserved: true}, fetchTimeout, func(core.Answered) {})
}

// ports returns the number of classes in a set. Each class has its own port.
func ports(s wire.Classes) int {
	n := 0
	for class := range wire.NumClasses {
		if s.Has(class) {
			n++
		}
	}
	return n
}

// peer returns the peer with an id, or nil if this OSD does not ping it.
func (c *Core) peer(id osdmap.OSDID) *peer {
	if i, ok := c.findPeer(id); ok {
		return c.peers[i]
	}
	return nil
}

func (c *Core) findPeer(id osdmap.OSDID) (int, bool) {
	return slices.BinarySearchFunc(c.peers, id, func(p *peer, id osdmap.OSDID) int { return cmp.Compare(p.id, id) })
}

// grace returns how long a peer may be silent. It grows with the peer's usual delay, and the leader sets a longer one for OSDs that flap (protocol
// 15.7).
func (c *Core) grace(p *peer) time.Duration {
	g := c.set.HeartbeatGrace
	if i, ok := slices.BinarySearchFunc(c.graces, p.id, func(g wire.PeerGrace, id osdmap.OSDID) int { return cmp.Compare(g.OSD, id) }); ok {
		g = max(g, c.graces[i].Grace.Duration())
	}
	return g + min(4*p.rtt, c.set.HeartbeatGrace/2)
}

// faultOf returns why a peer is unwell, or the zero value.
func (c *Core) faultOf(p *peer) fault {
	grace := c.grace(p)
	switch {
	case ports(p.refused) >= 2:
		return fault{reason: wire.Refused, since: p.heard}
	case c.now.Mono-p.heard > grace:
		return fault{reason: wire.Silent, since: p.heard}
	case p.stuck > grace, c.now.Mono-p.progress > grace+c.set.HeartbeatInterval:
		return fault{reason: wire.NoProgress, since: p.progress}
	}
	if class, since := c.blocked(p, grace); since != 0 {
		return fault{reason: wire.Blocked, class: class, since: since}
	}
	return fault{}
}
