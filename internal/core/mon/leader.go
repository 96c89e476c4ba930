package mon

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon/health"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/paged"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// leader is the part of a monitor that runs only while the monitor is the leader. It plans changes based on requests
// and its view of the cluster, and proposes them to the replicated log. It is initialized from the replicated state
// only, and anything that it keeps in memory is discarded at the end of the term (protocol 15.5).
type leader struct {
	c     *Core
	term  uint64
	ready bool // all entries from earlier terms have been applied

	queue        []intent // intents for the next draft
	inflight     *draft   // proposed draft awaiting its outcome, or nil
	gathering    bool     // the mon_osd_gather timer is running
	continueSent bool     // a core.Continue is pending and will trigger a flush

	questions       []question    // requests waiting for a barrier
	barrierUnderWay bool          // a barrier is in flight
	lastBarrier     time.Duration // when the last barrier ended

	soft       *softstate.State   // unreplicated state built from the reports of daemons and clients
	mappings   softstate.Mappings // current mapping of every PG
	viewed     *State             // state from which settings, modes, noOut, fitted, sites and tree were computed
	settings   softstate.Settings
	modes      map[osdmap.PoolID]string // autoscale modes
	noOut      []string                 // OSDs and buckets with the noout flag
	omapQuotas map[osdmap.PoolID]uint64 // each pool's byte quota, if omaps count toward it; see omapQuotaKey
	fitted     map[osdmap.OSDID]crush.Weight
	sites      map[osdmap.OSDID]softstate.Site
	tree       *softstate.Tree

	// These fields are cached like the ones above; see the methods of State with the same names.
	unconfirmed osdmap.Epoch
	ahead       map[osdmap.OSDID]osdmap.Epoch
	recovered   bool
	balancerOn  bool
	orphans     map[osdmap.OSDID]softstate.OrphanRecord
	splitBrains map[osdmap.OSDID]softstate.SplitBrain

	dated   *State           // the state from which datedAt was computed
	datedAt osdmap.UnixMilli // see lastDate

	poolKeyMons map[string]bool // monitors that have reported pool key support in this term

	upmapsReviewed bool // the map's upmaps have been checked in this term
	balancer       balancer
	autoscaler     autoscaler

	live liveStats

	reportsSinceTick int // number of failure reports; see checkedReports

	chaosHeard time.Duration // when a chaos run last reported; 0 if none has in this term

	joins      joins // boots being batched
	membership membership
	audit      audit
	pages      *paged.Cache // large replies that clients fetch page by page
	checker    health.Checker
	watch      health.Watch
	story      story

	watchedSecond time.Duration // time of the last health comparison, in whole seconds
	nextPeriod    time.Duration // when the ticket clock next advances (see ticketLife)
	silentStayUp  string        // why unresponsive OSDs are not being marked down; empty if there are none
}

func newLeader(c *Core, term uint64) *leader {
	l := &leader{c: c, term: term, soft: softstate.New(term, c.now.Mono), audit: newAudit(c.now.Mono)}
	l.live.addr = c.cfg.Reports
	l.pages = paged.NewCache(pageCacheBytes)
	l.poolKeyMons = make(map[string]bool)
	l.membership = membership{c: c, lead: l, changes: make(map[wire.Asker][]asker)}
	return l
}

// prepare activates the leader once all entries from earlier terms have been applied. The wait is needed because the
// replicated log may announce leadership before applying them (protocol 17).
func (l *leader) prepare() {
	if l.ready {
		return
	}
	l.c.barrier(func(p core.Proposed) {
		switch {
		case l.c.lead != l:
		case p.Outcome == core.Committed:
			l.start()
		default:
			l.c.timer(leaderKey{l.term, "again"}, 50*time.Millisecond)
		}
	})
}

// start activates the leader. In a new cluster, it proposes the first entry.
func (l *leader) start() {
	if l.ready {
		return
	}
	l.ready, l.soft.Since = true, l.c.now.Mono
	l.soft.HasPredecessor = l.c.st.m != nil
	l.applied()
	if l.c.st.m == nil {
		l.enqueue(&createCluster{}, urgent)
	} else {
		l.story.election = l.electionText()
	}
	l.flush()
	l.answerQuestions()
}

// end fails all queued requests when the term ends; none of them has taken effect. Requests in the draft that has
// already been proposed keep waiting for its outcome.
func (l *leader) end() {
	for _, in := range l.queue {
		in.cancel(l, l.c.noLeader())
	}
	for _, b := range l.joins.waiting {
		b.cancel(l, l.c.noLeader())
	}
	for _, q := range l.questions {
		l.c.fail(q.asker, l.c.noLeader())
	}
	l.membership.end()
	l.queue, l.questions = nil, nil
}

