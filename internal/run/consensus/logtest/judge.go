package logtest

import (
	"fmt"

	"zeph/internal/core"
)

// Judge is the checker. It examines the requests and events of all members, in the order in which a global observer
// would see them, and reports where the log breaks a rule. Each token may only be used once per test.
type Judge struct {
	fail           func(string)
	members        []member
	order          []entry        // the global command order, as far as it has been observed
	position       map[uint64]int // each command's position in order
	requests       map[core.Token]*request
	refused        map[uint64]bool   // ids of the commands that were rejected
	acknowledged   uint64            // highest index that was reported as committed
	acknowledgedID map[uint64]uint64 // the command that was reported as committed at each index
	leaders        map[uint64]int    // the leader of each term
}

type entry struct{ index, id, hash uint64 }

type member struct {
	hasState bool   // the member has delivered an Applied event since it started
	to       uint64 // index up to which the member has applied entries
	count    uint64 // number of commands in its state
	term     uint64 // term of its last Leading event
}

type request struct {
	member  int
	barrier bool
	change  bool
	id      uint64 // the command's id
	acked   uint64 // Judge.acknowledged at the time of the request
}

// NewJudge returns a Judge for a log with the given number of members. The Judge calls fail for each violation.
func NewJudge(members int, fail func(string)) *Judge {
	return &Judge{fail: fail, members: make([]member, members), position: make(map[uint64]int), requests: make(map[core.Token]*request),
		refused: make(map[uint64]bool), acknowledgedID: make(map[uint64]uint64), leaders: make(map[uint64]int)}
}

func (j *Judge) failf(format string, args ...any) { j.fail(fmt.Sprintf(format, args...)) }

// Request records a request to a member.
func (j *Judge) Request(m int, ef core.Effect) {
	a := &request{member: m, acked: j.acknowledged}
	var token core.Token
	switch ef := ef.(type) {
	case core.Propose:
		var s State
		n, _ := Machine{}.Apply(&s, 1, ef.Command)
		token, a.id = ef.Token, n.(*State).ID
	case core.Barrier:
		token, a.barrier = ef.Token, true
	case core.ChangeMembers:
		token, a.change = ef.Token, true
	}
	if j.requests[token] != nil {
		j.failf("token %v is used twice", token)
	}
	j.requests[token] = a
}

// Open returns how many of a member's requests are still outstanding.
func (j *Judge) Open(m int) int {
	open := 0
	for _, a := range j.requests { // iteration order does not affect a sum
		if a.member == m {
			open++
		}
	}
	return open
}

// Stop records that a member's process has exited. Its open requests never complete.
func (j *Judge) Stop(m int) {
	for token, a := range j.requests { // iteration order does not affect deletion
		if a.member == m {
			delete(j.requests, token)
		}
	}
	j.members[m] = member{}
}

// Event checks an event from a member.
func (j *Judge) Event(m int, ev core.Event) {
	switch ev := ev.(type) {
	case core.Applied:
		j.applied(m, ev)
	case core.Proposed:
		j.proposed(m, ev)
	case core.Leading:
		j.leading(m, ev)
	}
}

func (j *Judge) leading(m int, l core.Leading) {
	mem := &j.members[m]
	if l.Term < mem.term {
		j.failf("member %d: term %d after %d", m, l.Term, mem.term)
	}
	mem.term = l.Term
	if !l.Me {
		return
	}
	if other, ok := j.leaders[l.Term]; ok && other != m {
		j.failf("members %d and %d are both leader in term %d", other, m, l.Term)
	}
	j.leaders[l.Term] = m
}

func (j *Judge) applied(m int, a core.Applied) {
	s, ok := a.State.(*State)
	mem := &j.members[m]
	switch {
	case !ok:
		j.failf("member %d: a state of type %T", m, a.State)
		return
	case a.From > a.To+1:
		j.failf("member %d: applied %d to %d", m, a.From, a.To)
	case !mem.hasState && a.From != a.To+1:
		j.failf("member %d: starts with %d to %d, not with a state", m, a.From, a.To)
	case mem.hasState && a.From != mem.to+1 && a.From != a.To+1:
		j.failf("member %d: applied %d to %d after %d", m, a.From, a.To, mem.to)
	case mem.hasState && a.To < mem.to:
		j.failf("member %d: went back from %d to %d", m, mem.to, a.To)
	}
	if s.Index > a.To {
		j.failf("member %d: the state at %d holds command %d", m, a.To, s.Index)
	}
	j.learn(m, s)
	if next := int(s.Count); next < len(j.order) && j.order[next].index <= a.To {
		j.failf("member %d: the state at %d is missing command %d", m, a.To, j.order[next].index)
	}
	*mem = member{hasState: true, to: a.To, count: s.Count, term: mem.term}
}

