package mon

import (
	"fmt"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/mapsync"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Core is the core of a monitor. It keeps the state that the monitors agreed on, and serves maps. Other requests are for the
// monitor that leads. If this one leads, field lead handles them; otherwise Core forwards them.
type Core struct {
	cfg    Config
	entity wire.Entity
	now    core.Time
	out    []core.Effect // effects of the current step

	started   bool
	stopping  bool
	tokens    uint64                         // the newest token
	calls     map[uint64]func(core.Answered) // by token: what to do with the answer
	proposals map[uint64]func(core.Proposed) // by token: what to do with the outcome
	logins    map[uint64]func(LoginChecked)  // by token: what to do with the result

	st          *State        // the newest applied state
	hintedEpoch osdmap.Epoch  // epoch in the last hint
	nextLine    uint64        // number of the next line of the cluster log to publish
	members     []core.Member // of the replicated log
	mapServer   mapsync.Server
	demanded    *core.Demand // the last one that the world got; nil: none
	nextRecord  uint64       // number of the next record to archive
	pinged      []*pingedMon // the other monitors, ascending by name

	enrolment enrolment
	transfers []transfer // transfers of leadership whose askers wait for the next leader

	down     downTimes
	lastStep time.Duration // when the last event was handled

	tickAt time.Duration // when the next tick is due
	second time.Duration // when the last tick came, in full seconds

	term      uint64      // of leader
	leader    wire.Entity // zero: not known
	hadLeader bool        // a leader was known since the start
	lead      *leader     // nil: this monitor does not lead
}

// New returns the core of a monitor.
func New(cfg Config) *Core {
	c := &Core{
		cfg: cfg, entity: entityOf(cfg.Name), st: Machine().New().(*State),
		down: make(downTimes), calls: make(map[uint64]func(core.Answered)), proposals: make(map[uint64]func(core.Proposed)), logins: make(map[uint64]func(LoginChecked)),
	}
	c.enrolment = enrolment{c: c, changed: make(map[string]bool)}
	return c
}

// State returns the newest state that this monitor has applied.
func (c *Core) State() *State { return c.st }

// Step handles one event.
func (c *Core) Step(now core.Time, ev core.Event) []core.Effect {
	clear(c.out)
	c.now, c.out = now, c.out[:0]
	if !c.started {
		c.started, c.enrolment.since, c.lastStep = true, now.Mono, now.Mono
		c.armTick()
		c.emit(core.Ready{})
	}
	passed := now.Mono - c.lastStep
	c.lastStep = now.Mono
	if passed > suspendedAfter || c.leader.IsZero() && c.hadLeader {
		c.down.skip(passed) // an OSD could not come back while this monitor was suspended, or none led
	}
	if c.lead != nil {
		c.lead.afterPause(passed)
	}
	switch ev := ev.(type) {
	case core.Received:
		c.received(ev)
	case core.Answered:
		if then, ok := c.calls[ev.Token.N]; ok {
			delete(c.calls, ev.Token.N)
			then(ev)
		}
	case core.Proposed:
		if then, ok := c.proposals[ev.Token.N]; ok {
			delete(c.proposals, ev.Token.N)
			then(ev)
		}
	case LoginChecked:
		if then, ok := c.logins[ev.Token.N]; ok {
			delete(c.logins, ev.Token.N)
			then(ev)
		}
	case core.Applied:
		c.applied(ev)
	case core.Leading:
		c.leading(ev)
	case core.Members:
		c.members = ev.Members
	case core.Fired:
		c.fired(ev.Key)
	case core.Continue:
		if c.lead != nil {
			c.lead.continued()
		}
	case core.Stop:
		c.stop()
	case core.SessionReset, core.Unreachable, core.StoreStats:
	default:
		panic(fmt.Sprintf("mon: Step: unknown event %T", ev))
	}
	return c.out
}

func (c *Core) emit(e core.Effect) { c.out = append(c.out, e) }

func (c *Core) log(level core.Level, message string, args ...any) {
	c.emit(core.Log{Level: level, Message: message, Args: args})
}

func (c *Core) newToken() core.Token {
	c.tokens++
	return core.Token{N: c.tokens}
}

// timer sets a timer. It cannot be cancelled.
func (c *Core) timer(key any, after time.Duration) {
	c.emit(core.SetTimer{Key: key, At: c.now.Mono + after})
}

// tickKey is the key of the periodic timer.
type tickKey struct{}

const tickEvery = 200 * time.Millisecond // interval of ticks while this monitor leads

// armTick sets the timer for the next tick. A monitor that does not lead has work only at each full second.
func (c *Core) armTick() {
	if c.tickAt = c.now.Next(tickEvery); c.lead == nil {
		c.tickAt = (c.now.Mono/time.Second + 1) * time.Second
	}
	c.emit(core.SetTimer{Key: tickKey{}, At: c.tickAt})
}

func (c *Core) fired(key any) {
	switch key := key.(type) {
	case tickKey:
		if c.now.After(c.tickAt) { // otherwise an earlier tick has replaced this one
			c.armTick()
			c.tick()
		}
	case leaderKey:
		if c.lead != nil && c.lead.term == key.term {
			c.lead.fired(key)
		}
	case stopKey:
		c.emit(core.Exit{})
	}
}

// tick does the periodic work. Once a second it repeats the hint of the newest map, because hints may be lost, and reports to
// the leader.
func (c *Core) tick() {
	if second := c.now.Mono / time.Second; second != c.second {
		c.second = second
		c.publishHint()
		c.pingMons()
		c.reportToLeader()
		c.enrolment.tick()
		if c.lead == nil {
			c.answerTransfers()
		}
	}
	if c.lead != nil {
		c.lead.tick()
	}
}

// applied takes over a newer state, and publishes what is new in it.
func (c *Core) applied(ev core.Applied) {
	old := c.st
	c.st = ev.State.(*State)
	c.down.update(old, c.st, c.now, !c.hadLeader)
	if c.st.Epoch() > c.hintedEpoch || c.st.monsVersion != old.monsVersion {
		c.publishHint()
	}
	c.enrolment.compareMons(old)
	c.demand()
	c.checkKeyring()
	c.publishLines(old)
	c.archive()
	if c.lead != nil {
		c.lead.applied()
	}
}

// publishHint publishes the newest epoch, the version of the list of monitors, and the leader.
func (c *Core) publishHint() {
	c.hintedEpoch = c.st.Epoch()
	hint := &wire.MapHint{Epoch: c.hintedEpoch, Mons: c.st.monsVersion}
	if !c.leader.IsZero() {
		hint.Leader = c.leader.String()
	}
	if c.hintedEpoch > 0 {
		c.emit(core.Publish{Type: wire.TypeMapHint, Epoch: c.hintedEpoch, Body: hint})
	}
}

// linesPerHint is the largest number of lines of the cluster log in one message.
const linesPerHint = 100

// publishLines publishes the new lines of the cluster log. After a restart all lines are old.
func (c *Core) publishLines(old *State) {
	if old.version == 0 && c.st.version > 1 {
		c.nextLine = c.st.lines.end()
		return
	}
	if c.st.demandsClients() { // subscribers do not prove who they are
		c.nextLine = c.st.lines.end()
	}
	c.nextLine = max(c.nextLine, c.st.lines.start)
	for c.nextLine < c.st.lines.end() {
		message := &wire.LogLines{}
		for len(message.Lines) < linesPerHint && c.nextLine < c.st.lines.end() {
			line, _ := c.st.lines.at(c.nextLine)
			message.Lines = append(message.Lines, line)
			c.nextLine++
		}
		c.emit(core.Publish{Type: wire.TypeLogLines, Epoch: c.st.Epoch(), Body: message})
	}
}

// leading handles news about the leader. If this monitor leads again in another term, it starts with an empty leader, because
// soft state belongs to one term.
func (c *Core) leading(ev core.Leading) {
	changed := ev.Leader != c.leader
	c.term, c.leader = ev.Term, ev.Leader
	if ev.Me {
		c.leader = c.entity
	}
	c.hadLeader = c.hadLeader || !c.leader.IsZero()
	if c.lead != nil && (!ev.Me || ev.Term != c.lead.term) {
		c.log(core.Info, "leadership has ended", "term", c.lead.term)
		c.lead.end()
		c.lead = nil
	}
	if ev.Me && c.lead == nil {
		c.log(core.Info, "this monitor leads now", "term", ev.Term, "epoch", c.st.Epoch())
		c.lead = newLeader(c, ev.Term)
		c.armTick()
		c.lead.prepare()
	}
	c.answerTransfers()
	if changed {
		c.publishHint()
		c.reportToLeader()
	}
}

// propose proposes an entry to the replicated log.
func (c *Core) propose(e *entry, then func(core.Proposed)) {
	t := c.newToken()
	c.proposals[t.N] = then
	c.emit(core.Propose{Token: t, Command: e.encode()})
}

// barrier asks the replicated log for a barrier, and calls then with its outcome.
func (c *Core) barrier(then func(core.Proposed)) {
	t := c.newToken()
	c.proposals[t.N] = then
	c.emit(core.Barrier{Token: t})
}

// changeMembers asks the replicated log to change its members or its leader.
func (c *Core) changeMembers(action core.MemberAction, m core.Member, then func(core.Proposed)) {
	t := c.newToken()
	c.proposals[t.N] = then
	c.emit(core.ChangeMembers{Token: t, Action: action, Member: m})
}

// stopKey is the key of the timer that limits how long a stop takes.
type stopKey struct{}

// stop transfers the leadership, so that the cluster need not wait for an election, and exits.
func (c *Core) stop() {
	if c.stopping {
		return
	}
	c.stopping = true
	if c.lead != nil {
		if next, ok := successor(c.lead.view()); ok {
			c.lead.audit.sumUp(c.now.Mono) // write what clients did until now
			c.lead.writeNotes()
			c.lead.flush()
			c.timer(stopKey{}, 2*time.Second)
			c.changeMembers(core.TransferTo, next, func(core.Proposed) { c.emit(core.Exit{}) })
			return
		}
	}
	c.emit(core.Exit{})
}
