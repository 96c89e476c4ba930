package history

import "strings"

// evidence shows which operations with an unknown outcome may have taken effect. Operations that left no evidence can
// be omitted from the search, which matters because the number of possible orders grows quickly with each unknown
// operation.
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
// whether the history is linearizable. This reasoning fails if the history has compares or removes, because their
// outcomes can reveal the operation merely through the object's existence.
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
