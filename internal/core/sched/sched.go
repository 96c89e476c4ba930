package sched

import (
	"time"

	"zeph/pkg/osdmap"
)

// Round is the length of a round. It is long enough for a hard disk to finish its background work early in the clients'
// turn.
const Round = time.Second

// Large is the size from which an object counts as large.
const Large = 256 << 10

// Profile is a choice between clients and background work.
type Profile struct {
	Name     string
	Shortest time.Duration // the clients' turn under a light load
	Longest  time.Duration // the clients' turn under a saturating load
	Delay    time.Duration // how much queueing a PG's transfers may cause on fast hardware while there are clients
}

// Tolerates returns how long a transfer may take beside clients, if it takes the given time when nothing is queued. A
// slow disk gets more slack, because it is only efficient if several transfers share each sync.
func (p Profile) Tolerates(fastest time.Duration) time.Duration {
	const slow, most = 10 * time.Millisecond, 8
	return fastest + p.Delay*min(1+fastest/slow, most)
}

// Profiles are the values of osd_recovery_profile. The first one is the default.
var Profiles = []Profile{
	{"balanced", 100 * time.Millisecond, 650 * time.Millisecond, 15 * time.Millisecond},
	{"clients", 500 * time.Millisecond, 900 * time.Millisecond, 2 * time.Millisecond},
	{"recovery", 100 * time.Millisecond, 300 * time.Millisecond, 100 * time.Millisecond},
}

const (
	turnStep   = 50 * time.Millisecond // turns are rounded to this, so that peers need fewer updates
	turnGrowth = Round / 4             // per round, so that a longer sample can correct a misleading short one
	idleAfter  = 3 * Round             // without a request for this long, an OSD has no clients
	peerExpiry = 12 * time.Second      // peers repeat their turn every 5 s
)

// Scheduler is the state that all PGs of an OSD share. Times are monotonic. The zero value has no clients and no peers;
// set Profile before reporting a request.
type Scheduler struct {
	Profile Profile
	Budget  Budget
	// PerObject is how long the last backfill batch of any PG took, divided by its objects.
	PerObject time.Duration

	origin  time.Duration // the start of some round
	start   time.Duration // the start of the round that is being measured
	counted time.Duration // the time up to which it has been measured

	turn time.Duration // 0: no clients
	// Client requests in progress that arrived in this round, and in the one before. Older ones are stuck on something
	// else, such as an inactive PG, and must not slow down the recovery that they may be waiting for.
	young, old  arrivals
	lastRequest time.Duration
	background  bool // there has been background work in this round
	phases      [3]sample
	demand      demand

	largeUntil  time.Duration // until then, background work counts as copying large objects
	pausedUntil time.Duration // see Hurry

	peers map[osdmap.OSDID]peerTurn // only peers that have clients; never iterated

	targets   map[osdmap.OSDID]target // the OSDs that this one has backfilled; never iterated
	hold      hold
	staggered time.Duration // the last result of Stagger
}

// Indexes of Scheduler.phases.
const (
	settling = iota
	alone
	shared
)

// arrivals counts the requests in progress that arrived in a period.
type arrivals struct {
	from    time.Duration
	waiting int
}

type peerTurn struct{ turn, expires time.Duration }

// Align makes rounds start at the whole seconds of a clock, which showed the given time at some moment between from and
// to. It changes nothing if the rounds already agree with that.
func (s *Scheduler) Align(clock osdmap.UnixMilli, from, to time.Duration) {
	const tolerance = 5 * time.Millisecond
	phase := time.Duration(clock%osdmap.UnixMilli(Round/time.Millisecond)) * time.Millisecond
	mid := from + (to-from)/2
	off := (s.Phase(mid)-phase+Round*3/2)%Round - Round/2
	if max(off, -off) > (to-from)/2+tolerance {
		s.origin = mid - phase
	}
}

// Phase returns how long ago the current round started.
func (s *Scheduler) Phase(now time.Duration) time.Duration {
	return ((now-s.origin)%Round + Round) % Round
}

// Turn returns the length of the turn of this OSD's clients, or 0 if it has none. During a pause, it is a whole Round.
func (s *Scheduler) Turn() time.Duration {
	if s.counted < s.pausedUntil {
		return Round
	}
	return s.turn
}

// HasClients reports whether this OSD, or any peer as far as it has said, is serving clients.
func (s *Scheduler) HasClients() bool { return s.turn > 0 || len(s.peers) > 0 }

