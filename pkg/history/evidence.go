package history

import (
	"slices"
	"strings"
)

// evidence summarizes what clients observed of one object, in order to decide which operations with an unknown outcome
// may have taken effect. Operations whose effects were never observed can be omitted from the linearizability search.
// This matters because each unknown operation multiplies the number of orders to try.
type evidence struct {
	valuesOnly bool     // no compare or remove occurred, so only reads reveal which operations took effect
	seenValues []string // all values that were read, or that a compare expected
}

// evidenceOf collects the evidence in the history of one object.
func evidenceOf(ops []Operation) evidence {
	t := evidence{valuesOnly: true}
	for i := range ops {
		switch op := &ops[i]; {
		case op.Kind == Remove:
			t.valuesOnly = false
		case op.Kind == Swap:
			t.valuesOnly, t.seenValues = false, append(t.seenValues, op.Expected)
		case op.Kind == Read && op.Outcome == Done:
			t.seenValues = append(t.seenValues, op.Value)
		}
	}
	return t
}

// mayMatter reports whether an operation with an unknown outcome may matter for the verdict.
//
// Reads never matter, because they change nothing. A write or append does not matter if no read returned a value
// containing its data: in that case no read was ordered between it and the next write, so omitting it does not change
// whether the history is linearizable. This shortcut does not apply if the history has compare-and-set or remove
// operations, whose outcomes depend on whether the object exists and so can reveal a write whose data was never read.
func (t *evidence) mayMatter(op *Operation) bool {
	return op.Kind != Read && (!t.valuesOnly || t.hasSeen(op.Value))
}

// hasSeen reports whether some value that was read or expected contains the given data.
func (t *evidence) hasSeen(data string) bool {
	return slices.ContainsFunc(t.seenValues, func(v string) bool { return strings.Contains(v, data) })
}

// groupOf returns the group of an operation with an unknown outcome.
func (t *evidence) groupOf(op *Operation) group {
	switch {
	case op.Kind == Remove:
		return removals
	case op.Kind == Write && !t.hasSeen(op.Value):
		return unseenWrites
	}
	return ungrouped
}
