package history

import (
	"math"
	"time"

	"github.com/anishathalye/porcupine"
)

// An operation with an unknown outcome may take effect at any later time, so n of them would multiply the orders to try
// by 2^n. Three rules avoid most of that. None changes the verdict, because each only excludes orders that are
// equivalent to one that it allows:
//
//   - Such an operation takes effect only if it changes the object. Otherwise it moves to the end of the history.
//   - It also moves to the end if a write would replace its result before anything has depended on it.
//   - Removals are interchangeable, and so are writes of values that nobody saw. Those take effect in the order in which
//     they started.

// move is an operation as the search sees it.
type move struct {
	op    *Operation // nil for the end of the history
	group group
	rank  int // how many operations of its group started earlier
}

// group is a set of interchangeable operations with an unknown outcome.
type group uint8

const (
	ungrouped group = iota
	removals
	unseenWrites
)

// position is the state of the search.
type position struct {
	value
	taken  [unseenWrites + 1]int // by group, how many operations have taken effect
	unused bool                  // the last operation has an unknown outcome
	ended  bool                  // only operations that never took effect are left
}

// prunedModel accepts the same histories as model.
var prunedModel = porcupine.Model{
	Init:  func() any { return position{} },
	Step:  func(p, m, _ any) (bool, any) { return p.(position).after(m.(move)) },
	Equal: func(a, b any) bool { return a.(position) == b.(position) },
	Hash:  func(p any) uint64 { return p.(position).hash },
}

// after reports whether a move is allowed, and returns the next position.
func (p position) after(m move) (bool, position) {
	if m.op == nil || p.ended {
		return true, position{ended: true}
	}
	ok, next := p.value.after(m.op)
	unknown := m.op.Outcome == Unknown
	if !ok || unknown && next == p.value || p.unused && m.op.Kind == Write || m.group != ungrouped && m.rank != p.taken[m.group] {
		return false, p
	}
	if m.group != ungrouped {
		p.taken[m.group]++
	}
	p.value, p.unused = next, unknown
	return true, p
}

// check checks the history of one object, which must be sorted by start time.
func check(ops []Operation, patience time.Duration) porcupine.CheckResult {
	history := make([]porcupine.Operation, 0, len(ops)+1)
	seen := evidenceOf(ops)
	var started [unseenWrites + 1]int
	for i := range ops {
		op := &ops[i]
		m, end := move{op: op}, int64(op.End)
		if op.Outcome == Unknown {
			if !seen.mayMatter(op) {
				continue
			}
			m.group, end = seen.groupOf(op), math.MaxInt64
			m.rank = started[m.group]
			started[m.group]++
		}
		history = append(history, porcupine.Operation{ClientId: i, Input: m, Call: int64(op.Begin), Return: end})
	}
	history = append(history, porcupine.Operation{ClientId: len(ops), Input: move{}, Call: math.MaxInt64 - 2, Return: math.MaxInt64 - 1})
	return porcupine.CheckOperationsTimeout(prunedModel, history, patience)
}