// TurnOf is like Turn, for another OSD. It returns 0 unless that OSD has reported it recently.
func (s *Scheduler) TurnOf(id osdmap.OSDID, now time.Duration) time.Duration {
	if p := s.peers[id]; now < p.expires {
		return p.turn
	}
	return 0
}

// SetPeer records the turn that another OSD has reported. A pause expires soon, in case its end is lost.
func (s *Scheduler) SetPeer(id osdmap.OSDID, turn, now time.Duration) {
	if turn == 0 {
		delete(s.peers, id)
		return
	}
	if s.peers == nil {
		s.peers = map[osdmap.OSDID]peerTurn{}
	}
	if turn >= Round { // a pause
		s.peers[id] = peerTurn{Round, now + Round}
		return
	}
	s.peers[id] = peerTurn{min(turn, Round*9/10), now + peerExpiry}
}

// Begin records the arrival of a request with a payload of n bytes, which a client or its primary has sent.
func (s *Scheduler) Begin(now time.Duration, n int) {
	s.current(now).clientBytes += int64(n)
	s.young.waiting++
	s.turn = max(s.turn, s.Profile.Shortest)
}

// End records the reply to such a request, which arrived at the given time.
func (s *Scheduler) End(since, now time.Duration) {
	s.current(now).requests++
	if since >= s.young.from {
		s.young.waiting--
	} else if since >= s.old.from {
		s.old.waiting--
	}
	s.lastRequest = now
}

// Sent records that a reply to such a request carries n bytes.
func (s *Scheduler) Sent(now time.Duration, n int) { s.current(now).clientBytes += int64(n) }

// Excuse records that a request has waited since the given time for its object to be recovered. Holding recovery back
// would not have helped it, so that time does not count as demand.
func (s *Scheduler) Excuse(since, now time.Duration) {
	s.Advance(now)
	p := &s.phases[alone]
	p.waited -= min(p.waited, max(0, min(now, s.start+s.turn)-max(since, s.start+s.turn/2)))
}

// Hurry records that a client has waited since the given time for a small object to be recovered. If that was behind
// large ones, background work pauses until they have drained, and for as long as the client keeps asking for more such
// objects. That cannot starve it, because a pause is extended only within a round of the last large object.
func (s *Scheduler) Hurry(since, now time.Duration) {
	const tolerated, linger = 25 * time.Millisecond, 200 * time.Millisecond
	s.Advance(now)
	if now < s.largeUntil && (now-since > tolerated || since < s.pausedUntil) {
		s.pausedUntil = max(s.pausedUntil, now+min(now-since, Round/2)+linger)
	}
}

// Background records background work that has sent or received n bytes.
func (s *Scheduler) Background(now time.Duration, n int) {
	s.current(now).otherBytes += int64(n)
	s.background = true
	if n >= Large {
		s.largeUntil = now + Round
	}
}

// current returns the sample of the current phase.
func (s *Scheduler) current(now time.Duration) *sample {
	s.Advance(now)
	phase, _ := s.phaseAt(now)
	return &s.phases[phase]
}

// phaseAt returns the phase of the measured round at a given time, and when it ends.
func (s *Scheduler) phaseAt(t time.Duration) (phase int, end time.Duration) {
	switch {
	case t < s.start+s.turn/2:
		return settling, s.start + s.turn/2
	case t < s.start+s.turn:
		return alone, s.start + s.turn
	}
	return shared, s.start + Round
}

// Advance accounts for the time up to now, and chooses the clients' next turn if a round has ended.
func (s *Scheduler) Advance(now time.Duration) {
	for s.counted < now {
		phase, end := s.phaseAt(s.counted)
		p, passed := &s.phases[phase], min(end, now)-s.counted
		p.time += passed
		p.waited += passed * time.Duration(min(s.young.waiting+s.old.waiting, longestQueue))
		if s.counted += passed; s.counted == s.start+Round {
			s.endRound(now)
		}
	}
}

// endRound chooses the next turn, and starts the round that contains now.
func (s *Scheduler) endRound(now time.Duration) {
	s.old, s.young = s.young, arrivals{from: now}
	if s.old.waiting == 0 && (s.turn == 0 || now >= s.lastRequest+idleAfter) {
		s.turn, s.demand = 0, demand{}
	} else {
		s.demand.add(s.phases, s.background)
		extra := (s.Profile.Longest - s.Profile.Shortest) * time.Duration(s.demand.pressure()) / whole
		s.turn = min(s.Profile.Shortest+extra, s.turn+turnGrowth).Round(turnStep)
	}
	s.start = now - s.Phase(now)
	s.counted, s.phases, s.background = s.start, [3]sample{}, false
}
