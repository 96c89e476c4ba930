package history

import (
	"maps"
	"slices"
	"strings"
)

// evidence summarizes what clients observed of one object, which limits the orders that the search has to try.
type evidence struct {
	valuesOnly   bool           // no operation had a condition, so only reads reveal which operations took effect
	appendsOnly  bool           // no write occurred either, so the value only grows
	seenValues   []string       // all values that were read, or that a compare expected; sorted
	reads        int            // how many reads returned a value
	usesOfUnique map[string]int // for each value that can occur only once, how many operations have found it
}

// evidenceOf collects the evidence in the history of one object.
func evidenceOf(ops []Operation) evidence {
	t := evidence{valuesOnly: true, appendsOnly: true, usesOfUnique: map[string]int{}}
	written, lengths := map[string]int{}, map[int]bool{}
	for i := range ops {
		op := &ops[i]
		t.valuesOnly = t.valuesOnly && (op.Kind == Write || op.Kind == Append || op.Kind == Read)
		t.appendsOnly = t.appendsOnly && (op.Kind == Append || op.Kind == Read)
		if op.Kind.Expects() {
			t.seenValues = append(t.seenValues, op.Expected)
		}
		if v, ok := foundValue(op); ok {
			t.usesOfUnique[v]++
		}
		switch {
		case op.Kind == Read && op.Outcome == Done:
			t.reads++
		case op.Kind.Changes() && !op.Kind.Removes():
			written[op.Value]++
			lengths[len(op.Value)] = true
		}
	}
	t.seenValues = slices.AppendSeq(t.seenValues, maps.Keys(t.usesOfUnique))
	slices.Sort(t.seenValues)
	// A value ends with the data of the operation that produced it, so it recurs only if that fits two operations.
	maps.DeleteFunc(t.usesOfUnique, func(v string, _ int) bool {
		producers := 0
		for n := range lengths {
			if n <= len(v) {
				producers += written[v[len(v)-n:]]
			}
		}
		return producers > 1
	})
	return t
}

// foundValue returns the value that the object had just before an operation, if the outcome proves it.
func foundValue(op *Operation) (string, bool) {
	if op.Kind == Read {
		return op.Value, op.Outcome == Done
	}
	return op.Expected, op.Kind.Expects() && op.Outcome == Done
}

// mayMatter reports whether an operation with an unknown outcome may matter for the verdict.
//
// Reads never matter, because they change nothing. A write or append does not matter if no read returned a value
// containing its data: in that case no read was ordered between it and the next write, so omitting it does not change
// whether the history is linearizable. This shortcut does not apply if the history has compare-and-set or remove
// operations, whose outcomes depend on whether the object exists and so can reveal a write whose data was never read.
func (t *evidence) mayMatter(op *Operation) bool {
	return op.Kind.Changes() && (!t.valuesOnly || t.hasSeen(op.Value))
}

// hasSeen reports whether some seen value contains the given data.
func (t *evidence) hasSeen(data string) bool {
	return slices.ContainsFunc(t.seenValues, func(v string) bool { return strings.Contains(v, data) })
}

// hasSeenPrefix reports whether some seen value starts with the given one.
func (t *evidence) hasSeenPrefix(v string) bool {
	at, _ := slices.BinarySearch(t.seenValues, v)
	return at < len(t.seenValues) && strings.HasPrefix(t.seenValues[at], v)
}
