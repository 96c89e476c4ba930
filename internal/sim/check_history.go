package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/sim/history"
)

// historyChecker checks the clients' complete history at the end of a run.
type historyChecker struct {
	*findings
	ledger *ledger
}

// checkHistory checks that the client history is linearizable (I1, I5).
func (ck *historyChecker) checkHistory(maxSteps int) history.Verdict {
	ck.checkReadValues()
	within, beyond := ck.budget.splitHistory()
	exposed := history.Check(beyond, maxSteps)
	for _, bad := range exposed.Violations {
		ck.budget.noteLoss(bad.Object, bad.First.Begin)
	}
	ck.checkCoveredWrites(beyond)
	v := history.Check(within, maxSteps)
	for i := range v.Violations {
		bad := &v.Violations[i]
		ck.violations = append(ck.violations, newViolation(WrongData, bad.First.End, "not linearizable (I1, I5)", bad.String(), ck.c.objectSubject(bad.Object)))
	}
	v.Undecided = slices.Compact(slices.Sorted(slices.Values(append(v.Undecided, exposed.Undecided...))))
	for _, object := range v.Undecided {
		text := fmt.Sprintf("the history of %s was not checked within %d steps; use more objects or fewer clients", object, maxSteps)
		ck.violationOf(Undecided, "a history is undecided", text, ck.c.objectSubject(object))
	}
	slices.SortStableFunc(ck.violations, func(a, b Violation) int { return cmp.Compare(a.At, b.At) })
	return v
}

// checkReadValues checks that every value read from an object was written to that object at some point (I9). This check
// tolerates stale or partly lost data, but not data that no client ever wrote.
func (ck *historyChecker) checkReadValues() {
	written := map[string]bool{}
	for i := range ck.ledger.history {
		if op := &ck.ledger.history[i]; op.Kind != history.Read && !op.Kind.Removes() {
			written[op.Object+" "+op.Value] = true
		}
	}
	for i := range ck.ledger.history {
		op := &ck.ledger.history[i]
		if op.Kind != history.Read || op.Outcome != history.Done {
			continue
		}
		for value := range strings.SplitAfterSeq(op.Value, ";") {
			if value != "" && !written[op.Object+" "+value] {
				ck.wrongData("bytes that were never written (I9)", fmt.Sprintf("%s read %q of %s", op.Client, value, op.Object), ck.c.objectSubject(op.Object))
				return
			}
		}
	}
}

// checkCoveredWrites checks the objects that lost writes which had no redundancy. Such an object must not fall back
// behind its last write that did (I1). Erasure pools are exempt, because each write replaces the older shards.
func (ck *historyChecker) checkCoveredWrites(ops []history.Operation) {
	for _, read := range ops {
		last := ck.budget.of(read.Object).lastCovered
		if last == nil || ck.c.poolOf(read.Object).K > 0 || read.Kind != history.Read || read.Begin < last.End {
			continue
		}
		explains := func(w history.Operation) bool {
			endedBefore := w.Outcome != history.Unknown && w.End < last.Begin
			if w.Object != read.Object || !w.Kind.Changes() || endedBefore {
				return false
			}
			if read.Outcome == history.Missing {
				return w.Kind.Removes()
			}
			return w.Value == read.Value
		}
		isOK := slices.ContainsFunc(ops, explains)
		if last.Kind == history.Append {
			isOK = strings.Contains(read.Value, last.Value)
		}
		if !isOK && read.Outcome != history.Unknown {
			text := fmt.Sprintf("%v, after %v was acknowledged with redundancy", &read, last)
			ck.violations = append(ck.violations, newViolation(WrongData, read.End, writeIsGone, text, ck.c.objectSubject(read.Object)))
			return
		}
	}
}
