package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
)

// Strike is a single injection of a random fault. Its random choices depend only on its kind and number, so it behaves
// the same on the same cluster even when other strikes are dropped to minimize a failing run.
type Strike struct {
	Kind   string        `json:"kind"`
	Number int           `json:"number"`
	At     time.Duration `json:"at"`            // time since Report.Began
	Did    []string      `json:"did,omitempty"` // human-readable list of what it did

	actions      []action
	fromScenario bool // whether a scenario step triggered it
}

// String formats the strike for ParseStrike, such as isolate/3@2.51s.
func (s *Strike) String() string { return eventName(s.Kind, s.Number, s.At) }

// id identifies the strike in the trace and names its random generator. A fault kind's alias yields the same id as its
// canonical name.
func (s *Strike) id() string { return scenario.KindName(s.Kind) + "/" + strconv.Itoa(s.Number) }

// ParseStrike parses a strike that String formatted.
func ParseStrike(text string) (Strike, error) {
	kind, number, at, err := parseEvent(text)
	if err == nil && scenario.KindNamed(kind) == nil {
		err = fmt.Errorf("strike %q: unknown fault kind %q", text, kind)
	}
	return Strike{Kind: kind, Number: number, At: at}, err
}

// eventName formats the name of a strike or operation.
func eventName(name string, number int, at time.Duration) string {
	return fmt.Sprintf("%s/%d@%v", name, number, at)
}

// parseEvent parses a name that eventName formatted.
func parseEvent(text string) (name string, number int, at time.Duration, err error) {
	what, when, _ := strings.Cut(text, "@")
	name, count, _ := strings.Cut(what, "/")
	number, errN := strconv.Atoi(count)
	at, errAt := scenario.ParseDuration(when)
	if errN != nil || errAt != nil || number < 1 {
		return "", 0, 0, fmt.Errorf("%q: expected NAME/NUMBER@TIME, such as crash/3@2.5s", text)
	}
	return name, number, at, nil
}

// injector schedules the random faults, and holds the state that all faults and scenario steps share.
type injector struct {
	reporter
	c        *Cluster
	budget   *budget
	clients  *clientSet
	operator *operator
	needs    *needChecker
	replicas diskRecords

	started       bool
	count         int          // number of faults so far, including those of scenario steps
	withoutEffect int          // how many of those were steps that had no effect; known when the faults end
	pending       int          // number of the faults' delayed steps that have yet to run
	injected      []*Strike    // the random faults so far, in order
	partitions    []*partition // link faults injected by scenario steps, oldest first
	recreating    bool         // whether recreatePool is in progress
	ruleBefore    string       // the first pool's original rule; empty until restrictToClass has run
	retiring      bool         // whether removeWhileAway is in progress

	lagsUntil  time.Duration // when the last message that lagLinks has delayed will have arrived
	contending bool          // whether contend is in progress
	contended  int           // number of operations that contend has started

	disaster  *disaster // nil unless the monitors are being recovered
	disasters int       // number of disasters so far
	monsSince int       // index of the first state after the last disaster
}

// fault is one injection, with its own random generator. Its methods are the building blocks of the functions in
// faultFuncs, which implement the kinds of faults.
type fault struct {
	*injector
	rand   *core.Rand
	strike *Strike // nil for a scenario step, and for the faults that end a run
}

// newFault returns a fault whose random choices depend only on the seed and the name.
func (inj *injector) newFault(name string, s *Strike) *fault {
	return &fault{inj, core.RandFor(inj.c.cfg.Seed, name), s}
}

// start schedules all random faults.
func (inj *injector) start() {
	inj.started = true
	for _, s := range inj.c.plan() {
		inj.c.w.After(s.At, inj.newFault("strike/"+s.id(), s).execute)
	}
}

