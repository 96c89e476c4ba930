package fallback

import "math/bits"

// The model is one object of a replicated PG. This file has its states and steps, and model_check_test.go what must
// hold in each state. README.md describes both.

const (
	maxOSDs      = 4
	maxWrites    = 6 // these two include the steps of checkHealing
	maxIntervals = 6

	faultyOSD = 0 // by symmetry
)

// config bounds the model.
type config struct {
	name              string
	osds              int
	minSize, size     int
	writes, intervals uint8 // intervals includes the clean one in which the model starts
	backfill          bool  // OSDs outside the acting set may get the log and the object
	lostTail          bool  // the faulty disk may go back to any earlier state, unnoticed
	reverts           bool  // the model continues after a fallback
}

// protocolRule identifies a rule outside the decision that the model can disable.
type protocolRule uint8

const (
	ruleKeepCopy    protocolRule = 1 << iota // 5.6: a divergent copy stays until it is replaced
	ruleTombstone                            // 5.17: a removal that leaves the log is remembered
	ruleTwoLogs                              // 5.12: an unconfirmed log is not authoritative on its own
	ruleWriteWaits                           // 7.6: a write waits until every member has the object
	ruleReadWaits                            // 8.7: a read waits until two members have the object
	ruleReverts                              // 5.17: the log marks a revert, so that the decision can look past it
	ruleUnsureLeads                          // 8.5: a replica that may have lost objects keeps its log, unlike a damaged one (5.11)
)

// id numbers the writes in the order of their versions. Write 0 is the empty PG, in which the object is absent.
type id = uint8

// set is a set of OSDs.
type set uint8

func (s set) has(osd int) bool { return s>>osd&1 != 0 }
func (s set) len() int         { return bits.OnesCount8(uint8(s)) }

// entry is a log entry. The entries form a tree, and a replica's log is the path to its head.
type entry struct {
	interval uint8
	parent   id
	content  id // the client's write whose result this is; differs from the entry's own id for a fallback
	removes  bool
}

type replica struct {
	head      id
	copy      id   // the stored version, or 0
	tombstone id   // the newest removal that has left its log
	whole     id   // its head when it last was not missing the object; kept only while it has no copy
	corrupt   bool // the copy is corrupt
	current   bool // it was activated in the last interval (info.les)
}

type state struct {
	log       [maxWrites + 1]entry
	last      id
	acting    [maxIntervals]set
	shown     [maxIntervals]id // 1 + what clients saw in a snapshot from the interval's start; 0: nothing
	now       uint8            // the current interval
	osds      [maxOSDs]replica
	head      id   // the authoritative log
	inherited id   // its head when the interval started
	inFlight  set  // the members that have the last write, if not all do
	stalled   bool // the interval ends before anything else happens
	seen      id   // the newest content that a client has had acknowledged, or has read
	covered   id   // the same, on two disks

	saved       replica // the state to which the faulty disk may go back
	isSaved     bool
	lostTail    bool // it has done so
	unconfirmed bool // and has not been activated since
}

// need returns the version that a replica with the given head should store, or 0.
func (s *state) need(head id) id {
	if s.log[head].removes {
		return 0
	}
	return head
}

func (s *state) isMissing(r *replica) bool { return r.copy != s.need(r.head) || r.corrupt }

// inLog reports whether the log that ends at head has entry e.
func (s *state) inLog(head, e id) bool {
	for head > e {
		head = s.log[head].parent
	}
	return head == e
}

// includes reports whether the result of entry e builds on a client's write w.
func (s *state) includes(e, w id) bool {
	for e = s.log[e].content; e > w; {
		e = s.log[s.log[e].parent].content
	}
	return e == w
}

// lastRemoval returns the newest removal in the log that ends at head, or 0.
func (s *state) lastRemoval(head id) id {
	for !s.log[head].removes {
		head = s.log[head].parent
	}
	return head
}

// isFound reports whether some OSD has the needed version intact.
func (s *state) isFound() bool {
	for _, r := range s.osds {
		if r.copy == s.need(s.head) && !r.corrupt {
			return true
		}
	}
	return s.need(s.head) == 0
}

// mirrored returns the state with OSDs 1 and 2 exchanged, which is equivalent.
func (s state) mirrored() state {
	swap := func(x set) set { return x&^0b110 | x&0b010<<1 | x&0b100>>1 }
	s.osds[1], s.osds[2], s.inFlight = s.osds[2], s.osds[1], swap(s.inFlight)
	for i := range s.acting {
		s.acting[i] = swap(s.acting[i])
	}
	return s
}

