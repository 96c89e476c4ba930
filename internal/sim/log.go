package sim

import (
	"cmp"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// LogConfig controls how the simulated log misbehaves. The zero value is a well-behaved log.
type LogConfig struct {
	Commit  time.Duration // minimum commit latency; default 1 ms
	Slow    time.Duration // maximum random addition to Commit; default 2 ms
	Lag     time.Duration // maximum delay between a commit and a member applying it; default 5 ms
	Refuse  int           // number of proposals per million that are spuriously rejected
	Depose  int           // probability, in parts per million, of a spurious leader change every 50 ms
	Skip    int           // number of leader announcements per million that are held back for lateAnnouncement
	Install int           // probability, in parts per million, that a lagging member installs a snapshot
}

// Log models a replicated log, with no stronger guarantees than hashicorp/raft gives:
//
//   - A proposal is committed, is rejected, or has an unknown outcome. A proposal with an unknown outcome either
//     commits before any proposal of the next term or never commits.
//   - Two members may both believe that they are the leader. Proposals to the stale leader never commit.
//   - Leader announcements may be late, or coalesced with later ones.
//   - Members apply commands at different times, regress when they restart, and install snapshots.
//   - Without a majority nothing is committed.
//
// The log does guarantee that commands are totally ordered, and that a barrier completes only after every command
// acknowledged before the barrier was proposed has been applied.
type Log struct {
	w               *World
	cfg             LogConfig
	machine         core.Machine
	members         []*member
	dice            core.Dice
	states          []core.State // states[i] is the result of the first i commands
	term            uint64
	leader          *member       // leader of the current term, if any
	lastContact     time.Duration // when the leader last reached a majority
	electionTimeout time.Duration // how long the leader may be without a majority before it is replaced
	pending         []*proposal   // the current leader's uncommitted proposals, in order
	lastDue         time.Duration // when the last pending proposal will commit
	commitScheduled bool          // whether a call to commitDue is scheduled

	onCommit func(before, after core.State) // called for each command; may be nil
}

// member is the part of the log that runs on one node.
type member struct {
	l         *Log
	n         *Node
	ledTerm   uint64 // the term in which this member believes it is the leader, or 0
	knownTerm uint64 // newest term for which this member knows the leader
	applied   uint64
	persisted uint64      // the commands up to this index survive a restart
	committed []*proposal // this member's committed but unapplied proposals, in order
	stale     []*proposal // proposals from a past term, whose outcome will be reported as unknown
	applying  bool
	stuck     bool // whether its disk is hung
	isOutside bool // it has an empty directory, and has yet to be added; see Log.replace
}

// proposal is a proposed command, or a barrier if the command is nil.
type proposal struct {
	m       *member
	run     *process
	token   core.Token
	command []byte
	due     time.Duration // when the proposal becomes durable on a majority
	index   uint64
	result  any
}

// NewLog returns a log without members.
func (w *World) NewLog(machine core.Machine, cfg LogConfig) *Log {
	cfg.Commit = cmp.Or(cfg.Commit, time.Millisecond)
	cfg.Slow = cmp.Or(cfg.Slow, 2*time.Millisecond)
	cfg.Lag = cmp.Or(cfg.Lag, 5*time.Millisecond)
	l := &Log{w: w, cfg: cfg, machine: machine, states: []core.State{machine.New()}, dice: core.DiceFor(w.cfg.Seed, "log")}
	l.electionTimeout = randomDuration(l.random(), 500*time.Millisecond, 2*time.Second)
	w.After(0, l.tick)
	return l
}

// Tune changes how the log misbehaves.
func (l *Log) Tune(change func(*LogConfig)) { change(&l.cfg) }

// State returns the newest committed state, for checkers.
func (l *Log) State() core.State { return l.states[len(l.states)-1] }

// Leader returns the leader's node, or nil.
func (l *Log) Leader() *Node {
	if l.leader == nil {
		return nil
	}
	return l.leader.n
}

// servingLeader returns the leader's node if it can reach a majority, and nil otherwise. A leader without a majority
// cannot serve requests.
func (l *Log) servingLeader() *Node {
	if l.leader == nil || !l.leader.hasMajority() {
		return nil
	}
	return l.leader.n
}

// last returns the index of the newest committed command.
func (l *Log) last() uint64 { return uint64(len(l.states) - 1) }

// join adds a node as a member.
func (l *Log) join(n *Node) *member {
	m := &member{l: l, n: n}
	l.members = append(l.members, m)
	return m
}

// isRunning reports whether the member can take part in replication.
func (m *member) isRunning() bool {
	return m.n.Up() && !m.n.paused && !m.n.hung && !m.stuck && !m.isOutside
}

// reaches reports whether two members can exchange messages.
func (m *member) reaches(o *member) bool {
	return m == o || (m.isRunning() && o.isRunning() &&
		m.l.w.passesLargePackets(m.n, o.n, wire.Control) && m.l.w.passesLargePackets(o.n, m.n, wire.Control))
}

// hasMajority reports whether the member can exchange messages with a majority, itself included.
func (m *member) hasMajority() bool {
	count := 0
	for _, o := range m.l.members {
		if m.isRunning() && m.reaches(o) {
			count++
		}
	}
	return 2*count > m.l.voters()
}

// tick runs every 50 ms to elect leaders and announce them to the members.
func (l *Log) tick() {
	w := l.w
	w.After(50*time.Millisecond, l.tick)
	if l.leader != nil && l.leader.hasMajority() {
		l.lastContact = w.now
		if l.cfg.Depose > 0 && l.random().Chance(l.cfg.Depose) {
			l.elect(nil)
		}
		// An election takes two round trips, one for the pre-vote and one for the vote.
	} else if w.now-l.lastContact >= l.electionTimeout+2*w.zones.longestRoundTrip() {
		l.elect(nil)
	}
	for _, m := range l.members {
		m.catchUp()
		if m.ledTerm != 0 && m.ledTerm != l.term && m.isRunning() && l.random().IntN(8) == 0 {
			m.stepDown()
		}
		if m.isRunning() && m.knownTerm != l.term && l.leader != nil && m != l.leader && m.reaches(l.leader) && l.random().IntN(3) == 0 {
			m.learnLeader()
		}
	}
	l.commitDue()
}

// elect starts a new term. If want is not nil, only that member can become the leader. Otherwise elect picks any member
// that can reach a majority, preferring one that is not the current leader.
func (l *Log) elect(want *member) {
	var can []*member
	for _, m := range l.members {
		if m.hasMajority() && m != l.leader && (want == nil || m == want) {
			can = append(can, m)
		}
	}
	if len(can) == 0 {
		if l.leader == nil || !l.leader.hasMajority() || want != nil {
			return
		}
		can = append(can, l.leader) // re-elect the current leader in a new term
	}
	l.endTerm()
	next := can[l.random().IntN(len(can))]
	l.term += 1 + uint64(l.random().IntN(3)/2)
	l.leader, l.lastContact = next, l.w.now
	if next.ledTerm != 0 {
		next.stepDown() // the proposals from its earlier term complete with an unknown outcome
	}
	l.electionTimeout = randomDuration(l.random(), 500*time.Millisecond, 2*time.Second)
	next.ledTerm, next.knownTerm = l.term, l.term
	l.w.trace.begin(l.w.now, next.n.name, "leads").num("term", l.term).end(nil)
	next.n.process.put(core.Leading{Term: l.term, Me: true, Leader: next.n.entity})
}

// endTerm ends the term. A random prefix of the pending proposals still commits, and the rest never do.
func (l *Log) endTerm() {
	keep := l.random().IntN(len(l.pending) + 1)
	for i, p := range l.pending {
		if i < keep && p.command != nil {
			l.append(p)
		}
		p.m.stale = append(p.m.stale, p)
	}
	l.pending = nil
	l.leader = nil
}

// append applies a command to the newest state.
func (l *Log) append(p *proposal) {
	state, result := l.machine.Apply(l.State(), l.last()+1, p.command)
	if l.onCommit != nil {
		l.onCommit(l.State(), state)
	}
	l.states = append(l.states, state)
	p.index, p.result = l.last(), result
}

// commitDue commits the proposals that are due.
func (l *Log) commitDue() {
	w := l.w
	for len(l.pending) > 0 && l.pending[0].due <= w.now && l.leader.hasMajority() {
		p := l.pending[0]
		l.pending = l.pending[1:]
		p.index = l.last()
		if p.command != nil {
			l.append(p)
		}
		p.m.committed = append(p.m.committed, p)
		for _, m := range l.members {
			m.catchUp()
		}
	}
	if len(l.pending) > 0 && !l.commitScheduled && l.pending[0].due > w.now {
		l.commitScheduled = true
		w.queue.add(l.pending[0].due, func() {
			l.commitScheduled = false
			l.commitDue()
		})
	}
}

// catchUp schedules the member to apply committed commands after a short delay.
func (m *member) catchUp() {
	l := m.l
	caughtUp := m.applied >= l.last() && len(m.committed) == 0
	if m.applying || !m.isRunning() || caughtUp || l.leader == nil || !m.reaches(l.leader) {
		return
	}
	m.applying = true
	proc := m.n.process
	l.w.After(randomDuration(l.random(), 0, l.cfg.Lag)+l.w.randomDistance(l.random(), l.leader.n, m.n), func() {
		if !proc.alive() {
			return
		}
		m.applying = false
		if m.isRunning() {
			m.apply()
		}
	})
}

// apply advances the member's state, choosing at random between applying all committed commands, applying only some of
// them, and installing a snapshot.
func (m *member) apply() {
	l := m.l
	to := l.last()
	if behind := to - m.applied; behind > 1 && l.random().IntN(4) == 0 {
		to = m.applied + 1 + uint64(l.random().IntN(int(behind)))
	}
	if to > m.applied {
		from := m.applied + 1
		if l.random().Chance(l.cfg.Install) {
			from = to + 1
		}
		m.applied = to
		if l.random().IntN(4) == 0 {
			m.persisted = m.applied
		}
		m.n.process.put(core.Applied{From: from, To: to, State: l.states[to]})
	}
	for len(m.committed) > 0 && m.committed[0].index <= m.applied {
		p := m.committed[0]
		m.committed = m.committed[1:]
		if p.run.alive() {
			p.run.put(core.Proposed{Token: p.token, Outcome: core.Committed, Index: p.index, Result: p.result})
		}
	}
	m.catchUp()
}

// propose proposes a command, or a barrier if command is nil.
func (m *member) propose(t core.Token, command []byte) {
	l := m.l
	p := &proposal{m: m, run: m.n.process, token: t, command: command}
	switch {
	case m.ledTerm == 0, l.cfg.Refuse > 0 && l.random().Chance(l.cfg.Refuse):
		p.fail(core.Refused)
	case m != l.leader || m.ledTerm != l.term:
		m.stale = append(m.stale, p)
	default:
		l.lastDue = max(l.lastDue, l.w.now+l.cfg.Commit+randomDuration(l.random(), 0, l.cfg.Slow)+m.randomQuorumTrip())
		p.due = l.lastDue
		l.pending = append(l.pending, p)
		l.commitDue()
	}
}

// fail completes a proposal with a rejected or unknown outcome.
func (p *proposal) fail(o core.Outcome) {
	if p.run.alive() {
		p.run.put(core.Proposed{Token: p.token, Outcome: o, Err: core.ErrReset})
	}
}

// stepDown makes a member stop acting as leader.
func (m *member) stepDown() {
	m.ledTerm = 0
	stale := append(m.committed, m.stale...)
	m.committed, m.stale = nil, nil
	for _, p := range stale {
		p.fail(core.Unknown)
	}
	m.n.process.put(core.Leading{Term: m.knownTerm})
}

// lateAnnouncement is long enough to look like a loss. The real log announces the current leader eventually.
const lateAnnouncement = 30 * time.Second

// learnLeader informs a member of a new term. Occasionally the announcement to its core is late; see LogConfig.Skip.
func (m *member) learnLeader() {
	l := m.l
	if m.ledTerm != 0 {
		m.stepDown()
	}
	m.knownTerm = l.term
	proc, leading := m.n.process, core.Leading{Term: l.term, Leader: l.leader.n.entity}
	if !l.random().Chance(l.cfg.Skip) {
		proc.put(leading)
		return
	}
	l.w.After(lateAnnouncement, func() {
		if proc.alive() && m.knownTerm == leading.Term {
			proc.put(leading)
		}
	})
}

// start restarts the member. It recovers all the commands that it had persisted, and possibly a few later ones.
func (m *member) start() {
	l := m.l
	m.ledTerm, m.knownTerm, m.committed, m.stale, m.applying = 0, 0, nil, nil, false
	if m.applied > m.persisted {
		m.applied = m.persisted + uint64(l.random().IntN(int(m.applied-m.persisted)+1))
	}
	m.persisted = m.applied
	if !m.isOutside {
		m.n.process.put(core.Members{Members: l.memberList()})
	}
	m.n.process.put(core.Applied{From: m.applied + 1, To: m.applied, State: l.states[m.applied]})
}

// memberList returns the members as cores see them.
func (l *Log) memberList() []core.Member {
	var all []core.Member
	for _, m := range l.members {
		if m.isOutside {
			continue
		}
		name := m.n.name[len("mon."):]
		all = append(all, core.Member{Name: name, ID: m.n.spec.Member, Addr: "sim://" + m.n.name, Voter: true})
	}
	return all
}

// crash handles a crash of the member's process. Its pending proposals may still be committed.
func (m *member) crash() {
	if m.l.leader == m {
		m.l.endTerm()
	}
	m.ledTerm, m.committed, m.stale = 0, nil, nil
}

// change handles a ChangeMembers effect. It transfers leadership, and adds the members that wait outside. Other
// requests to add or remove members are rejected.
func (m *member) change(e core.ChangeMembers) {
	l := m.l
	p := &proposal{m: m, run: m.n.process, token: e.Token}
	if e.Action == core.AddMember && m == l.leader && l.admit(e.Member.ID) {
		p.run.put(core.Proposed{Token: p.token, Outcome: core.Committed, Index: l.last()})
		return
	}
	if e.Action != core.TransferTo || m != l.leader {
		p.fail(core.Refused)
		return
	}
	for _, o := range l.members {
		if o.n.name == "mon."+e.Member.Name && o != m && o.hasMajority() {
			l.elect(o)
			p.run.put(core.Proposed{Token: p.token, Outcome: core.Committed, Index: l.last()})
			return
		}
	}
	p.fail(core.Refused)
}

// StickLog makes a monitor's disk hang, or ends the hang.
func (n *Node) StickLog(stuck bool) {
	n.fault().logStuck = stuck
	if !stuck {
		n.faults.edit(func(f *nodeFaults) { f.logStuck = false })
	}
	n.member.stuck = stuck
	state := "moves"
	if stuck {
		state = "stuck"
	}
	n.w.Note(n.name, "log disk", state)
}