// ask authorizes and executes a request to the leader. If authorization fails, it checks again after a barrier, because
// this monitor may not have applied the latest changes to the auth database yet.
func (l *leader) ask(a asker, typ wire.Type, body any) {
	if l.rejectForHungDisk(a, body) {
		return
	}
	cmd, isCommand := body.(*wire.Command)
	if isOld := isCommand && !l.ready && l.c.cfg.Auth != nil; !isOld && l.c.st.admit(&a, typ, body) == nil {
		l.carryOut(a, body)
		return
	}
	decide := func() {
		if err := l.c.st.admit(&a, typ, body); err != nil {
			l.noteUnknownKey(&a)
			l.refused(&a, err)
			return
		}
		l.carryOut(a, body)
	}
	if isCommand && l.skipsBarrier(cmd) { // a watcher keeps polling after its key is revoked
		decide()
		return
	}
	l.afterBarrier(a, decide)
}

// noteUnknownKey records for health that an OSD is locked out, if that is why its request was rejected.
func (l *leader) noteUnknownKey(a *asker) {
	st := l.c.st
	if osd, isOSD := a.entity.Number(wire.OSD); isOSD && st.identify(a.entity, a.who).proof == proofUnknown {
		l.soft.NoteUnknownKey(osdmap.OSDID(osd), st.auth.entity(a.name()) != nil, l.c.now.Mono)
	}
}

// carryOut executes an authorized request.
func (l *leader) carryOut(a asker, body any) {
	if id := l.c.st.identify(a.entity, a.who); id.isProven() {
		l.audit.noteUsed(l.c.st, l.date(), a.name())
		if osd, isOSD := a.entity.Number(wire.OSD); isOSD {
			l.soft.NoteKnownKey(osdmap.OSDID(osd))
		}
	}
	if cmd, ok := body.(*wire.Command); ok {
		l.command(a, cmd)
		return
	}
	if !l.ready || l.c.st.m == nil {
		l.c.fail(a, wire.NoQuorum.Errorf("%v has just become the leader and is not ready yet", l.c.entity))
		return
	}
	switch body := body.(type) {
	case *wire.TicketAsk:
		l.afterSharedBarrier(a, func() { l.ticket(a, body) })
	case *wire.GetMaps:
		l.c.getMaps(a, body)
	case *wire.Boot:
		switch {
		case !l.checkSender(a, body.OSD), !l.checkRelease(a, body.Protocol, body.Software):
		case body.Epoch > l.c.st.Epoch():
			l.afterBarrier(a, func() { l.bootWithNewerMap(a, body) })
		default:
			l.boot(a, body)
		}
	case *wire.UpThru:
		if l.checkSender(a, body.OSD) {
			l.enqueue(&upThru{askers: []asker{a}, osd: body.OSD, gid: body.GID, want: body.Want}, urgent)
		}
	case *wire.Goodbye:
		if l.checkSender(a, body.OSD) {
			l.enqueue(&goodbye{asker: a, osd: body.OSD, gid: body.GID}, urgent)
		}
	case *wire.PGTemp:
		if l.checkSender(a, body.OSD) {
			l.enqueue(&pgTemp{asker: a, ask: body}, gathered)
		}
	case *wire.Failure:
		if l.checkSender(a, body.OSD) {
			l.failure(a, body)
		}
	case *wire.Beacon:
		if l.checkSender(a, body.OSD) && l.checkRunningRelease(a, body) {
			l.beacon(a, body)
		}
	case *wire.CutOff:
		l.c.reply(a, &wire.Done{Epoch: l.c.st.Epoch()}, nil)
		l.soft.CutOff(l.c.st.m, l.c.now, a.key.GID, body)
	default:
		l.c.fail(a, wire.NoHandler.Errorf("the leader does not serve %T", body))
	}
}

// follow handles a follower's periodic report.
func (l *leader) follow(a asker, f *wire.Follow) {
	if a.entity == entityOf(f.Name) {
		l.soft.Follow(l.c.now, f)
		l.soft.Mons[f.Name].Lacks = a.lacks
		l.poolKeyMons[f.Name] = f.PoolKeys
	}
	v := l.view()
	l.c.reply(a, &wire.Followed{Term: l.term, Epoch: l.c.st.Epoch(), Outdated: v.IsOutdated(), Date: v.Now.Wall}, nil)
}