// plan returns a run's random faults in chronological order. They come from Options.Strikes or are generated
// independently for each fault kind.
func (c *Cluster) plan() []*Strike {
	var all []*Strike
	if c.opt.Strikes != nil {
		for _, s := range c.opt.Strikes {
			all = append(all, &Strike{Kind: s.Kind, Number: s.Number, At: s.At})
		}
	} else {
		for _, f := range c.cfg.Faults {
			r := core.RandFor(c.cfg.Seed, "plan/"+scenario.KindName(f.Kind))
			at := randomDuration(r, 0, 2*f.Every)
			for n := 1; at < time.Duration(c.cfg.Seconds)*time.Second; n++ {
				all = append(all, &Strike{Kind: f.Kind, Number: n, At: at})
				at += randomDuration(r, 0, 2*f.Every)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *Strike) int { return cmp.Compare(a.At, b.At) })
	return all
}

// execute injects the fault, unless the fault phase is over.
func (f *fault) execute() {
	if f.c.faultsEnded {
		return
	}
	f.count++
	f.injected = append(f.injected, f.strike)
	f.recording(func() {
		f.c.w.Note("nemesis", "fault", f.strike.id())
		faultFuncs[scenario.KindLabel(f.strike.Kind)](f)
	})
}

// recording calls the function do and records the events that it notes as actions of the fault.
func (f *fault) recording(do func()) {
	w := f.c.w
	outer := w.onNote
	if f.strike != nil {
		w.onNote = f.record
	}
	do()
	w.onNote = outer
}

// action is one step that a fault performed on one or more nodes.
type action struct {
	after      time.Duration // time since the fault was injected
	node, what string
	to         []string
}

// record adds an action to the fault's Strike.
func (f *fault) record(node, what, text string) {
	if node == "nemesis" {
		return
	}
	s := f.strike
	after := (f.c.w.now - f.c.began - s.At).Round(time.Millisecond)
	for i := range s.actions {
		if d := &s.actions[i]; d.after == after && d.node == node && d.what == what {
			d.to = append(d.to, text)
			return
		}
	}
	s.actions = append(s.actions, action{after, node, what, []string{text}})
}

// describe formats the strike's actions as text and stores them in s.Did. Nodes that did the same thing share a line.
func (s *Strike) describe() {
	s.Did = nil
	for i := 0; i < len(s.actions); i++ {
		d := s.actions[i]
		nodes := d.node
		for ; i+1 < len(s.actions) && s.actions[i+1].sameAs(d); i++ {
			nodes += ", " + s.actions[i+1].node
		}
		line := strings.TrimSpace(nodes + " " + d.what + " " + strings.Join(d.to, ", "))
		if d.after > 0 {
			line = "+" + d.after.String() + " " + line
		}
		s.Did = append(s.Did, line)
	}
}

func (d action) sameAs(other action) bool {
	return d.after == other.after && d.what == other.what && slices.Equal(d.to, other.to)
}

// chance returns true with the given probability, in percent.
func (f *fault) chance(percent int) bool { return f.rand.IntN(100) < percent }

// after calls do after a random delay between lo and hi, and attributes the resulting actions to this fault.
func (f *fault) after(lo, hi time.Duration, do func()) {
	f.pending++
	f.c.w.After(randomDuration(f.rand, lo, hi), func() {
		f.pending--
		f.recording(do)
	})
}

// awaitLastSteps lets the faults that began before the end take their remaining steps, which may disturb the cluster
// once more. The checks that follow assume that nothing does, so an OSD that such a step has started must boot first.
func (inj *injector) awaitLastSteps() {
	if inj.pending > 0 {
		inj.c.runUntil(30*time.Second, func() bool { return inj.pending == 0 })
		inj.c.runUntil(10*time.Second, inj.c.haveAllBooted)
	}
}

// afterUnlessEnded is like after, but does nothing if the fault phase has ended by then, because a later fault
// would never be undone.
func (f *fault) afterUnlessEnded(lo, hi time.Duration, do func()) {
	f.after(lo, hi, func() {
		if !f.c.faultsEnded {
			do()
		}
	})
}

// injectFor calls do to inject faults, and ends those faults after a random time between lo and hi.
func (f *fault) injectFor(lo, hi time.Duration, do func()) { f.after(lo, hi, f.c.w.inject(do)) }

// whenTrue calls do as soon as the condition holds. It gives up once the timeout has expired.
func (f *fault) whenTrue(timeout time.Duration, condition func() bool, do func()) {
	end := f.c.w.now + timeout
	var poll func()
	poll = func() {
		switch {
		case f.c.faultsEnded || f.c.w.now > end:
		case condition():
			f.recording(do)
		default:
			f.c.w.After(10*time.Millisecond, poll)
		}
	}
	poll()
}

// kill crashes a node, and restarts it after a random time.
func (f *fault) kill(o *Node, lo, hi time.Duration) {
	o.Crash(f.chance(30))
	f.after(lo, hi, func() { f.c.restart(o) })
}

// pickOSD picks a random OSD.
func (f *fault) pickOSD() *Node { return f.c.osds[f.rand.IntN(len(f.c.osds))] }

// pickOtherOSD picks a random OSD other than o. It returns o if that is the only OSD.
func (f *fault) pickOtherOSD(o *Node) *Node {
	for {
		if other := f.pickOSD(); other != o || len(f.c.osds) == 1 {
			return other
		}
	}
}

// pickPG picks a random placement group from any pool.
func (f *fault) pickPG() osdmap.PGID { return f.c.pgAt(f.rand.IntN(f.c.pgCount())) }

// pickActing picks a random PG and returns it with its acting set, primary first.
func (f *fault) pickActing() (pg osdmap.PGID, acting []*Node) {
	pg = f.pickPG()
	return pg, f.c.actingNodes(pg)
}

// pickDowntime picks the range for a process's downtime. It often picks a very short one, to simulate a restart by a
// supervisor.
func (f *fault) pickDowntime() (lo, hi time.Duration) {
	switch f.rand.IntN(3) {
	case 0:
		return 20 * time.Millisecond, 400 * time.Millisecond
	case 1:
		return 300 * time.Millisecond, 3 * time.Second
	}
	return 2 * time.Second, 12 * time.Second
}

// endFaults ends all faults and restarts every node that has not been removed permanently.
func (inj *injector) endFaults() {
	inj.c.faultsEnded = true
	c := inj.c
	leftOut := inj.osdsLeftOut()
	c.w.Note("nemesis", "ends", fmt.Sprint(inj.count))
	c.w.HealAll()
	for _, n := range c.w.nodes {
		n.setLeap(0)
	}
	inj.operator.alert()
	inj.endAllTwins()
	c.log.Tune(func(l *LogConfig) { l.Depose, l.Slow = 0, 2*time.Millisecond })
	for _, cl := range inj.clients.all {
		cl.restart()
	}
	inj.awaitLaggards()
	inj.awaitMonitors()
	inj.operator.awaitCommands()
	// Restore the pool settings in case a random fault changed them. If only scenario steps can have changed them,
	// leave them as they are.
	if (c.cfg.Steps == nil && c.real == nil) || c.cfg.hasFault("pool") {
		inj.setPool(c.cfg.Size, c.cfg.MinSize, c.cfg.Lease, func(_ func(objecter.Done), name string, args ...string) { inj.operator.commandUntilDone(name, args...) })
	}
	for _, m := range c.mons {
		m.LateTimers(0)
		m.StickLog(false)
		m.Resume()
		m.Start()
	}
	for id, o := range c.osds {
		c.gone[id] = c.gone[id] || (slices.Contains(leftOut, id) && !o.Up())
		o.onEvent = nil
		o.Unstick()
		o.SlowDisk(0)
		o.limitDisk(0)
		o.Resume()
		c.restart(o)
		name := strconv.Itoa(id)
		if id == c.lost {
			inj.operator.commandUntilDone("osd out", "id", name)
		} else if !slices.Contains(leftOut, id) && c.real == nil { // a map's OSDs keep their weights
			inj.operator.commandUntilDone("osd reweight", "id", name, "weight", "1")
		}
		o.LateTimers(0)
		if c.cfg.hasFault("clock-drift") {
			o.SetRate(0)
		}
		if c.cfg.hasFault("churn") {
			inj.operator.restoreCrushItem(id)
		}
	}
	if c.cfg.hasFault("backlog") {
		inj.operator.endBacklog()
	}
	if c.cfg.hasFault("balance") {
		inj.endBalance()
	}
}

// osdsLeftOut returns the OSDs that do not come back when the faults end.
func (inj *injector) osdsLeftOut() (ids []int) {
	if !inj.c.cfg.keepsOut || inj.c.cfg.Faults != nil || !inj.c.allClean() {
		return nil
	}
	for id := range inj.c.osds {
		if !inj.c.state().Map().IsIn(osdmap.OSDID(id)) {
			ids = append(ids, id)
		}
	}
	return ids
}
