package objecter

import "zeph/pkg/wire"

// budget limits the operations in flight. Operations beyond the limit wait in a queue.
type budget struct {
	ops, bytes int
	spare      int     // the operations' spare bytes, which count only beyond wire.ReplyOverdraft
	queue      opQueue // operations waiting for budget

	// See window.go.
	large, largeBytes int     // the operations in the window, and their bytes
	window            int     // the limit on largeBytes; 0 if the link has not called for one
	held              opQueue // operations waiting for room in the window
	streams           map[stream]*backlogs
}

// opQueue holds waiting operations, including some that have since completed.
type opQueue []*op

// first drops completed operations from the front, and returns the first one that is waiting, or nil.
func (q *opQueue) first() *op {
	for len(*q) > 0 {
		if op := (*q)[0]; op.queued {
			return op
		}
		q.pop()
	}
	*q = nil
	return nil
}

func (q *opQueue) pop() {
	(*q)[0] = nil
	*q = (*q)[1:]
}

// admit charges an operation to the in-flight budget, or queues it if the budget is exhausted, and reports whether it
// may be sent. The operation stays charged while any of its calls is in flight, so it can be resent to another OSD
// without queueing again.
func (o *Objecter) admit(op *op) bool {
	b := &o.budget
	mayOvertake := b.large > 0 && !op.isLarge()
	switch {
	case op.charged, op.kind.isAboutWatchers():
		return true
	case op.queued:
		return false
	case o.mustHold(op):
		op.queued, b.held = true, append(b.held, op)
		return false
	case (o.nextQueue().first() != nil && !mayOvertake) || !o.fitsBudget(op):
		op.queued, b.queue = true, append(b.queue, op)
		return false
	}
	o.charge(op)
	return true
}

// mustHold reports whether an operation has to wait for its turn on a slow link.
func (o *Objecter) mustHold(op *op) bool {
	return o.joinsBacklog(op) && (o.budget.held.first() != nil || !o.fitsWindow(op))
}

// fitsBudget reports whether an operation fits in the remaining budget. It always fits if nothing else is in flight.
func (o *Objecter) fitsBudget(op *op) bool {
	b := &o.budget
	excess := max(0, b.spare+op.spare-wire.ReplyOverdraft)
	return b.ops == 0 || (b.ops < o.cfg.MaxOps && b.bytes+op.cost()+excess <= o.cfg.MaxBytes)
}

func (o *Objecter) charge(op *op) {
	b := &o.budget
	op.charged = true
	b.ops++
	b.bytes += op.cost()
	b.spare += op.spare
	op.stretch.admittedAt, op.stretch.ahead = o.now.Mono, b.bytes
	if o.joinsBacklog(op) {
		b.enterWindow(op)
		op.stretch.ahead = b.largeBytes
	}
}

// release returns an operation's share to the budget.
func (o *Objecter) release(op *op) {
	if op.charged {
		op.charged = false
		o.budget.ops--
		o.budget.bytes -= op.cost()
		o.budget.spare -= op.spare
		o.budget.leaveWindow(op)
	}
}

// nextQueue returns the queue whose turn it is. Operations that the window has held go first, once it has room.
func (o *Objecter) nextQueue() *opQueue {
	b := &o.budget
	if op := b.held.first(); op == nil || (o.joinsBacklog(op) && !o.fitsWindow(op)) {
		return &b.queue
	}
	return &b.held
}

// pump sends waiting operations until the budget is exhausted.
func (o *Objecter) pump() {
	b := &o.budget
	for {
		q := o.nextQueue()
		switch op := q.first(); {
		case op == nil:
			return
		case q == &b.queue && o.mustHold(op):
			q.pop()
			b.held = append(b.held, op)
		case !o.fitsBudget(op):
			return
		default:
			q.pop()
			o.sendQueued(op)
		}
	}
}

func (o *Objecter) sendQueued(op *op) {
	op.queued = false
	o.charge(op)
	o.attempt(op)
	if len(op.calledPeers) == 0 {
		o.release(op) // nothing was sent, because the operation is blocked by something other than the budget
	}
}
