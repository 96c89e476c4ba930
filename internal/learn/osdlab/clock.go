package osdlab

import (
	"container/heap"
	"time"
)

const ms = time.Millisecond

// clock is virtual time, with the actions that are scheduled in it.
type clock struct {
	now       time.Duration
	agenda    agenda
	scheduled int // number of actions so far
}

type action struct {
	at     time.Duration
	number int // orders the actions of one instant
	do     func()
}

// agenda is a heap of actions, with the earliest on top.
type agenda []*action

func (a agenda) Len() int      { return len(a) }
func (a agenda) Swap(i, j int) { a[i], a[j] = a[j], a[i] }
func (a *agenda) Push(x any)   { *a = append(*a, x.(*action)) }

func (a agenda) Less(i, j int) bool {
	return a[i].at < a[j].at || (a[i].at == a[j].at && a[i].number < a[j].number)
}

func (a *agenda) Pop() any {
	last := (*a)[len(*a)-1]
	*a = (*a)[:len(*a)-1]
	return last
}

func (c *clock) after(d time.Duration, do func()) {
	c.scheduled++
	heap.Push(&c.agenda, &action{c.now + d, c.scheduled, do})
}

// runUntil advances virtual time until the condition holds or the run is over, for at most the given duration. It
// reports whether the condition holds.
func (r *run) runUntil(limit time.Duration, condition func() bool) bool {
	for end := r.now + limit; !r.isOver(); {
		if condition() {
			return true
		}
		if len(r.agenda) == 0 || r.agenda[0].at > end {
			r.now = max(r.now, end)
			break
		}
		next := heap.Pop(&r.agenda).(*action)
		r.now = max(r.now, next.at) // it is overdue if time was skipped
		next.do()
	}
	return false
}

func (r *run) runFor(d time.Duration) { r.runUntil(d, func() bool { return false }) }
