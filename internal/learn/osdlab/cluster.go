package osdlab

import (
	"fmt"
	"slices"
	"time"
)

// rules are what distinguishes the labs.
type rules struct {
	minSize int
	peeks   bool // whether the checker looks at the backups when a write is acknowledged
	remaps  bool // whether the acting set changes
	rejoins bool // whether an OSD can enter the acting set; if not, the set only shrinks
}

var labs = map[int]rules{
	8:  {minSize: 3, peeks: true},
	9:  {minSize: 1, remaps: true},
	10: {minSize: 2, remaps: true, rejoins: true},
}

// firstActing is the acting set of epoch 1.
var firstActing = []int{0, 1, 2}

// interval is an epoch of the PG.
type interval struct {
	Epoch  int   `json:"epoch"`
	Acting []int `json:"acting"`
}

// current returns the newest epoch.
func (r *run) current() interval { return r.intervals[len(r.intervals)-1] }

// where returns the OSDs for which a condition holds.
func (r *run) where(condition func(*host) bool) (set nodes) {
	for _, h := range r.hosts {
		if condition(h) {
			set |= setOf(h.id)
		}
	}
	return set
}

func (r *run) running() nodes { return r.where(func(h *host) bool { return h.process != nil }) }

// only returns the members of an acting set that are in another set. The result is never nil, which is null in JSON.
func only(acting []int, set nodes) []int {
	return slices.DeleteFunc(append([]int{}, acting...), func(id int) bool { return !set.has(id) })
}

// remap makes a list of OSDs the acting set, as far as the lab allows, and reports whether anything changed.
func (r *run) remap(acting []int) bool {
	before := len(r.intervals)
	if r.rejoins {
		r.markDown(acting)
		r.publish(only(acting, osds))
		r.start(setOf(acting...))
	} else if left := only(r.current().Acting, setOf(acting...)&r.running()); len(left) > 0 {
		r.publish(left)
	}
	return len(r.intervals) > before
}

// markDown prepares for the next acting set. A restarted OSD must never get a map in which it was acting before its
// crash, so if one of them is acting now, there is an epoch without it first.
func (r *run) markDown(next []int) {
	if setOf(next...)&setOf(r.current().Acting...)&^r.running() != 0 {
		r.publish(only(next, r.running()))
	}
}

// publish starts an epoch, unless the acting set stays the same.
func (r *run) publish(acting []int) {
	if len(r.intervals) > 0 && slices.Equal(acting, r.current().Acting) {
		return
	}
	r.intervals = append(r.intervals, interval{len(r.intervals) + 1, acting})
	r.note(essential, fmt.Sprintf("epoch %d: the acting set is %v", len(r.intervals), acting), "")
	for _, h := range r.hosts {
		h.sendMap()
	}
}

// start starts the OSDs of a set that are not running.
func (r *run) start(set nodes) {
	for _, h := range r.hosts {
		if set.has(h.id) && h.process == nil && !r.isOver() {
			h.start()
		}
	}
}

// sendMap sends the newest map to a running OSD. While a fault is counting messages or effects, no message overtakes the
// map, so that the same count always means the same point of the protocol. The same holds throughout an orderly run.
func (h *host) sendMap() {
	r := h.run
	if h.process == nil {
		return
	}
	epoch, latency := len(r.intervals), ms
	if r.isOrderly || r.isCounting() {
		latency /= 2
	} else {
		latency += time.Duration(r.luck(h.id, h.id)%2000) * time.Microsecond
	}
	h.after(latency, func() {
		if epoch > h.epoch && !r.stale.has(h.id) {
			h.follow(epoch)
		}
	})
}

// follow gives the map of an epoch to the process.
func (h *host) follow(epoch int) {
	r, w := h.run, mapChange
	h.epoch = epoch
	if epoch == 1 {
		w = minor // every run starts with it
	}
	r.note(w, fmt.Sprint("gets the map of epoch ", epoch), h.name)
	h.handle(&event{kind: "map", intervals: r.intervals[:epoch], minSize: r.minSize})
}

// settle ends all faults. Every OSD that can return does so, and the acting set becomes one that can serve clients.
func (r *run) settle() {
	r.heal(everyone)
	up := r.running()
	if r.rejoins {
		up = r.where(func(h *host) bool { return h.hasRun && h != r.gone })
	}
	acting := only(r.current().Acting, up)
	if len(acting) < r.minSize {
		acting = append(acting, (up &^ setOf(acting...)).ids()...)
	}
	r.remap(acting[:min(len(acting), poolSize)])
	r.start(up)
	if r.lastDelayed > r.now {
		r.runFor(r.lastDelayed - r.now)
	}
}
