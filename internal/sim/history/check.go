package history

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// Verdict is the result of checking each object's history for linearizability.
type Verdict struct {
	Operations int
	Objects    int
	Unknown    int      // operations with an unknown outcome
	Undecided  []string // objects whose history could not be checked in the steps allowed
	Violations []Violation
}

// OK reports whether every object's history is known to be linearizable.
func (v *Verdict) OK() bool { return len(v.Violations) == 0 && len(v.Undecided) == 0 }

// DefaultSteps is the usual limit for Check. A search of that length takes up to half a minute.
const DefaultSteps = 200_000_000

// Violation is an object whose history is not linearizable.
type Violation struct {
	Object string
	First  Operation   // earliest-completing operation that cannot be linearized
	Why    string      // a short explanation
	Around []Operation // the last operations on the object before First
}

// String describes the violation in several lines.
func (v *Violation) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "object %s: %s\n", v.Object, v.Why)
	for i := range v.Around {
		fmt.Fprintf(&b, "    %v\n", &v.Around[i])
	}
	fmt.Fprintf(&b, "  ✗ %v", &v.First)
	return b.String()
}

// Check checks a history for linearizability. maxSteps limits the search for each object; 0 means no limit.
func Check(ops []Operation, maxSteps int) Verdict {
	v := Verdict{Operations: len(ops)}
	for _, object := range byObject(ops) {
		v.Objects++
		for i := range object {
			if object[i].Outcome == Unknown {
				v.Unknown++
			}
		}
		switch check(object, maxSteps) {
		case porcupine.Unknown:
			v.Undecided = append(v.Undecided, object[0].Object)
		case porcupine.Illegal:
			v.Violations = append(v.Violations, explain(object, maxSteps))
		}
	}
	return v
}

// byObject splits a history by object. It sorts the objects by name, and each object's operations by start time.
func byObject(ops []Operation) [][]Operation {
	all := slices.Clone(ops)
	slices.SortStableFunc(all, func(a, b Operation) int {
		if a.Object != b.Object {
			return strings.Compare(a.Object, b.Object)
		}
		return int(min(max(a.Begin-b.Begin, -1), 1))
	})
	var objects [][]Operation
	for len(all) > 0 {
		n := 1
		for n < len(all) && all[n].Object == all[0].Object {
			n++
		}
		objects = append(objects, all[:n:n])
		all = all[n:]
	}
	return objects
}

// explain finds the first operation that cannot be linearized, by binary search over prefixes of the history. In each
// prefix, operations that had not yet completed are treated as having an unknown outcome. Binary search works because
// if a prefix is not linearizable, neither is any longer one.
func explain(ops []Operation, maxSteps int) Violation {
	var ends []time.Duration
	for i := range ops {
		if ops[i].Outcome != Unknown {
			ends = append(ends, ops[i].End)
		}
	}
	slices.Sort(ends)
	lo, hi := 0, len(ends)-1
	for lo < hi {
		mid := (lo + hi) / 2
		if check(UpTo(ops, ends[mid]), maxSteps) == porcupine.Illegal {
			hi = mid
		} else {
			lo = mid + 1
		}
	}
	bad := UpTo(ops, ends[lo])
	first := slices.IndexFunc(bad, func(o Operation) bool { return o.Outcome != Unknown && o.End == ends[lo] })
	v := Violation{Object: ops[0].Object, First: bad[first]}
	v.Why = reason(bad, &v.First)
	around := slices.Delete(bad, first, first+1)
	v.Around = around[max(0, len(around)-12):]
	return v
}

// UpTo returns the history as it was known at the given time. Operations that completed later become Unknown.
func UpTo(ops []Operation, at time.Duration) []Operation {
	var known []Operation
	for _, op := range ops {
		if op.Begin > at {
			continue
		}
		if op.Outcome != Unknown && op.End > at {
			op.Outcome = Unknown
			if op.Kind == Read {
				op.Value = ""
			}
		}
		known = append(known, op)
	}
	return known
}

// reason describes the probable kind of violation in human-readable form.
func reason(ops []Operation, bad *Operation) string {
	if bad.Kind != Read || bad.Outcome != Done {
		return fmt.Sprintf("%v ended as %q, which no order of the operations allows", bad.Kind, bad.Outcome)
	}
	var newest *Operation // newest write that was acknowledged before the read started
	written := false
	for i := range ops {
		op := &ops[i]
		if !op.Kind.Changes() || op.Kind.Removes() {
			continue
		}
		if op.Kind == Append && strings.Count(bad.Value, op.Value) > 1 {
			return fmt.Sprintf("%s was appended once and is in the value %d times", op.Value, strings.Count(bad.Value, op.Value))
		}
		endsValue := op.Kind == Append && strings.HasSuffix(bad.Value, op.Value)
		written = written || op.Value == bad.Value || endsValue
		if op.Outcome == Done && op.End < bad.Begin && (newest == nil || op.End > newest.End) {
			newest = op
		}
	}
	switch {
	case !written:
		return "a value was read that was never written"
	case newest != nil && newest.Kind == Append && !strings.Contains(bad.Value, newest.Value):
		return fmt.Sprintf("%s had been acknowledged at %v and is missing from what was read", newest.Value, newest.End)
	case newest != nil && newest.Value != bad.Value:
		return fmt.Sprintf("an old value was read: %s had been acknowledged at %v", short(newest.Value), newest.End)
	}
	return "no order of the operations explains what was read"
}
