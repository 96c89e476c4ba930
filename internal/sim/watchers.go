package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/history"
	"zeph/pkg/wire"
)

// watching is the watch and notify workload. It exists only if the scenario sets workload.watchers.
type watching struct {
	watchers  []*watcher
	notifiers []*notifier
	sent      int // notifies sent so far, used to number their payloads
	succeeded int
	lapses    int
	stopped   bool // the final check is done, so the watchers no longer renew their watches
}

// watcher is a client that watches one of the workload's objects. It models an application that loops over
// client.Pool.Watch.
type watcher struct {
	*client
	rand   *core.Rand
	object string

	// The remaining fields belong to the current incarnation.
	state    *objecter.WatchState
	since    time.Duration   // when the watch last started; 0 while the watch is lapsed
	version  wire.PGVersion  // newest object version that the watch has reported
	received map[string]bool // by payload; true once the notify is acknowledged
	handling bool            // the application is handling a notify
	// missed is the payload of a notify that succeeded without this watcher's acknowledgment. If it is set, the
	// watcher's next event must be a lapse.
	missed string
}

// notifier is a client that sends a notify every notifyEvery, without waiting for the previous one.
type notifier struct {
	*client
	rand    *core.Rand
	pending int // notifies of the current incarnation that have no result yet
}

const (
	notifyEvery    = 200 * time.Millisecond // the two notifiers together send ten notifies a second
	watchedObjects = 2
)

// addWatchers adds the watchers and notifiers. Half of them get no hints about new maps, so they keep talking to the
// old primary after it has been replaced.
func (cs *clientSet) addWatchers() {
	add := func(name string, i int) (*client, *core.Rand) {
		name = fmt.Sprint(name, i)
		cl := cs.add(name, i%2 == 0)
		cl.readsPerMillion = 1_000_000 // any operations that the "load" fault adds to this client are reads
		cs.all = append(cs.all, cl)
		return cl, core.RandFor(cs.c.cfg.Seed, name)
	}
	objects := min(watchedObjects, cs.c.cfg.Workload.Objects)
	for i := range cs.c.cfg.Workload.Watchers {
		w := &watcher{object: fmt.Sprint("reg.", i/2%objects)}
		w.client, w.rand = add("watcher", i)
		w.onStart = w.begin
		cs.watching.watchers = append(cs.watching.watchers, w)
	}
	for i := range min(2, 2*cs.c.cfg.Workload.Watchers) {
		n := new(notifier)
		n.client, n.rand = add("notifier", i)
		n.onStart = func() {
			n.pending = 0
			n.keepNotifying()
		}
		cs.watching.notifiers = append(cs.watching.notifiers, n)
	}
}

// begin starts a new watch.
func (w *watcher) begin() {
	w.state, w.received = new(objecter.WatchState), map[string]bool{}
	w.since, w.handling, w.missed = 0, false, ""
	w.renew()
}

// renew waits for the next events and handles them.
func (w *watcher) renew() {
	if w.set.watching.stopped {
		return
	}
	w.submit(func(t core.Token) core.Event {
		return objecter.Watch{Token: t, Object: w.c.objectNamed(w.object), State: w.state}
	}, func(d objecter.Done) {
		if d.Err != nil { // the watch could not start, so the application tries again
			w.c.w.Note(w.n.name, "watch failed", d.Err.Error())
			w.since = 0
			w.after(100*time.Millisecond, w.begin)
			return
		}
		for _, ev := range d.Body.([]objecter.WatchEvent) {
			w.checkEvent(&ev)
			if ev.Kind == objecter.WatchNotified { // a notify is always the last event in the list
				w.handling = true
				w.after(w.pickHandlingTime(), func() { w.acknowledge(&ev) })
				return
			}
		}
		w.renew()
	})
}

// pickHandlingTime returns how long the application takes to handle a notify. In a run with random faults, it sometimes
// takes so long that the watch lapses.
func (w *watcher) pickHandlingTime() time.Duration {
	if w.rand.IntN(200) == 0 && len(w.c.cfg.Faults) > 0 && !w.stopped {
		return randomDuration(w.rand, 0, 7*time.Second)
	}
	return randomDuration(w.rand, 0, time.Millisecond)
}

func (w *watcher) acknowledge(ev *objecter.WatchEvent) {
	w.received[string(ev.Payload)], w.handling = true, false
	w.state.Acknowledge(ev.Notify, ev.Payload)
	w.renew()
}

// checkEvent records an event, and checks it against the earlier ones (I13).
func (w *watcher) checkEvent(ev *objecter.WatchEvent) {
	c, payload := w.c, string(ev.Payload)
	c.w.trace.begin(c.w.now, w.n.name, "watch").str("type", ev.Kind.String()).
		str("object", w.object).str("value", payload).end(nil)
	if w.missed != "" && ev.Kind != objecter.WatchLapsed {
		w.lost(w.missed)
	}
	w.missed, w.version = "", ev.Version
	switch ev.Kind {
	case objecter.WatchStarted:
		w.since = c.w.now
	case objecter.WatchLapsed:
		w.since = 0
		w.set.watching.lapses++
	case objecter.WatchNotified:
		if _, again := w.received[payload]; again {
			w.set.violation("a notify is delivered twice (I13)", w.n.name+": "+payload, c.objectSubject(w.object))
		}
		w.received[payload] = false
	}
}

