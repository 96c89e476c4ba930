package objecter

// budget limits the operations in flight. Operations beyond the limit wait in a queue.
type budget struct {
	ops, bytes int
	large      int   // how many of the operations are large
	window     int   // a lower limit on bytes, for a slow link; 0 if there is none
	queue      []*op // operations waiting for budget, including some that have since completed
	queued     int   // number of operations in queue that have not completed
}

// admit charges an operation to the in-flight budget, or queues it if the budget is exhausted, and reports whether it
// may be sent. The operation stays charged while any of its calls is in flight, so it can be resent to another OSD
// without queueing again.
func (o *Objecter) admit(op *op) bool {
	b := &o.budget
	mayOvertake := b.window > 0 && !op.isLarge()
	switch {
	case op.charged, op.kind.isAboutWatchers():
		return true
	case op.queued:
		return false
	case (b.queued > 0 && !mayOvertake) || !o.fitsBudget(op):
		op.queued = true
		b.queue = append(b.queue, op)
		b.queued++
		return false
	}
	o.charge(op)
	return true
}

// fitsBudget reports whether an operation fits in the remaining budget. It always fits if nothing else is in flight.
func (o *Objecter) fitsBudget(op *op) bool {
	b := &o.budget
	return b.ops == 0 || (b.ops < o.cfg.MaxOps && b.bytes+op.cost() <= o.cfg.MaxBytes && b.fitsWindow(op))
}

func (o *Objecter) charge(op *op) {
	op.charged = true
	o.budget.ops++
	o.budget.bytes += op.cost()
	if op.isLarge() {
		o.budget.large++
	}
	op.stretch.admittedAt, op.stretch.ahead = o.now.Mono, o.budget.bytes
}

// release returns an operation's share to the budget.
func (o *Objecter) release(op *op) {
	if op.charged {
		op.charged = false
		o.budget.ops--
		o.budget.bytes -= op.cost()
		if op.isLarge() {
			o.budget.large--
		}
	}
}

// pump sends queued operations until the budget is exhausted.
func (o *Objecter) pump() {
	b := &o.budget
	for len(b.queue) > 0 {
		op := b.queue[0]
		if op.queued && !o.fitsBudget(op) {
			return
		}
		b.queue[0] = nil
		b.queue = b.queue[1:]
		if !op.queued {
			continue
		}
		op.queued = false
		b.queued--
		o.charge(op)
		o.attempt(op)
		if len(op.calledPeers) == 0 {
			o.release(op) // nothing was sent, because the operation is blocked by something other than the budget
		}
	}
	b.queue = nil
}
