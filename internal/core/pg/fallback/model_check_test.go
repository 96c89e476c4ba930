package fallback

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Corruption, trimming and compaction change only what the primary learns, not what the OSDs have. So they are no
// steps of the model: each state is checked under every view of it that they can produce.

// fault is what has happened to the faulty disk, apart from a lost tail.
type fault uint8

const (
	noFault        fault = iota
	detected             // its copy is corrupt or known to be gone, or the OSD is marked lost
	hidden               // its copy has disappeared unnoticed
	unsure               // it still has its copy, but may have lost others
	twoFaults            // like detected, on the disk of OSD 1 too
	otherTwoFaults       // or of OSD 2
)

// view is what the primary can learn about a state.
type view struct {
	fault     fault
	trimmed   int  // the number of the object's entries that the log has lost
	compacted bool // the past intervals are compacted
	forgot    bool // the tombstones have exceeded their cap
	down      set  // OSDs that have not replied
}

// The properties.
const (
	lostWrite       = "an acknowledged write is lost"
	returned        = "a removed object returns"
	changedSnapshot = "a snapshot changes"
	needlessAsk     = "an operator is needed within the budget"
	stuck           = "the PG cannot become clean"
)

// model explores the states depth first. It remembers each by a 64-bit hash.
type model struct {
	config
	disabled         rule
	disabledProtocol protocolRule
	only             string // if set, the only property that is checked

	seed      maphash.Seed
	visited   map[uint64]struct{}
	path      []step
	decisions [Ask + 1]int
	violation string // the property that was violated first
	trace     string
	c         Case // reused
}

type step struct {
	format string
	a, b   uint8
}

func (m *model) follows(r protocolRule) bool { return m.disabledProtocol&r == 0 }

// run explores the model until it finds a violation.
func (m *model) run() {
	m.seed, m.visited = maphash.MakeSeed(), map[uint64]struct{}{}
	for _, s := range m.starts() {
		m.visit(&s, step{"clean: acting %04b, head %d", uint8(s.acting[0]), s.head})
	}
}

func (m *model) visit(next *state, how step) {
	s := *next
	m.observe(&s)
	hash := min(maphash.Comparable(m.seed, s), maphash.Comparable(m.seed, s.mirrored()))
	if _, ok := m.visited[hash]; ok || m.violation != "" {
		return
	}
	m.visited[hash] = struct{}{}
	m.path = append(m.path, how)
	m.check(&s)
	m.expand(&s)
	m.path = m.path[:len(m.path)-1]
}

func (m *model) fail(property, details string) {
	isIgnored := m.only != "" && m.only != property
	if m.violation != "" || isIgnored {
		return
	}
	var b strings.Builder
	for _, s := range m.path {
		fmt.Fprintf(&b, "\t"+s.format+"\n", s.a, s.b)
	}
	m.violation, m.trace = property, b.String()+details
}

// check checks a state under every fault that leaves the object unfound.
func (m *model) check(s *state) {
	if !s.includes(s.head, s.seen) {
		m.fail(lostWrite, "\tthe authoritative log does not have it")
	}
	for f := range otherTwoFaults + 1 {
		n := *s
		if !n.inject(f) {
			continue
		}
		m.checkHealing(n, f)
		if isSettled := s.inFlight == 0 && !s.stalled; isSettled && !n.isFound() {
			m.checkViews(&n, f)
		}
	}
}

// checkHealing follows a path from a state to a clean one. Every OSD comes up, the PG peers and recovers, and the
// operator runs the commands that health names.
func (m *model) checkHealing(s state, f fault) {
	leader := -1
	for osd := range m.osds {
		stepsAside := f.affects(osd) && !m.follows(ruleUnsureLeads)
		if m.mayLead(&s, osd) && !stepsAside {
			leader = osd
		}
	}
	if leader < 0 {
		m.fail(stuck, fmt.Sprintf("\tafter fault %d, no log can be authoritative", f))
		return
	}
	s.now++
	s.acting[s.now] = 1<<m.osds - 1
	m.activate(&s, s.acting[s.now], s.osds[leader].head)
	if !s.isFound() {
		d := Decide(m.evidence(&s, view{fault: f}))
		e := id(0) // "pg unfound delete"
		if len(d.Fallbacks) > 0 && !d.Fallbacks[0].Absent {
			e = id(d.Fallbacks[0].Version.Seq)
		}
		isSource := func(r replica) bool { return r.copy == e && !r.corrupt }
		if hasSource := e == 0 || slices.ContainsFunc(s.osds[:], isSource); hasSource && d.Action != Wait {
			s = m.fallBack(&s, e, leader, s.acting[s.now])
		}
	}
	if !s.isFound() { // otherwise recovery copies it to every member
		m.fail(stuck, fmt.Sprintf("\tafter fault %d, the object stays unfound on %+v", f, s.osds))
	}
}