func (w *watcher) lost(payload string) {
	text := fmt.Sprintf("%s succeeded, but %s has not acknowledged it and its watch has not lapsed", payload, w.n.name)
	w.set.violation("a notify is lost (I13)", text, w.c.objectSubject(w.object))
}

func (n *notifier) keepNotifying() {
	n.after(notifyEvery, func() {
		if n.stopped {
			return
		}
		if !n.set.idle {
			n.notify(pick(n.rand, n.set.watching.watchers...).object, func(objecter.Done) {})
		}
		n.keepNotifying()
	})
}

// notify sends a notify with a unique payload, and checks its result.
func (n *notifier) notify(object string, then func(objecter.Done)) {
	c := n.c
	n.set.watching.sent++
	n.pending++
	payload, began := fmt.Sprint("notify ", n.set.watching.sent), c.w.now
	const timeout = 20 * time.Second
	n.submit(func(t core.Token) core.Event {
		return objecter.Notify{Token: t, Object: c.objectNamed(object), Payload: []byte(payload), Timeout: timeout}
	}, func(d objecter.Done) {
		n.pending--
		c.w.trace.begin(c.w.now, n.n.name, "notified").str("object", object).str("value", payload).
			text("error", errorText(d.Err)).end(nil)
		if d.Err == nil {
			n.set.watching.succeeded++
			n.set.checkNotify(object, payload, began)
		}
		then(d)
	})
}

// checkNotify checks a successful notify. Every watch that started before the notify must either have acknowledged it,
// or have lapsed according to the watcher's own clock (I13).
func (cs *clientSet) checkNotify(object, payload string, began time.Duration) {
	for _, w := range cs.watching.watchers {
		switch {
		case w.object != object || !w.n.Up() || w.since == 0 || w.since > began || w.received[payload]:
		case w.state.IsValid(w.n.Time()):
			w.lost(payload)
		default:
			w.missed = payload
		}
	}
}

// checkWatchers checks that every watch works after the faults: it replies to a notify, and knows the final version of
// its object (I13). It then stops the watchers.
func (cs *clientSet) checkWatchers() {
	all := cs.watching.watchers
	if len(all) == 0 {
		return
	}
	const timeout = 30 * time.Second
	// A watcher handles one notify for each round trip, so a distant one may still have the workload's backlog, behind
	// which another notify would time out. Those notifies end within their own timeout.
	isBusy := func(n *notifier) bool { return n.pending > 0 }
	cs.c.runUntil(timeout, func() bool { return !slices.ContainsFunc(cs.watching.notifiers, isBusy) })
	unsettled := func(w *watcher) bool { return w.handling || !w.state.IsValid(w.n.Time()) }
	cs.c.runUntil(timeout, func() bool { return !cs.hasOperations() && !slices.ContainsFunc(all, unsettled) })
	n, open := cs.watching.notifiers[0], 0
	for _, w := range all {
		open++
		n.notify(w.object, func(d objecter.Done) {
			reply, _ := d.Body.(*wire.NotifyReply)
			replied := func(r wire.Watcher) bool { return r.GID == w.n.GID() && w.received[string(r.Reply)] }
			if d.Err != nil || !slices.ContainsFunc(reply.Watchers, replied) {
				text := fmt.Sprintf("%s has not replied to a notify after the faults: %s", w.n.name, errorText(d.Err))
				cs.violation("a watch is stuck (I13)", text, cs.c.objectSubject(w.object))
			}
			open--
		})
	}
	if !cs.c.runUntil(timeout, func() bool { return open == 0 }) {
		cs.violation("a watch is stuck (I13)", "a notify after the faults has outlived its timeout")
	}
	for _, w := range all {
		cs.checkWatchedVersion(w)
	}
	cs.watching.stopped = true
}

// checkWatchedVersion checks that a watcher learns the version that a read of its object returns.
func (cs *clientSet) checkWatchedVersion(w *watcher) {
	var read *wire.ReadReply
	var err error
	done := false
	stat := func() {
		done = false
		w.submit(func(t core.Token) core.Event {
			return objecter.Read{Token: t, Object: cs.c.objectNamed(w.object), Steps: []wire.Step{{Op: wire.StepStat}}}
		}, func(d objecter.Done) {
			read, _ = d.Body.(*wire.ReadReply)
			done, err = true, d.Err
		})
	}
	agrees := func() bool { return done && (read == nil || read.Version == w.version) }
	stat()
	if !cs.c.runUntil(15*time.Second, agrees) && done {
		stat() // a rollback may have changed the object in the meantime
	}
	switch isAgreed := cs.c.runUntil(time.Second, agrees); {
	case !done || (outcomeFor(err) != history.Done && outcomeFor(err) != history.Missing):
		text := fmt.Sprintf("%s cannot stat %s after the faults: %s", w.n.name, w.object, cmp.Or(errorText(err), "no reply"))
		cs.violation(unreadable, text, cs.c.objectSubject(w.object))
	case !isAgreed:
		text := fmt.Sprintf("%s knows version %v, but the object has %v", w.n.name, w.version, read.Version)
		cs.violation("a change is not reported (I13)", text, cs.c.objectSubject(w.object))
	}
}