// checkSender reports whether a message about OSD id came from that OSD. If not, it rejects the message.
func (l *leader) checkSender(a asker, id osdmap.OSDID) bool {
	if a.entity.String() == id.String() {
		return true
	}
	l.c.fail(a, wire.Denied.Errorf("%v must not send messages on behalf of %v", a.entity, id))
	return false
}

// applied updates the leader after a state change.
func (l *leader) applied() {
	if l.c.st.m == nil || !l.ready {
		return
	}
	updateMappings(&l.mappings, l.c.st)
	l.soft.Update(l.c.st.m, l.c.now)
	l.soft.NoteSwitchovers(&l.mappings, l.c.now.Mono)
}

// tick runs the leader's periodic tasks.
func (l *leader) tick() {
	if !l.ready || l.c.st.m == nil {
		return
	}
	l.pages.Expire(l.c.now.Mono)
	l.membership.retryRemovals()
	v := l.view() // the view stays valid below, because queued intents do not change the state until they are applied
	if v.MayConfirm() {
		l.enqueue(confirmation{}, urgent)
	}
	l.reportsSinceTick = 0
	l.markReportedDown(v)
	l.markSilentDown(v)
	l.markOut(v)
	l.updateFullness(v)
	l.watchWeights(v)
	if len(resizingPools(v.Map)) > 0 {
		l.enqueue(&resize{}, urgent)
	}
	l.balance(v)
	l.autoscale(v)
	l.trim()
	l.watchDate()
	l.probeSlowDisks(v)
	l.watchHealth(v)
	l.beginAuthWhenReady()
	l.countTicketTime()
	l.writeNotes()
}

// afterPause extends the deadlines of all OSDs and monitors if this core stalled for more than a second. passed is the
// time since the last event.
func (l *leader) afterPause(passed time.Duration) {
	if passed > tickEvery+time.Second {
		l.soft.Resume(l.c.now.Mono)
	}
}

// question is a request whose reply must wait until this monitor has confirmed that it is still the leader (protocol
// 14.3).
type question struct {
	asker
	answer func() // sends the reply or fails the request
	// mayShare lets a resend use the barrier of an earlier attempt, which also started after the client's call did.
	// Otherwise a barrier that takes longer than the client waits for one attempt would never be of any use.
	mayShare bool
}

// afterBarrier calls answer once a barrier confirms that this monitor is still the leader. If the barrier fails, the
// request fails too.
func (l *leader) afterBarrier(a asker, answer func()) {
	l.questions = append(l.questions, question{asker: a, answer: answer})
	l.answerQuestions()
}

// afterSharedBarrier is afterBarrier for a client's request, whose resends keep its request id.
func (l *leader) afterSharedBarrier(a asker, answer func()) {
	l.questions = append(l.questions, question{asker: a, answer: answer, mayShare: a.key.Request != 0})
	l.answerQuestions()
}

// takeResends removes and returns the waiting questions that may share the barrier of the asked ones.
func (l *leader) takeResends(asked []question) (resends []question) {
	keys := make(map[wire.Asker]bool, len(asked))
	for _, q := range asked {
		keys[q.key] = true
	}
	l.questions = slices.DeleteFunc(l.questions, func(q question) bool {
		isResend := q.mayShare && keys[q.key]
		if isResend {
			resends = append(resends, q)
		}
		return isResend
	})
	return resends
}

// refuse rejects a request based on the current state. Even a rejection needs a barrier, because a deposed leader might
// reject a request that the cluster would accept.
func (l *leader) refuse(a asker, err *wire.Error) {
	l.afterBarrier(a, func() { l.c.fail(a, err) })
}

// answerQuestions issues a single barrier for all requests waiting in l.questions, and replies to them when it
// completes.
func (l *leader) answerQuestions() {
	if l.barrierUnderWay || len(l.questions) == 0 || !l.ready {
		return
	}
	asked := l.questions
	l.questions, l.barrierUnderWay = nil, true
	l.c.barrier(func(p core.Proposed) {
		l.barrierUnderWay, l.lastBarrier = false, l.c.now.Mono
		if p.Outcome == core.Committed && len(l.questions) > 0 {
			asked = append(asked, l.takeResends(asked)...)
		}
		for _, q := range asked {
			if p.Outcome == core.Committed {
				q.answer()
			} else {
				l.c.fail(q.asker, l.c.noLeader())
			}
		}
		if l.c.lead == l {
			l.answerQuestions()
		}
	})
}
