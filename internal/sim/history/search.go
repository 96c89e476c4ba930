package history

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// Operations that wait out a failure are all concurrent, and one with an unknown outcome is concurrent with every later
// one. The number of orders to try is exponential in their number, so the search skips the orders that are hopeless, or
// equivalent to one that it does try. None of these rules changes the verdict:
//
//   - An operation with an unknown outcome moves to the end of the history if it would change nothing, or if a write
//     would replace its result before anything has depended on it.
//   - An operation that only observed the object goes first if it has started and its outcome fits the current value.
//   - Removals are interchangeable, and so are writes, or creates, of data that no client saw. Of those that have
//     started, the one that ends first takes effect first.
//   - All values that appends cannot turn into a seen value count as one. If the history has only appends and reads, no
//     read can follow such a value.
//   - A value that can occur only once lasts until all the reads and comparisons that found it are done.

// search looks for a legal order of one object's operations.
type search struct {
	evidence
	unseen value  // stands for every value that no seen value starts with
	moves  []move // sorted by start time

	maxGuesses int32 // how many moves that are guesses an order may have
}

// move is an operation as the search sees it.
type move struct {
	*Operation
	end   time.Duration // the maximum if the outcome is unknown
	group group
	// The outcome is unknown, and no client has seen the operation's data, so nothing shows that it took effect.
	isGuess bool
}

// group is a set of operations of which only one is worth trying at a time.
type group uint8

const (
	observers group = iota // reads, and operations that the object's state rejected
	removals
	unseenWrites
	unseenCreates
	ungrouped
)

// The search refers to a move by its index, or by one of these.
const (
	noMove  = -1
	endMove = -2 // the end of the history
)

// position is the state of the search.
type position struct {
	value
	reads   int32 // how many reads have returned a value
	uses    int32 // how many operations have found the current value since it was written
	guesses int32 // how many of the moves so far are guesses
	unused  bool  // the last operation has an unknown outcome
	ended   bool  // only operations that never took effect are left
}

// node is a position with the moves that can follow it. These depend only on the position and on which moves were
// made, so nodes are compared by position.
type node struct {
	position
	open    []int32          // the moves that started before any of the remaining ones ended
	started int32            // index of the first move that is neither open nor made
	first   [ungrouped]int32 // by group, the open move to try, or noMove
}

// after reports whether a move is allowed, and returns the next node.
func (s *search) after(n *node, index int32) (bool, *node) {
	if index == endMove || n.ended {
		return true, &node{position: position{ended: true}}
	}
	m, p := &s.moves[index], n.position
	skipsObserver := n.first[observers] != noMove && n.first[observers] != index
	skipsOwnGroup := m.group != ungrouped && n.first[m.group] != index
	if m.isGuess {
		p.guesses++
	}
	if skipsObserver || skipsOwnGroup || p.guesses > s.maxGuesses {
		return false, n
	}
	ok, next := p.value.after(m.Operation)
	if !ok || (p.unused && m.Kind == Write) {
		return false, n
	}
	if next != p.value && next.exists && !s.hasSeenPrefix(next.text) {
		next = s.unseen
	}
	p.unused = m.Outcome == Unknown
	if _, ok := foundValue(m.Operation); ok {
		p.uses++
	}
	switch {
	case next == p.value && p.unused, next == s.unseen && s.appendsOnly && int(p.reads) < s.reads:
		return false, n
	case next != p.value:
		if p.exists && int(p.uses) < s.usesOfUnique[p.text] {
			return false, n
		}
		p.value, p.uses = next, 0
	case m.Kind == Read && m.Outcome == Done:
		p.reads++
	}
	open := slices.DeleteFunc(slices.Clone(n.open), func(i int32) bool { return i == index })
	return true, s.newNode(p, open, n.started)
}

// newNode opens the moves that can now follow, and picks one from each group.
func (s *search) newNode(p position, open []int32, started int32) *node {
	n := &node{p, open, started, [ungrouped]int32{noMove, noMove, noMove, noMove}}
	firstEnd := time.Duration(math.MaxInt64)
	for _, i := range open {
		firstEnd = min(firstEnd, s.moves[i].end)
	}
	for ; int(n.started) < len(s.moves) && s.moves[n.started].Begin <= firstEnd; n.started++ {
		n.open, firstEnd = append(n.open, n.started), min(firstEnd, s.moves[n.started].end)
	}
	for _, i := range n.open {
		m := &s.moves[i]
		if m.group == ungrouped || (n.first[m.group] != noMove && s.moves[n.first[m.group]].end <= m.end) {
			continue
		}
		if ok, _ := p.value.after(m.Operation); ok {
			n.first[m.group] = i
		}
	}
	return n
}

