package osdlab

import (
	"slices"
	"strings"
)

func (a *answer) onOperation(from int, op note) {
	switch {
	case op.epoch < a.epoch:
		a.execute(op)
		a.send(from, note{kind: "ack", epoch: op.epoch, seq: op.seq})
	case !slices.Contains(a.acting, a.id):
	case op.seq <= a.applied:
		if a.has("applies an old operation again") || a.has("applies an old state again") && op.seq == 1 {
			a.execute(op)
		}
		a.pass(op)
	case a.whole || a.has("applies operations as they arrive"):
		a.applied = op.seq
		a.execute(op)
		a.pass(op)
	default:
		if len(a.early) == 0 {
			a.appliedAt = a.time()
		}
		a.early[op.seq] = op
		a.applyEarly()
	}
}

func (a *answer) applyEarly() {
	for op, ok := a.early[a.applied+1]; ok; op, ok = a.early[a.applied+1] {
		delete(a.early, op.seq)
		a.applied, a.appliedAt = op.seq, a.time()
		a.execute(op)
		a.pass(op)
	}
}

func (a *answer) execute(op note) {
	if op.state != nil {
		a.adopt(op.state)
	} else if before := a.executed; op.entry != nil {
		if a.apply(op.entry); a.has("does not replicate request ids") || a.has("replicates request ids only for appends") && op.entry.op == "write" {
			a.executed = before
		}
	}
	a.save()
}

// pass acknowledges an operation once it is durable, or sends it down the chain.
func (a *answer) pass(op note) {
	a.whenDurable(func() {
		next := a.followers()
		if a.chain && len(next) > 0 {
			a.send(next[0], op)
		}
		if !a.chain || len(next) == 0 || strings.Contains(a.bug, "one backup") || strings.Contains(a.bug, "second backup") {
			a.send(a.acting[0], note{kind: "ack", seq: op.seq})
		}
	})
}