// inject applies a fault. It returns false if Zeph promises nothing after it.
func (s *state) inject(f fault) bool {
	r := &s.osds[faultyOSD]
	switch f {
	case detected:
		r.corrupt = r.copy != 0
	case hidden:
		r.store(0)
		return !s.hasServedAlone(faultyOSD)
	case twoFaults, otherTwoFaults:
		second := &s.osds[f.secondOSD()]
		r.corrupt, second.corrupt = r.copy != 0, second.copy != 0
		return !s.lostTail // outside the budget, only detected faults are covered
	}
	return true
}

func (f fault) secondOSD() int { return 1 + int(f-twoFaults) }

// affects reports whether an OSD knows that its disk has the fault.
func (f fault) affects(osd int) bool {
	isSecond := f >= twoFaults && osd == f.secondOSD()
	isFirst := osd == faultyOSD && f != noFault && f != hidden
	return isFirst || isSecond
}

func (m *model) checkViews(s *state, f fault) {
	entries := 0
	for e := s.head; !s.log[e].removes; e = s.log[e].parent {
		entries++
	}
	hasTombstone := slices.ContainsFunc(s.osds[:], func(r replica) bool { return r.copy == 0 && r.tombstone != 0 })
	isCompactable := s.droppedIntervals() != 0
	for trimmed := range entries + 1 {
		for flags := range 4 {
			v := view{fault: f, trimmed: trimmed, compacted: flags&1 != 0, forgot: flags&2 != 0}
			compactsNothing, forgetsNothing := v.compacted && !isCompactable, v.forgot && !hasTombstone
			if compactsNothing || forgetsNothing {
				continue
			}
			action := m.checkView(s, v, false)
			for osd := range m.osds {
				if v.down = 1 << osd; !s.acting[s.now].has(osd) && v.fault < twoFaults {
					m.checkView(s, v, action != Ask)
				}
			}
		}
	}
}

// checkView checks the decision that the primary makes with one view. canWait is set if it would need no operator once
// the OSDs that are down had replied.
func (m *model) checkView(s *state, v view, canWait bool) Action {
	d := Decide(m.evidence(s, v))
	m.decisions[d.Action]++
	fail := func(property string) {
		m.fail(property, fmt.Sprintf("\tseen %d, OSDs %+v\n\tview %+v\n\tcase %+v\n\tdecision %+v", s.seen, s.osds, v, m.c, d))
	}
	inBudget := v.fault < twoFaults && !s.hasServedAlone(faultyOSD)
	switch d.Action {
	case Wait:
		if v.down == 0 {
			fail(stuck)
		}
	case Ask:
		shouldWait := canWait && s.isMember(v.down)
		isAvoidable := shouldWait || m.isEvidenceEnough(s, v)
		if inBudget && isAvoidable {
			fail(needlessAsk)
		}
		hasAllEvidence := v.fault == detected && !s.lostTail && !v.forgot && v.down == 0
		if hasAllEvidence && len(d.Fallbacks) > 0 && s.undoesRemoval(id(d.Fallbacks[0].Version.Seq)) {
			fail(returned)
		}
	default:
		f := d.Fallbacks[0]
		e, ok := s.resultOf(f)
		switch {
		case !ok && s.log[s.seen].removes:
			fail(returned)
		case !ok:
			fail(lostWrite)
		case s.changesSnapshot(f, e):
			fail(changedSnapshot)
		case m.reverts && inBudget && v.fault <= detected && v.down == 0 && s.last < m.writes:
			m.continueAfter(*s, e)
		}
	}
	return d.Action
}

// isMember reports whether any of some OSDs has been in an acting set.
func (s *state) isMember(osds set) bool {
	return slices.ContainsFunc(s.acting[:], func(acting set) bool { return acting&osds != 0 })
}

// isEvidenceEnough reports whether a case within the budget must be resolved without an operator.
// docs/design/replication.md gives the reason for each exception.
func (m *model) isEvidenceEnough(s *state, v view) bool {
	switch {
	case v.forgot:
		return false
	case v.trimmed > 0:
		return v.fault == detected && !v.compacted && s.log[s.head].content == s.head && !s.wasPipelined()
	}
	return true
}

// wasPipelined reports whether the last write started before the one before it was acknowledged.
func (s *state) wasPipelined() bool { return s.seen < s.log[s.log[s.head].parent].content }

// resultOf returns the entry whose result a fallback is, and reports whether it includes all that clients have seen.
func (s *state) resultOf(f Fallback) (id, bool) {
	if !f.Absent {
		return id(f.Version.Seq), s.includes(id(f.Version.Seq), s.seen)
	}
	for e := range s.last + 1 {
		if s.log[e].removes && s.includes(e, s.seen) {
			return e, true
		}
	}
	return 0, false
}

// undoesRemoval reports whether a copy predates a removal that two disks have acknowledged.
func (s *state) undoesRemoval(e id) bool {
	return s.log[e].content < s.log[s.lastRemoval(s.covered)].content
}

