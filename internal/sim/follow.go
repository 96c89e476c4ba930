package sim

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/internal/view/pgview"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// follower records the messages and the state of one PG for the web UI, without affecting the run. The World calls it
// after each event, and for each message. A World has a follower only while the web UI shows the PG.
type follower struct {
	r      *Running
	c      *Cluster
	pg     osdmap.PGID
	allPGs []osdmap.PGID // nil unless FollowAll has started it
	object string
	osds   []*Node // the OSDs that take part in the PG, or have done so while it was followed

	flights []*flight              // the messages that are in flight, oldest first
	unsent  []*flight              // the messages that the next tape lists
	lastID  int                    // of the newest message
	hinted  map[*Node]osdmap.Epoch // the newest epoch that has been announced to each node; never iterated

	inputs   []stateInput     // what state was computed from
	scratch  []stateInput     // reused after each event, to compare with inputs
	state    *pgview.Snapshot // the current state
	recorded *pgview.Snapshot // the state at the newest instant

	news      prominence    // of what has happened since the newest instant
	newsSince time.Duration // when news was last raised
	instants  []pgview.Instant
	untold    prominence // of the instants that the next tape lists
}

// prominence is how the web UI treats a message or a change.
type prominence uint8

const (
	unrelated prominence = iota // it does not concern the PG
	periodic                    // it is shown only on request, like a heartbeat
	routine                     // it is folded into one line with others of its kind, like a map fetch
	notable
)

// maxTape limits the instants and the messages on a tape. If the tape is not fetched, its older half is dropped.
const maxTape = 20_000

// reactionTime is how long an instant is put off while daemons have events to handle. It exceeds the delay of a turn,
// so that a message's arrival and its effects are shown together.
const reactionTime = 40 * time.Microsecond

// Follow starts to record one PG for Tape, in place of any other. The PG is given by its id or, if that is empty, by
// one of its objects. If both are empty, Follow stops recording.
func (l *Live) Follow(pg, pool, object string) error {
	c := l.run.c
	c.w.follower = nil
	if pg == "" && object == "" {
		return nil
	}
	if l.report != nil {
		return errors.New("the run has ended: start it again to follow a PG")
	}
	id, err := osdmap.ParsePGID(pg)
	if pg == "" {
		in, err := l.Pool(pool)
		if err != nil {
			return err
		}
		id = in.Pool.PGOf(in.key(object).Hash)
	} else if err != nil || !c.state().Map().HasPG(id) {
		return fmt.Errorf("there is no PG %q: expected an id such as 1.0", pg)
	}
	f := &follower{r: l.run, c: c, pg: id, object: object}
	f.start()
	return nil
}

// start records the current state, and attaches the follower to the World.
func (f *follower) start() {
	c := f.c
	f.hinted, f.news = make(map[*Node]osdmap.Epoch), notable
	for _, n := range c.w.nodes {
		f.hinted[n] = c.state().Epoch()
	}
	f.findOSDs()
	f.findFlights()
	f.updateState()
	f.addInstant()
	c.w.follower = f
}

// Tape runs the simulation until something happens to the followed PG, or until Now reaches the given time. It returns
// what has been recorded since the previous call. Heartbeats count only if heartbeats is set.
func (l *Live) Tape(until time.Duration, heartbeats bool) (*pgview.Tape, error) {
	c := l.run.c
	f, isFollowing := c.w.follower.(*follower)
	if !isFollowing {
		return nil, errors.New("no PG is being followed")
	}
	enough := routine
	if heartbeats {
		enough = periodic
	}
	end := c.began + min(until, LongestLive)
	for f.untold < enough && c.w.now < end {
		c.w.Run(min(end, c.w.nextEvent()))
		if c.w.halted {
			break
		}
	}
	if c.w.now < end { // the web UI knows times only in whole microseconds
		c.w.Run(f.timeOf(f.micros(c.w.now)))
	}
	return f.tape(), nil
}

// nextEvent returns the time of the next event.
func (w *World) nextEvent() time.Duration {
	if len(w.queue.heap) == 0 {
		return w.now + LongestLive
	}
	return w.queue.heap[0].at
}

// micros converts a time to the scale of a tape.
func (f *follower) micros(at time.Duration) int64 {
	return (at - f.c.began + time.Microsecond - 1).Microseconds()
}

func (f *follower) timeOf(us int64) time.Duration {
	return f.c.began + time.Duration(us)*time.Microsecond
}

// tape hands over what has been recorded.
func (f *follower) tape() *pgview.Tape {
	pool := f.pool()
	t := &pgview.Tape{PG: f.pg.String(), Pool: pool.Name, K: int(pool.K), MinSize: int(pool.MinSize),
		Object: f.objectIn(&pool), NowUS: f.micros(f.c.w.now), Instants: f.instants,
		GraceUS: f.c.cfg.Grace.Microseconds()}
	for _, fl := range f.unsent {
		t.Messages = append(t.Messages, fl.Envelope)
		fl.isListed = false
	}
	f.instants, f.unsent, f.untold = nil, nil, unrelated
	return t
}

func (f *follower) pool() osdmap.Pool {
	pool, _ := f.c.state().Map().Pool(f.pg.Pool)
	return pool
}

// objectIn returns an object of the PG that steps can write: the one that the user has named if possible, and
// otherwise the first of x, x1, x2 and so on. It returns "" if the pool has been removed.
func (f *follower) objectIn(pool *osdmap.Pool) string {
	if !f.c.state().Map().HasPG(f.pg) {
		return ""
	}
	fits := func(name string) bool {
		return name != "" && !scenario.IsWorkloadObject(name) && pool.PGOf(placement.Object{Name: name}.Hash(pool)) == f.pg
	}
	for i := 0; !fits(f.object); i++ {
		f.object = "x"
		if i > 0 {
			f.object += strconv.Itoa(i)
		}
	}
	return f.object
}

// note records that something has happened.
func (f *follower) note(p prominence) {
	if p > f.news {
		f.news, f.newsSince = p, f.c.w.now
	}
}

// afterEvent looks for changes, and adds an instant once the daemons have reacted to them.
func (f *follower) afterEvent() {
	w := f.c.w
	f.updateFlights()
	f.updateState()
	if f.news == unrelated {
		return
	}
	isReacting := w.now < f.newsSince+reactionTime && f.hasBusyNode()
	isLastOfMicrosecond := w.nextEvent() > f.timeOf(f.micros(w.now))
	if !isReacting && isLastOfMicrosecond {
		f.addInstant()
	}
}

// hasBusyNode reports whether one of the nodes that are shown is about to handle an event.
func (f *follower) hasBusyNode() bool {
	for n := range f.nodes {
		if n.Up() && n.process.turnScheduled {
			return true
		}
	}
	return false
}

// nodes iterates over the nodes that are shown. The operator's client executes the put and get steps.
func (f *follower) nodes(yield func(*Node) bool) {
	for _, group := range [][]*Node{{f.r.operator.n}, f.c.mons, f.osds} {
		for _, n := range group {
			if !yield(n) {
				return
			}
		}
	}
}

func (f *follower) addInstant() {
	if len(f.instants) >= maxTape {
		f.instants, f.recorded = f.instants[maxTape/2:], nil
	}
	instant := pgview.Instant{US: f.micros(f.c.w.now), Quiet: f.news == periodic, Routine: f.news == routine}
	if f.state != f.recorded {
		instant.State, f.recorded = f.state, f.state
	}
	f.instants = append(f.instants, instant)
	f.untold, f.news = max(f.untold, f.news), unrelated
}
