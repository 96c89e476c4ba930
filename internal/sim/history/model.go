package history

import "github.com/anishathalye/porcupine"

// value is the state of one object.
type value struct {
	exists bool
	hash   uint64 // hash of text; cached because porcupine hashes states often
	text   string
}

// model is the sequential specification of an object: the legal outcomes of each operation, and the resulting state.
var model = porcupine.Model{
	Init:  func() any { return value{} },
	Step:  func(s, op, _ any) (bool, any) { return s.(value).after(op.(*Operation)) },
	Equal: func(a, b any) bool { return a.(value) == b.(value) },
	Hash:  func(s any) uint64 { return s.(value).hash },
}

// existing returns the state of an object that exists and has the value v.
func existing(v string) value { return value{true, addToHash(0, v), v} }

// appended returns the state after appending the given text.
func (s value) appended(more string) value {
	return value{true, addToHash(s.hash, more), s.text + more}
}

// addToHash takes sum, the hash of a value, and returns the hash of that value with text appended. The hash is FNV-1a
// with a different initial value.
func addToHash(sum uint64, text string) uint64 {
	for i := range len(text) {
		sum = (sum ^ uint64(text[i]) ^ 0xcbf29ce484222325) * 0x100000001b3
	}
	return sum
}

// after reports whether an operation's outcome is possible in this state, and returns the next state.
func (s value) after(op *Operation) (bool, value) {
	unknown := op.Outcome == Unknown
	switch op.Kind {
	case Write:
		return unknown || op.Outcome == Done, existing(op.Value)
	case Append:
		return unknown || op.Outcome == Done, s.appended(op.Value)
	case Read:
		switch op.Outcome {
		case Done:
			return s.exists && s.text == op.Value, s
		case Missing:
			return !s.exists, s
		}
		return unknown, s
	case Create:
		if s.exists {
			return unknown || op.Outcome == Differs, s
		}
		return unknown || op.Outcome == Done, existing(op.Value)
	case Swap, RemoveIf, Compare:
		matches := s.exists && s.text == op.Expected
		next := s
		switch {
		case matches && op.Kind == Swap:
			next = existing(op.Value)
		case matches && op.Kind == RemoveIf:
			next = value{}
		}
		switch op.Outcome {
		case Done:
			return matches, next
		case Missing:
			return !s.exists, s
		case Differs:
			return s.exists && !matches, s
		}
		return unknown, next
	case Remove:
		switch op.Outcome {
		case Done:
			return s.exists, value{}
		case Missing:
			return !s.exists, s
		}
		return unknown, value{}
	}
	return false, s
}
