package mon

import (
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/compat"
	"zeph/internal/core/mapsync"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Core is a monitor's state machine. It holds the replicated state and serves maps. All other requests are handled by
// the leader: locally, through the lead field, if this monitor is the leader, and by forwarding otherwise.
type Core struct {
	cfg    Config
	entity wire.Entity
	now    core.Time
	out    []core.Effect // effects of the current step

	started   bool
	stopping  bool
	tokens    uint64                         // most recent token issued; tokens match replies to the callbacks below
	calls     map[uint64]func(core.Answered) // callbacks for pending calls, by token
	proposals map[uint64]func(core.Proposed) // callbacks for pending proposals, by token
	logins    map[uint64]func(LoginChecked)  // callbacks for pending login checks, by token

	st          *State        // the newest applied state
	hintedEpoch osdmap.Epoch  // epoch announced in the last map hint
	nextLine    uint64        // next cluster log line to publish
	members     []core.Member // members of the replicated log
	mapServer   mapsync.Server
	oldServer   mapsync.Server // serves maps to clients that are too old to decode the newest map
	served      compat.Clients
	demanded    *core.Demand // last authentication requirements sent to the runtime, or nil
	nextRecord  uint64       // number of the next record to archive
	pinged      []*pingedMon // the other monitors, sorted by name
	claim       claim

	slowCommit time.Duration // see SlowDisk

	enrolment enrolment
	transfers []transfer // leadership transfers waiting for the next leader

	dateOffset osdmap.UnixMilli // the date in the last reply of a leader, minus the monotonic clock; 0 if unknown

	down     downTimes
	lastStep time.Duration // when the last event was handled

	tickAt time.Duration // when the next tick is due
	second time.Duration // time of the last tick, in whole seconds

	term      uint64      // the current leader's term
	leader    wire.Entity // zero if unknown
	hadLeader bool        // a leader has been known since startup
	outdated  bool        // the leader has said that the monitors have lost epochs
	lead      *leader     // nil unless this monitor is the leader

	succession  succession
	faultEvents []FaultEvent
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
	lostLeader := c.leader.IsZero() && c.hadLeader
	if passed > suspendedAfter || lostLeader {
		// pause the auto-out countdown: OSDs cannot boot while this monitor is suspended or there is no leader
		c.down.skip(passed)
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
	case SlowDisk:
		c.slowCommit = ev.Commit
	case FaultEvents:
		c.faultEvents = ev.Events
		if c.lead != nil {
			c.lead.tellFaults()
		}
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

// timer schedules a timer. Timers cannot be cancelled.
func (c *Core) timer(key any, after time.Duration) {
	c.emit(core.SetTimer{Key: key, At: c.now.Mono + after})
}

// tickKey is the key of the periodic timer.
type tickKey struct{}

const tickEvery = 200 * time.Millisecond // tick interval on the leader

// armTick sets the timer for the next tick. A follower only needs to tick once a second.
func (c *Core) armTick() {
	c.tickAt = c.now.Next(tickEvery)
	if c.lead == nil {
		c.tickAt = (c.now.Mono/time.Second + 1) * time.Second
	}
	c.emit(core.SetTimer{Key: tickKey{}, At: c.tickAt})
}

func (c *Core) fired(key any) {
	switch key := key.(type) {
	case tickKey:
		if c.now.After(c.tickAt) { // ignore a stale timer, since timers cannot be cancelled
			c.armTick()
			c.tick()
		}
	case leaderKey:
		if c.lead != nil && c.lead.term == key.term {
			c.lead.fired(key)
		}
	case *commitWait:
		key.end()
	case stopKey:
		c.emit(core.Exit{})
	}
}

// tick runs periodic tasks. Once a second it reports to the leader and republishes the map hint, in case a hint was
// lost.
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

// applied installs a newly applied state and publishes what changed.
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
	c.checkFeatures()
	c.publishLines(old)
	c.archive()
	if c.lead != nil {
		c.lead.applied()
	}
}

// publishHint publishes the newest epoch, the monitor list's version, and the leader.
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

// linesPerHint is the maximum number of cluster log lines in one message.
const linesPerHint = 100

// publishLines publishes new cluster log lines. Lines restored after a restart are not published again.
func (c *Core) publishLines(old *State) {
	if old.version == 0 && c.st.version > 1 {
		c.nextLine = c.st.lines.end()
		return
	}
	if c.st.demandsClients() { // subscribers cannot authenticate, so withhold the log if clients must authenticate
		c.nextLine = c.st.lines.end()
	}
	c.nextLine = max(c.nextLine, c.st.lines.start)
	for c.nextLine < c.st.lines.end() {
		message := &wire.LogLines{}
		for len(message.Lines) < linesPerHint && c.nextLine < c.st.lines.end() {
			line, _ := c.st.lines.at(c.nextLine)
			message.Lines = append(message.Lines, c.st.leads().dated(line))
			c.nextLine++
		}
		c.emit(core.Publish{Type: wire.TypeLogLines, Epoch: c.st.Epoch(), Body: message})
	}
}

// leading handles a change of leader or term. If this monitor is re-elected in a new term, it starts with a fresh
// leader struct, because the leader's unreplicated in-memory state is valid for only one term.
func (c *Core) leading(ev core.Leading) {
	changed := ev.Leader != c.leader
	if hasLeader := ev.Me || !ev.Leader.IsZero(); !c.leader.IsZero() && !hasLeader {
		c.succession = succession{c.leader, max(1, c.now.Mono-ev.Silence)}
	} else if !c.leader.IsZero() && (changed || ev.Term != c.term) {
		c.succession = succession{former: c.leader}
		if ev.Silence > 0 {
			c.succession.lostAt = max(1, c.now.Mono-ev.Silence)
		}
	}
	c.term, c.leader = ev.Term, ev.Leader
	if ev.Me {
		c.leader = c.entity
	}
	c.hadLeader = c.hadLeader || !c.leader.IsZero()
	if c.lead != nil && (!ev.Me || ev.Term != c.lead.term) {
		c.log(core.Info, "no longer the leader", "term", c.lead.term)
		c.lead.end()
		c.lead = nil
	}
	if ev.Me && c.lead == nil {
		c.log(core.Info, "this monitor is now the leader", "term", ev.Term, "epoch", c.st.Epoch())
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

// barrier requests a read barrier from the replicated log, which confirms that this monitor is still the leader, and
// invokes the callback with the outcome.
func (c *Core) barrier(then func(core.Proposed)) {
	t := c.newToken()
	c.proposals[t.N] = then
	c.emit(core.Barrier{Token: t})
}

// changeMembers asks the replicated log to change its membership or transfer leadership.
func (c *Core) changeMembers(change core.ChangeMembers, then func(core.Proposed)) {
	change.Token = c.newToken()
	c.proposals[change.Token.N] = func(p core.Proposed) {
		if c.lead != nil && p.Outcome != core.Committed {
			c.lead.audit.closedUntil = 0 // this monitor remains the leader
		}
		then(p)
	}
	c.emit(change)
}

// stopKey is the key of the timer that bounds a graceful shutdown.
type stopKey struct{}

// stop starts a graceful shutdown.
func (c *Core) stop() {
	if c.stopping {
		return
	}
	c.stopping = true
	if c.lead == nil {
		c.exit()
		return
	}
	if _, ok := successor(c.lead.view()); ok {
		c.lead.flush()
	}
	c.lead.afterAudit(c.exit)
}

// exit hands over leadership, so that the cluster does not have to wait for an election, and then exits.
func (c *Core) exit() {
	if c.lead != nil {
		if next, ok := successor(c.lead.view()); ok {
			c.timer(stopKey{}, 2*time.Second)
			transfer := core.ChangeMembers{Action: core.TransferTo, Member: next}
			c.changeMembers(transfer, func(core.Proposed) { c.emit(core.Exit{}) })
			return
		}
	}
	c.emit(core.Exit{})
}
