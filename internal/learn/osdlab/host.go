package osdlab

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Limits on what the OSDs together may do within floodPeriod of virtual time. protocol.md states them.
const (
	floodPeriod = 5 * time.Second
	mostEvents  = 50_000   // the model solutions need a few hundred
	mostTraffic = 32 << 20 // bytes of events, effects and debug output
)

// bytesPerEvent is the traffic that takes about as long to process as a small event.
const bytesPerEvent = 1000

// host is the machine of one OSD: the student's process, and its store.
type host struct {
	run  *run
	id   int
	name string

	process program // nil while the OSD is down
	hasRun  bool
	epoch   int    // the newest epoch that the process has been given
	shown   string // the value of the latest "show" effect
	armed   *step  // the crash that is waiting for an effect
	fuse    int    // how many effects it still lets pass
	life    *life  // nil unless the run is audited

	durable      changes
	unsynced     []changes
	stores       int // number of transactions so far; the last ones are those in unsynced
	syncTime     time.Duration
	lastSynced   int // the value of stores at the last sync
	stalled      bool
	syncsLeft    int // how many syncs complete before a stall takes effect
	stalledSyncs []func()
}

// flood measures the OSDs' activity in the current floodPeriod.
type flood struct {
	since         time.Duration
	events, bytes int
}

// start starts a process, and gives it the disk and the newest map.
func (h *host) start() {
	r := h.run
	if h.process, r.err = r.launchProgram(r.ctx); r.err != nil {
		return
	}
	r.starts++
	if r.gone == h {
		r.gone = nil
	}
	switch {
	case h.hasRun:
		r.note(essential, "restarts", h.name)
	case h.id >= poolSize:
		r.note(essential, "is added, with an empty disk", h.name)
	default:
		r.note(minor, "starts", h.name)
	}
	h.hasRun = true
	if r.audited {
		h.life = new(life)
		r.lives = append(r.lives, h.life)
	}
	h.handle(&event{kind: "start", disk: maps.Clone(h.durable)})
	h.follow(len(r.intervals))
}

func (h *host) stopProcess() {
	if h.process != nil {
		h.process.stop()
	}
	h.process = nil
}

// handle gives an event to the process, if there is one, and executes its effects.
func (h *host) handle(ev *event) {
	r, p := h.run, h.process
	if p == nil || r.isOver() {
		return
	}
	ev.osd, ev.now = h.id, r.now.Milliseconds()
	re := p.react(ev)
	for _, text := range re.debug {
		r.note(printed, "prints: "+text, h.name)
	}
	h.life.add(ev, re.effects)
	if r.now > r.flood.since+floodPeriod {
		r.flood = flood{since: r.now}
	}
	r.flood.events++
	r.flood.bytes += re.bytes
	r.work += 1 + re.bytes/bytesPerEvent
	r.longWait.count(ev, re.bytes)
	switch {
	case re.failure != nil:
		r.fail(re.failure)
	case r.flood.events > mostEvents || r.flood.bytes > mostTraffic:
		r.fail(&Failure{
			Why: fmt.Sprintf("The OSDs flooded the simulator: within %s they caused %d events and %d MiB of traffic and debug output.",
				seconds(r.now-r.flood.since), r.flood.events, r.flood.bytes>>20),
			Try:    "Look for messages that answer each other forever, timers that multiply, and resends that never stop.",
			costly: true,
		})
	}
	for _, e := range re.effects {
		// An effect may trigger a crash of this very process, which then never gets to its later effects.
		if r.isOver() || h.process != p {
			return
		}
		if err := h.execute(e); err != nil {
			r.fail(ev.brokeProtocol(e.line, err))
		}
		h.afterEffect(e)
	}
}

// execute executes an effect. An error means that the program broke the protocol.
func (h *host) execute(e *effect) error {
	r := h.run
	switch e.Effect {
	case "send":
		if e.To < 0 || e.To >= mostOSDs || (e.To >= poolSize && !r.rejoins) {
			return fmt.Errorf("there is no osd.%d", e.To)
		}
		r.communicates = r.communicates || e.To != h.id
		r.send(&packet{from: h.id, to: e.To, body: e.Message, arrive: func() {
			r.hosts[e.To].handle(&event{kind: "message", from: h.id, message: e.Message})
		}})
	case "reply":
		i := slices.Index(nodeNames[c1:], e.Client)
		if i < 0 || e.ID < 1 || e.ID > int64(len(r.clients[i].requests)) {
			return fmt.Errorf("%q has not sent a request with the id %d", e.Client, e.ID)
		}
		return r.clients[i].replied(h, r.clients[i].requests[e.ID-1], e.Value)
	case "timer":
		if e.MS < 1 || e.MS > time.Hour.Milliseconds() {
			return errors.New("a timer must be between 1 ms and an hour")
		}
		h.after(r.timerDelay(h.id, time.Duration(e.MS)*ms), func() { h.handle(&event{kind: "timer", id: e.ID}) })
	case "store":
		h.unsynced = append(h.unsynced, e.Set)
		h.stores++
		if !r.quiet {
			r.note(minor, "stores "+strings.Join(slices.Sorted(maps.Keys(e.Set)), ", "), h.name)
		}
	case "sync":
		h.sync(e.ID)
	case "show":
		h.shown = *e.Value
	}
	return nil
}

// sync makes the stores so far durable after a while, and then tells the process.
func (h *host) sync(id int64) {
	upTo := h.stores
	complete := func() {
		if n := len(h.unsynced) - (h.stores - upTo); n > 0 {
			h.persist(n)
			h.run.note(minor, "has synced", h.name)
		}
		h.handle(&event{kind: "synced", id: id})
	}
	if h.stalled && upTo > h.lastSynced { // a sync with nothing to write is not affected
		h.syncsLeft--
	}
	h.lastSynced = upTo
	if h.stalled && h.syncsLeft < 0 {
		h.stalledSyncs = append(h.stalledSyncs, complete)
	} else {
		h.after(h.syncTime, complete)
	}
}

// resumeDisk ends a stall.
func (h *host) resumeDisk() {
	for _, complete := range h.stalledSyncs {
		h.after(h.syncTime, complete)
	}
	// The backlog of a long stall, and the messages that it releases, are not the program's fault.
	if n := len(h.stalledSyncs); n > 0 {
		h.run.flood = flood{h.run.now, min(h.run.flood.events, 0) - 8*n, min(h.run.flood.bytes, 0) - 32<<10*n}
	}
	h.stalled, h.stalledSyncs = false, nil
}

// after calls do later, unless the process has crashed by then.
func (h *host) after(d time.Duration, do func()) {
	p := h.process
	h.run.after(d, func() {
		if h.process == p {
			do()
		}
	})
}

// persist makes the oldest n unsynced transactions durable.
func (h *host) persist(n int) {
	for _, txn := range h.unsynced[:n] {
		for key, value := range txn {
			h.durable[key] = value
			if string(value) == "null" {
				delete(h.durable, key)
			}
		}
	}
	h.unsynced = h.unsynced[n:]
}
