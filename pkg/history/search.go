package history

import (
	"math"
	"time"

	"github.com/anishathalye/porcupine"
)

// Operations that wait out a failure are all concurrent, and one with an unknown outcome is concurrent with every later
// one. The number of orders to try is exponential in their number, so the search skips the orders that are hopeless, or
// equivalent to one that it does try. None of these rules changes the verdict:
//
//   - An operation with an unknown outcome moves to the end of the history if it would change nothing, or if a write
//     would replace its result before anything has depended on it.
//   - Among those, removals are interchangeable, and so are writes of data that no client saw. They take effect in the
//     order in which they started.
//   - All values that appends cannot turn into a seen value count as one. If the history has only appends and reads, no
//     read can follow such a value.
//   - A value that can occur only once lasts until all its reads are done, in the order in which they started.

// search looks for a legal order of one object's operations.
type search struct {
	evidence
	unseen value // stands for every value that no seen value starts with
}

// move is an operation as the search sees it.
type move struct {
	op    *Operation // nil for the end of the history
	group group
	rank  int // how many operations of its group started earlier
}

// group is a set of interchangeable operations.
type group uint8

const (
	ungrouped    group = iota
	removals           // with an unknown outcome
	unseenWrites       // with an unknown outcome
	sameReads          // of one value that can occur only once
)

// position is the state of the search.
type position struct {
	value
	taken  [sameReads + 1]int32 // by group, how many operations have taken effect
	reads  int32                // how many reads have returned a value
	unused bool                 // the last operation has an unknown outcome
	ended  bool                 // only operations that never took effect are left
}

// after reports whether a move is allowed, and returns the next position.
func (s *search) after(p position, m move) (bool, position) {
	if m.op == nil || p.ended {
		return true, position{ended: true}
	}
	if p.unused && m.op.Kind == Write || m.group != ungrouped && m.rank != int(p.taken[m.group]) {
		return false, p
	}
	ok, next := p.value.after(m.op)
	if !ok {
		return false, p
	}
	if next != p.value && next.exists && !s.hasSeenPrefix(next.text) {
		next = s.unseen
	}
	p.unused = m.op.Outcome == Unknown
	switch {
	case next == p.value && p.unused, next == s.unseen && s.appendsOnly && int(p.reads) < s.reads:
		return false, p
	case next != p.value:
		if p.exists && int(p.taken[sameReads]) < s.readsOfUnique[p.text] {
			return false, p
		}
		p.value, p.taken[sameReads] = next, 0
	case m.op.Kind == Read && m.op.Outcome == Done:
		p.reads++
	}
	if m.group != ungrouped {
		p.taken[m.group]++
	}
	return true, p
}

// moves returns the input of the search. The operations must be sorted by start time.
func (s *search) moves(ops []Operation) []porcupine.Operation {
	type series struct {
		group group
		read  string
	}
	started := map[series]int{}
	all := make([]porcupine.Operation, 0, len(ops)+1)
	for i := range ops {
		op, end := &ops[i], int64(ops[i].End)
		if op.Outcome == Unknown {
			if end = math.MaxInt64; !s.mayMatter(op) {
				continue
			}
		}
		in := series{group: s.groupOf(op)}
		if in.group == sameReads {
			in.read = op.Value
		}
		all = append(all, porcupine.Operation{Input: move{op, in.group, started[in]}, Call: int64(op.Begin), Return: end})
		started[in]++
	}
	return append(all, porcupine.Operation{Input: move{}, Call: math.MaxInt64 - 2, Return: math.MaxInt64 - 1})
}

// groupOf returns the group of an operation.
func (s *search) groupOf(op *Operation) group {
	switch unknown := op.Outcome == Unknown; {
	case unknown && op.Kind == Remove:
		return removals
	case unknown && op.Kind == Write && !s.hasSeen(op.Value):
		return unseenWrites
	case op.Outcome == Done && op.Kind == Read && s.readsOfUnique[op.Value] > 0:
		return sameReads
	}
	return ungrouped
}

// check checks the history of one object, which must be sorted by start time.
func check(ops []Operation, patience time.Duration) porcupine.CheckResult {
	s := search{evidenceOf(ops), existing("?")}
	if n := len(s.seenValues); n > 0 {
		s.unseen = existing(s.seenValues[n-1] + "?") // sorts after every seen value
	}
	return porcupine.CheckOperationsTimeout(porcupine.Model{
		Init:  func() any { return position{} },
		Step:  func(p, m, _ any) (bool, any) { return s.after(p.(position), m.(move)) },
		Equal: func(a, b any) bool { return a.(position) == b.(position) },
		Hash:  func(p any) uint64 { return p.(position).hash },
	}, s.moves(ops), patience)
}