// learn checks the commands in a member's state against the global order observed so far, and appends any new commands
// to that order.
func (j *Judge) learn(m int, s *State) {
	var fresh []*State
	for ; s.Count > uint64(len(j.order)); s = s.Before {
		fresh = append(fresh, s)
	}
	if s.Count > 0 && j.order[s.Count-1] != (entry{s.Index, s.ID, s.Hash}) {
		j.failf("member %d: command %d at index %d is number %d, where others have %d at index %d", m, s.ID, s.Index, s.Count,
			j.order[s.Count-1].id, j.order[s.Count-1].index)
		return
	}
	for i := len(fresh) - 1; i >= 0; i-- {
		j.extend(m, fresh[i])
	}
}

func (j *Judge) extend(m int, s *State) {
	if at, ok := j.position[s.ID]; ok {
		j.failf("member %d: command %d at index %d is also at index %d", m, s.ID, s.Index, j.order[at].index)
	}
	if j.refused[s.ID] {
		j.failf("member %d: command %d was rejected, but is at index %d", m, s.ID, s.Index)
	}
	if n := len(j.order); n > 0 && s.Index <= j.order[n-1].index {
		j.failf("member %d: index %d after %d", m, s.Index, j.order[n-1].index)
	}
	if id, ok := j.acknowledgedID[s.Index]; ok && id != s.ID {
		j.failf("member %d: command %d at index %d, where %d was acknowledged", m, s.ID, s.Index, id)
	}
	for other, o := range j.members {
		if o.hasState && o.to >= s.Index && o.count < s.Count {
			j.failf("member %d: command %d at index %d, which member %d has passed without it", m, s.ID, s.Index, other)
		}
	}
	j.position[s.ID] = len(j.order)
	j.order = append(j.order, entry{s.Index, s.ID, s.Hash})
}

func (j *Judge) proposed(m int, p core.Proposed) {
	a := j.requests[p.Token]
	if a == nil || a.member != m {
		j.failf("member %d: %v completed, but was not in flight there", m, p.Token)
		return
	}
	delete(j.requests, p.Token)
	if (p.Outcome == core.Committed) != (p.Err == nil) {
		j.failf("member %d: %v ended %v with error %v", m, p.Token, p.Outcome, p.Err)
	}
	switch {
	case a.change:
	case a.barrier && p.Outcome == core.Committed:
		if j.members[m].to < a.acked {
			j.failf("member %d: a barrier ended at %d, and %d had been acknowledged before", m, j.members[m].to, a.acked)
		}
	case a.barrier:
	case p.Outcome == core.Committed:
		j.committed(m, a, p)
	case p.Outcome == core.Refused:
		if at, ok := j.position[a.id]; ok {
			j.failf("member %d: command %d was rejected, but is at index %d", m, a.id, j.order[at].index)
		}
		j.refused[a.id] = true
	}
}

func (j *Judge) committed(m int, a *request, p core.Proposed) {
	j.acknowledged = max(j.acknowledged, p.Index)
	j.acknowledgedID[p.Index] = a.id
	at, ok := j.position[a.id]
	switch {
	case j.members[m].to < p.Index:
		j.failf("member %d: command %d committed at %d, applied up to %d", m, a.id, p.Index, j.members[m].to)
	case !ok:
		j.failf("member %d: command %d committed, but no member has applied it", m, a.id)
	case j.order[at].index != p.Index:
		j.failf("member %d: command %d committed at %d, and is at %d", m, a.id, p.Index, j.order[at].index)
	case p.Result != uint64(at+1):
		j.failf("member %d: command %d has the result %v, expected %d", m, a.id, p.Result, at+1)
	}
}

// Lag returns how many of the known commands a member has not applied yet.
func (j *Judge) Lag(m int) int { return len(j.order) - int(j.members[m].count) }

// Commands returns the number of commands known to be in the global order.
func (j *Judge) Commands() int { return len(j.order) }
