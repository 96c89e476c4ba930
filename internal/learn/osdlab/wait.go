package osdlab

import (
	"fmt"
	"time"
)

// A wait of ten minutes costs a program that ticks every 50 ms about 50,000 events, and a check has dozens of them. So a
// check skips most of their time, as if the processes had been suspended. That triggers every timeout that is based on
// the clock or on one timer, but it breaks the promise that timers are punctual. A failure after skipped time is
// therefore only a suspicion, which Check confirms by repeating the run exactly.
const (
	longest = 10*time.Minute + 20*time.Second // outlasts a timeout of ten minutes
	long    = 8 * time.Second                 // shorter waits get no special treatment
	margin  = 500 * ms                        // at either end of a long wait, where nothing is skipped or omitted
	stride  = 76 * time.Second                // the most that is skipped at once; the last stop is just after ten minutes
	glimpse = 100 * ms                        // how long the processes run after each skip
)

// pace is how a run treats long waits.
type pace uint8

const (
	exact    pace = iota // it skips nothing
	thorough             // it skips time except for the OSDs that a wait names, to catch timeouts that count ticks
	quick                // it skips time for all OSDs
)

// What a long wait may cause before the rest of it is skipped, or, in an exact run, the program fails.
const (
	quickWork       = 100
	thoroughTimers  = 35_000    // for each OSD that the wait names; enough for a tick every 20 ms
	thoroughWork    = 120_000   // likewise; enough for heartbeats to all other OSDs every 50 ms
	thoroughTraffic = 40 << 20  // in bytes; stops a program that resends a large backlog with every tick
	exactWork       = 1_500_000 // protocol.md states it
)

// The limits on what happens in the middle of a long wait.
const (
	sparseResends = 10 * time.Second // the network lets one copy of a packet through per period
	denseResends  = 320              // but first this many to an OSD that the wait names: a minute of a client's resends
	mostWaitLines = 100
)

// longWait is the middle of a long wait.
type longWait struct {
	end      time.Duration
	punctual nodes // the OSDs whose timers are not postponed
	named    nodes // the OSDs whose timeouts may count ticks or resends
	timers   int   // how many of their timers have fired
	bytes    int   // the traffic of all OSDs
	passed   map[packetKey]copies
	lines    map[Line]bool
}

type packetKey struct {
	from, to int
	content  string
}

// copies records the identical packets that the network has let through.
type copies struct {
	count int
	last  time.Duration
}

// wait takes a step that only lets time pass.
func (r *run) wait(s *step) {
	if s.lasts < long {
		r.runFor(s.lasts)
		return
	}
	w := &longWait{end: r.now + s.lasts - margin, punctual: osds, passed: map[packetKey]copies{}, lines: map[Line]bool{}}
	r.runFor(margin)
	if r.isOver() {
		return
	}
	r.note(essential, "a long wait starts, in which most resends are lost", "")
	start, isExact := r.work, r.pace == exact || r.trial == r.exactTrial
	isSpent := func() bool { return r.work-start > quickWork }
	n := len(s.who.ids())
	if isExact {
		w.named = s.who
		isSpent = func() bool { return r.work-start > exactWork }
	} else if r.pace == thorough && n > 0 {
		w.named, w.punctual = s.who, s.who
		isSpent = func() bool {
			return w.timers > thoroughTimers*n || r.work-start > thoroughWork*n || w.bytes > thoroughTraffic
		}
	}
	r.longWait = w
	if r.runUntil(w.end-r.now, isSpent) && isExact {
		r.fail(&Failure{
			Why: fmt.Sprintf("The OSDs caused more than %d events during one long wait, so the run could not be completed.", exactWork),
			Try: "Use longer timers, and send fewer messages while nothing changes.",
		})
	}
	for !isExact && r.now < w.end && !r.isOver() {
		to := min(r.now+stride, w.end)
		for _, a := range r.agenda {
			if a.at > r.now+Patience { // probably a timeout, which may be the first of a series
				to = min(to, a.at)
			}
		}
		r.now, r.skipped = to, true
		r.runFor(glimpse)
	}
	r.longWait = nil
	r.runFor(margin)
}

// timerDelay returns how long a timer of an OSD really takes.
func (r *run) timerDelay(id int, d time.Duration) time.Duration {
	if w := r.longWait; w != nil && !w.punctual.has(id) {
		r.skipped = true
		return max(d, min(sparseResends, w.end-r.now))
	}
	return d
}

// count records an event, and the traffic that it caused.
func (w *longWait) count(ev *event, bytes int) {
	if w == nil {
		return
	}
	w.bytes += bytes
	if ev.kind == "timer" && w.named.has(ev.osd) {
		w.timers++
	}
}

// thins reports whether a packet is lost because it repeats a recent one. Otherwise, programs would pile up thousands of
// resent requests and syncs.
func (w *longWait) thins(p *packet) bool {
	if w == nil {
		return false
	}
	key := packetKey{p.from, p.to, p.text + string(p.body)}
	c := w.passed[key]
	if c.count > 0 && p.sent < c.last+sparseResends && (!w.named.has(p.to) || c.count >= denseResends) {
		return true
	}
	w.passed[key] = copies{c.count + 1, p.sent}
	return false
}

// omits reports whether a line is left out of the account, because there are too many like it.
func (w *longWait) omits(l Line) bool {
	if w == nil || l.weight == essential {
		return false
	}
	if w.lines[l] || (len(w.lines) >= mostWaitLines && (l.weight != clientTraffic || l.Lost)) {
		return true
	}
	w.lines[l] = true
	return false
}
