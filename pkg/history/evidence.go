package history

import "strings"

// evidence summarizes what clients observed of one object, in order to decide which operations with an unknown outcome
// may have taken effect. Operations whose effects were never observed can be omitted from the linearizability search.
// This matters because each unknown operation multiplies the number of orders to try.
type evidence struct {
	valuesOnly bool     // no compare or remove occurred, so only reads reveal which operations took effect
	readValues []string // all values that were read
}

// evidenceOf collects the evidence in the history of one object.
func evidenceOf(ops []Operation) evidence {
	t := evidence{valuesOnly: true}
	for i := range ops {
		switch op := &ops[i]; {
		case op.Kind == Remove || op.Kind == Swap:
			t.valuesOnly = false
		case op.Kind == Read && op.Outcome == Done:
			t.readValues = append(t.readValues, op.Value)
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
	if op.Kind == Read {
		return false
	}
	if !t.valuesOnly {
		return true
	}
	for _, v := range t.readValues {
		if strings.Contains(v, op.Value) {
			return true
		}
	}
	return false
}