// changesSnapshot reports whether a fallback enters a snapshot in which a client has seen something else (25.10).
func (s *state) changesSnapshot(f Fallback, e id) bool {
	for i, shown := range s.shown {
		if shown == 0 || f.Version.Epoch >= firstEpoch(uint8(i)) {
			continue
		}
		bothAbsent := f.Absent && s.log[shown-1].removes
		if !bothAbsent && shown-1 != s.log[e].content {
			return true
		}
	}
	return false
}

// continueAfter visits the states after a fallback, which may reach only some members. If the faulty OSD is not among
// them, it may have been marked lost, and may return with its copy intact.
func (m *model) continueAfter(s state, e id) {
	acting := s.acting[s.now]
	for primary := range m.osds {
		for reached := acting; reached != 0 && acting.has(primary); reached = (reached - 1) & acting {
			n := m.fallBack(&s, e, primary, reached)
			m.visitWithReturn(n, step{"a fallback reaches %04b, with the result of %d", uint8(reached), e})
			n = m.detach(&s, e, primary, reached)
			m.visitWithReturn(n, step{"the first step reaches %04b, for the result of %d", uint8(reached), e})
		}
	}
}

func (m *model) visitWithReturn(s state, how step) {
	m.visit(&s, how)
	if lost := &s.osds[faultyOSD]; lost.corrupt && !s.acting[s.now].has(faultyOSD) {
		lost.corrupt = false
		how.format += ", and osd.0 returns"
		m.visit(&s, how)
	}
}

// Each write has an epoch of its own, so that a snapshot can lie between any two.
func firstEpoch(interval uint8) osdmap.Epoch { return 10 * osdmap.Epoch(interval+1) }

func (s *state) version(e id) wire.PGVersion {
	if e == 0 {
		return wire.PGVersion{}
	}
	return wire.PGVersion{Epoch: firstEpoch(s.log[e].interval) + osdmap.Epoch(e), Seq: uint64(e)}
}

// droppedIntervals returns the past intervals that compaction drops, as a bit mask (4.6).
func (s *state) droppedIntervals() (dropped uint8) {
	var named set
	for i := int(s.now) - 1; i >= 0; i-- {
		acting := s.acting[i]
		allNamed := acting.len() > 1 && acting&^named == 0
		if allNamed || slices.Contains(s.acting[i+1:s.now], acting) {
			dropped |= 1 << i
		}
		named |= acting
	}
	return dropped
}

var membersOf = func() (members [1 << maxOSDs][]int) {
	for s := range members {
		for osd := range maxOSDs {
			if set(s).has(osd) {
				members[s] = append(members[s], osd)
			}
		}
	}
	return members
}()

// evidence returns what the primary passes to Decide. It mirrors caseOf and historyFor in package pg.
func (m *model) evidence(s *state, v view) *Case {
	c := &m.c
	*c = Case{
		History: History{Writes: c.Writes[:0], Created: v.trimmed == 0},
		OSDs:    c.OSDs[:0], Intervals: c.Intervals[:0], Clean: firstEpoch(0), disabled: m.disabled,
	}
	for e := s.head; !s.log[e].removes; e = s.log[e].parent {
		c.Writes = append(c.Writes, Write{s.version(e), s.log[e].content != e && m.follows(ruleReverts)})
	}
	c.Writes = c.Writes[:len(c.Writes)-max(v.trimmed-1, 0)] // the oldest entry names the version before it
	slices.Reverse(c.Writes)
	dropped := uint8(0)
	if v.compacted {
		dropped = s.droppedIntervals()
	}
	for i := range s.now + 1 {
		if dropped>>i&1 == 0 {
			c.Intervals = append(c.Intervals, Interval{firstEpoch(i), firstEpoch(i+1) - 1, membersOf[s.acting[i]]})
		}
	}
	for osd := range m.osds {
		c.OSDs = append(c.OSDs, s.testimony(osd, v))
	}
	return c
}

// testimony mirrors testify in package pg.
func (s *state) testimony(osd int, v view) Testimony {
	r := &s.osds[osd]
	t := Testimony{Kind: Absent, Faulty: v.fault.affects(osd)}
	isDetected := t.Faulty && v.fault != unsure
	switch {
	case v.down.has(osd):
		return Testimony{}
	case isDetected || r.corrupt:
		return Testimony{Kind: Unknown, Faulty: true}
	case r.copy != 0:
		t.Kind, t.Version = Has, s.version(r.copy)
		return t
	}
	removal := s.lastRemoval(r.head)
	if v.trimmed > 0 && s.inLog(s.head, removal) {
		removal = 0
	}
	switch {
	case !s.isMissing(r):
	case v.forgot:
		t.Forgotten = s.version(r.tombstone)
	default:
		removal = max(removal, r.tombstone)
	}
	if t.Version, t.Whole = s.version(removal), s.version(r.whole); !s.isMissing(r) {
		t.Whole = s.version(r.head)
	}
	return t
}