func (s *state) hasServedAlone(osd int) bool {
	for _, acting := range s.acting {
		if acting == 1<<osd {
			return true
		}
	}
	return false
}

// starts returns the clean states. The object is absent, present, or removed behind the back of the strays.
func (m *model) starts() (all []state) {
	for acting := set(1); acting < 1<<m.osds; acting++ {
		healthy := acting >> 1
		if acting.len() != m.size || healthy&(healthy+1) != 0 { // the sound OSDs are interchangeable
			continue
		}
		for n := range id(3) {
			s := state{last: n, head: n, inherited: n, seen: n, covered: n}
			s.log[0].removes, s.acting[0] = true, acting
			for e := id(1); e <= n; e++ {
				s.log[e] = entry{parent: e - 1, content: e, removes: e == 2}
			}
			for osd := range m.osds {
				if acting.has(osd) {
					s.osds[osd] = replica{head: n, copy: s.need(n), current: true}
				} else if n == 2 {
					s.osds[osd] = replica{head: 1, copy: 1}
				}
			}
			all = append(all, s)
		}
	}
	return all
}

// expand visits the successors of a state.
func (m *model) expand(s *state) {
	if !m.isLastInterval(s) {
		m.peer(s)
	}
	if m.lostTail && !s.lostTail && !s.hasServedAlone(faultyOSD) && !m.isLastInterval(s) {
		m.loseTail(s)
	}
	if s.stalled {
		return
	}
	if s.last < m.writes {
		m.write(s)
	}
	if s.inFlight == 0 {
		m.recover(s)
	}
}

// isLastInterval reports whether no peering can follow, so that it is pointless to interrupt anything.
func (m *model) isLastInterval(s *state) bool { return s.now+1 == m.intervals }

// mayLead reports whether an OSD's log can become authoritative, given that any other OSD may be down (5.3, 5.5).
func (m *model) mayLead(s *state, osd int) bool {
	if osd != faultyOSD || !s.unconfirmed || !m.follows(ruleTwoLogs) {
		return s.osds[osd].current
	}
	for other, r := range s.osds {
		if other != osd && r.current && s.inLog(s.osds[osd].head, r.head) {
			return s.osds[osd].current
		}
	}
	return false
}

// peer starts a new interval, with any acting set and any log that may be authoritative.
func (m *model) peer(s *state) {
	var tried [maxWrites + 1]bool
	for leader := range m.osds {
		head := s.osds[leader].head
		if tried[head] || !m.mayLead(s, leader) {
			continue
		}
		tried[head] = true
		for acting := set(1); acting < 1<<m.osds; acting++ {
			isBeyondBudget := s.lostTail && acting == 1<<faultyOSD
			if acting.len() >= m.minSize && acting.len() <= m.size && !isBeyondBudget {
				n := *s
				n.now++
				n.acting[n.now] = acting
				m.activate(&n, acting, head)
				if m.isLastInterval(&n) {
					n.saved, n.isSaved = replica{}, false
				}
				m.visit(&n, step{"peer: acting %04b, head %d", uint8(acting), head})
			}
		}
	}
}

func (m *model) activate(s *state, acting set, head id) {
	s.head, s.inherited, s.inFlight, s.stalled, s.saved.current = head, head, 0, false, false
	s.unconfirmed = s.unconfirmed && !acting.has(faultyOSD)
	for osd := range m.osds {
		if s.osds[osd].current = acting.has(osd); acting.has(osd) {
			m.merge(s, &s.osds[osd])
		}
	}
}

// merge gives a replica the authoritative log (5.6).
func (m *model) merge(s *state, r *replica) {
	if !s.isMissing(r) {
		r.whole = r.head
	}
	if removal := s.lastRemoval(r.head); !s.inLog(s.head, removal) && m.follows(ruleTombstone) {
		r.tombstone = max(r.tombstone, removal)
	}
	isDropped := !s.inLog(s.head, r.copy) && !m.follows(ruleKeepCopy)
	if r.head = s.head; s.need(s.head) == 0 || isDropped {
		r.store(0)
	}
	if r.copy != 0 || !s.isMissing(r) {
		r.whole = 0
	}
}

func (r *replica) store(v id) {
	if r.copy, r.corrupt = v, false; v != 0 {
		r.whole = 0
	}
}