// addMoves adds the operations, which must be sorted by start time, and returns the input of the search.
func (s *search) addMoves(ops []Operation) []porcupine.Operation {
	all := make([]porcupine.Operation, 0, len(ops)+1)
	for i := range ops {
		op, end := &ops[i], ops[i].End
		if op.Outcome == Unknown {
			end = math.MaxInt64
			if !s.mayMatter(op) {
				continue
			}
		}
		all = append(all, porcupine.Operation{Input: int32(len(s.moves)), Call: int64(op.Begin), Return: int64(end)})
		isGuess := op.Outcome == Unknown && (op.Kind.Removes() || !s.hasSeen(op.Value))
		s.moves = append(s.moves, move{op, end, s.groupOf(op), isGuess})
	}
	return append(all, porcupine.Operation{Input: int32(endMove), Call: math.MaxInt64 - 2, Return: math.MaxInt64 - 1})
}

// groupOf returns the group of an operation.
func (s *search) groupOf(op *Operation) group {
	switch {
	case !op.Kind.Changes() || op.Outcome == Missing || op.Outcome == Differs:
		return observers
	case op.Kind == Remove:
		return removals
	case op.Kind == Write && !s.hasSeen(op.Value):
		return unseenWrites
	case op.Kind == Create && !s.hasSeen(op.Value):
		return unseenCreates
	}
	return ungrouped
}

// guessLimits are the values of search.maxGuesses that check tries. The search is depth first, and with many unknown
// outcomes at hand, it can keep a wrong order alive for very long. A search with few guesses drops such an order
// early. It proves nothing if it fails.
var guessLimits = []int32{math.MaxInt32, 0, 2, 8, 32}

// firstSteps is how long each of these searches runs in the first round. That is enough for nearly every history.
const firstSteps = 1 << 20

// check checks the history of one object, which must be sorted by start time. It gives up after maxSteps attempts to
// make a move, unless that is 0. Unlike a timeout, that limit gives the same verdict on every machine.
func check(ops []Operation, maxSteps int) porcupine.CheckResult {
	s := search{evidence: evidenceOf(ops), unseen: existing("?")}
	if n := len(s.seenValues); n > 0 {
		s.unseen = existing(s.seenValues[n-1] + "?") // sorts after every seen value
	}
	input, limits, left := s.addMoves(ops), slices.Clone(guessLimits), cmp.Or(maxSteps, math.MaxInt)
	for steps := firstSteps; left > 0; steps *= 4 {
		for _, limit := range slices.Clone(limits) {
			s.maxGuesses = limit
			result, used := s.run(input, min(steps, left))
			left -= used
			switch {
			case result == porcupine.Unknown:
			case result == porcupine.Ok || limit == math.MaxInt32:
				return result
			default:
				limits = slices.DeleteFunc(limits, func(other int32) bool { return other == limit })
			}
		}
	}
	return porcupine.Unknown
}

// run searches for at most maxSteps, and also returns how many it has used.
func (s *search) run(input []porcupine.Operation, maxSteps int) (porcupine.CheckResult, int) {
	steps := 0
	isExhausted := func() bool { return steps > maxSteps }
	isLegal := porcupine.CheckOperations(porcupine.Model{
		Init: func() any { return s.newNode(position{}, nil, 0) },
		Step: func(n, index, _ any) (bool, any) {
			steps++
			if isExhausted() { // without a legal move, the search backtracks to its start and ends
				return false, n
			}
			return s.after(n.(*node), index.(int32))
		},
		Equal: func(a, b any) bool { return a.(*node).position == b.(*node).position },
		Hash:  func(n any) uint64 { return n.(*node).hash },
	}, input)
	switch {
	case isLegal:
		return porcupine.Ok, steps
	case isExhausted():
		return porcupine.Unknown, maxSteps
	}
	return porcupine.Illegal, steps
}