// write lets a write or a removal reach some members. A write that follows an unfinished one reaches no others.
func (m *model) write(s *state) {
	acting, reachable := s.acting[s.now], s.inFlight
	if reachable == 0 {
		reachable = acting
		for osd := range m.osds {
			if acting.has(osd) && s.isMissing(&s.osds[osd]) && m.follows(ruleWriteWaits) {
				return
			}
		}
	}
	for reached := reachable; reached != 0; reached = (reached - 1) & reachable {
		for _, removes := range []bool{false, true} {
			removesNothing, isNeverPeered := removes && s.log[s.head].removes, reached != acting && m.isLastInterval(s)
			if removesNothing || isNeverPeered {
				continue
			}
			n := *s
			n.append(entry{content: n.last + 1, removes: removes}, reached)
			for osd := range m.osds {
				if reached.has(osd) {
					n.osds[osd].store(n.need(n.head))
				}
			}
			if reached != acting {
				n.inFlight = reached
			}
			if removes {
				m.visit(&n, step{"removal reaches %04b as %d", uint8(reached), n.last})
			} else {
				m.visit(&n, step{"write reaches %04b as %d", uint8(reached), n.last})
			}
		}
	}
}

// append adds an entry to the logs of some members.
func (s *state) append(e entry, reached set) {
	e.interval, e.parent = s.now, s.head
	s.last++
	s.log[s.last], s.head = e, s.last
	for osd := range s.osds {
		if reached.has(osd) {
			s.osds[osd].head = s.head
		}
	}
}

// recover copies the object to an OSD that is missing it (10.1), or starts to backfill another OSD (10.2).
func (m *model) recover(s *state) {
	for osd := range m.osds {
		n := *s
		switch r := &n.osds[osd]; {
		case r.head != s.head && m.backfill:
			m.merge(&n, r)
			m.visit(&n, step{"osd.%d becomes a backfill target, with head %d", uint8(osd), s.head})
		case r.head == s.head && s.isMissing(r) && s.isFound():
			r.store(s.need(s.head))
			m.visit(&n, step{"osd.%d recovers %d", uint8(osd), r.copy})
		}
	}
}

// loseTail remembers the state of the faulty disk, or goes back to it.
func (m *model) loseTail(s *state) {
	n, r := *s, s.osds[faultyOSD]
	if !s.isSaved {
		n.saved, n.isSaved = r, true
		m.visit(&n, step{"osd.%d will lose what follows head %d", faultyOSD, r.head})
	} else if r != s.saved {
		n.osds[faultyOSD], n.saved = s.saved, replica{}
		n.lostTail, n.unconfirmed, n.stalled = true, true, s.stalled || s.acting[s.now].has(faultyOSD)
		m.visit(&n, step{"osd.%d loses its journal back to head %d", faultyOSD, s.saved.head})
	}
}

// fallBack logs a fallback to the result of entry e. The primary fetches the copy first, and gives it the new version.
func (m *model) fallBack(s *state, e id, primary int, reached set) state {
	n := *s
	removes := s.log[e].removes
	if !removes {
		n.osds[primary].store(e)
	}
	n.append(entry{content: s.log[e].content, removes: removes}, reached)
	for osd := range m.osds {
		if needsNoPush := removes || osd == primary; reached.has(osd) && needsNoPush {
			n.osds[osd].store(n.need(n.head))
		}
	}
	n.stalled = reached != s.acting[s.now]
	return n
}

// detach logs the entry that precedes a fallback if a snapshot contains the unfound version (25.13). The primary has
// fetched the copy, but no OSD gets the new version.
func (m *model) detach(s *state, e id, primary int, reached set) state {
	n := *s
	if !s.log[e].removes {
		n.osds[primary].store(e)
	}
	n.append(entry{content: s.log[s.head].content}, reached)
	n.stalled = reached != s.acting[s.now]
	return n
}

// observe lets the clients see all that they can: a write is acknowledged, also as a resend, once every member has it,
// and can be read once two members do. Seeing more only makes the checks stricter, so this is not a choice.
func (m *model) observe(s *state) {
	if s.inFlight != 0 || s.stalled {
		return
	}
	acting, copies := s.acting[s.now], 0
	for osd := range m.osds {
		if acting.has(osd) && !s.isMissing(&s.osds[osd]) {
			copies++
		}
	}
	isHeldBack := copies < min(2, acting.len()) && m.follows(ruleReadWaits)
	if copies == 0 || isHeldBack {
		return
	}
	content := s.log[s.head].content
	if s.seen = content; copies > 1 {
		s.covered = content
	}
	if s.head == s.inherited {
		s.shown[s.now] = 1 + content
	}
}
