package history

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"zeph/internal/test/testenv"
)

// TestWithoutTraces checks that pruning the search does not change the result of the linearizability check.
func TestWithoutTraces(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 2))
	verdicts := make(map[porcupine.CheckResult]int)
	left := 0
	for n := range 30_000 {
		ops := randomHistory(r)
		if n%2 == 0 {
			makeAlmostLegal(r, ops)
		}
		traces := evidenceOf(ops)
		whole := make([]porcupine.Operation, len(ops))
		for i := range ops {
			op := &ops[i]
			end := int64(op.End)
			if op.Outcome == Unknown {
				end = 1000
				if !traces.mayMatter(op) {
					left++
				}
			}
			whole[i] = porcupine.Operation{ClientId: i, Input: op, Call: int64(op.Begin), Return: end}
		}
		want := porcupine.CheckOperationsTimeout(model, whole, 0)
		if got := check(ops, 0); got != want {
			t.Fatalf("%v, and with all operations %v:\n%v", got, want, ops)
		}
		verdicts[want]++
	}
	if left < 1000 || verdicts[porcupine.Ok] < 1000 || verdicts[porcupine.Illegal] < 1000 {
		t.Errorf("%d operations were left out, verdicts %v: too few to say anything", left, verdicts)
	}
}

// TestManyUnknownOutcomes checks a history whose unknown operations have far too many subsets to try.
func TestManyUnknownOutcomes(t *testing.T) {
	t.Parallel()
	var ops []Operation
	add := func(kind Kind, value string, outcome Outcome) {
		at := time.Duration(2 * len(ops))
		ops = append(ops, Operation{Object: "x", Kind: kind, Value: value, Expected: "never;", Outcome: outcome, Begin: at, End: at + 1})
	}
	for i := range 20 {
		add(Write, fmt.Sprintf("lost%d;", i), Unknown)
		add(Swap, fmt.Sprintf("swap%d;", i), Unknown)
		add(Remove, "", Unknown)
		add(Write, fmt.Sprintf("kept%d;", i), Done)
		add(Swap, "other;", Differs)
	}
	add(Read, "kept19;", Done)
	if v := Check(ops, 0); !v.OK() {
		t.Errorf("the newest value is rejected: %v", v.Violations)
	}
	add(Read, "kept18;", Done)
	if v := Check(ops, 0); v.OK() {
		t.Error("an old value is accepted")
	}
}

// TestManyConcurrentOperations checks operations that all waited out one failure, and have far too many orders to try.
func TestManyConcurrentOperations(t *testing.T) {
	t.Parallel()
	var ops []Operation
	for i := range 40 {
		for _, op := range []Operation{
			{Kind: Write, Value: fmt.Sprint(i, ";"), Outcome: Done},
			{Kind: Swap, Value: "swapped;", Expected: "never;", Outcome: Differs},
			{Kind: Remove, Outcome: Done},
			{Kind: Read, Outcome: Missing},
		} {
			op.Begin, op.End = time.Duration(len(ops)), time.Duration(1000-len(ops))
			ops = append(ops, op)
		}
	}
	if v := Check(ops, 0); !v.OK() {
		t.Errorf("a legal history is rejected: %v", v.Violations)
	}
	if v := Check(append(ops, Operation{Kind: Remove, Outcome: Done, End: 1000}), 0); v.OK() {
		t.Error("an object is removed more often than it was written")
	}
}

// TestSwapAmongManyWrites checks a swap that must come before the many writes that started earlier.
func TestSwapAmongManyWrites(t *testing.T) {
	t.Parallel()
	ops := []Operation{{Kind: Write, Value: "old;", Outcome: Done, End: 1}}
	for i := range 40 {
		for _, kind := range []Kind{Write, Read} {
			ops = append(ops, Operation{Kind: kind, Value: fmt.Sprintf("w%d;", i), Outcome: Done, Begin: 2, End: 9})
		}
	}
	swap := Operation{Kind: Swap, Value: "new;", Expected: "old;", Outcome: Done, Begin: 3, End: 9}
	if v := Check(append(ops, swap), 0); !v.OK() {
		t.Errorf("a legal history is rejected: %v", v.Violations)
	}
	if v := Check(append(ops, swap, swap), 0); v.OK() {
		t.Error("two swaps replace the same value")
	}
}

// randomHistory returns a short history, which may or may not be linearizable.
func randomHistory(r *rand.Rand) []Operation {
	kinds := []Kind{Write, Append, Append, Read, Read}
	switch r.IntN(6) {
	case 0:
		kinds = append(kinds, Swap, Remove)
	case 1, 2:
		kinds = []Kind{Write, Write, Remove, Remove, Swap, Read}
	case 3:
		kinds = Contending
	case 4:
		kinds = append(kinds, Contending...)
	}
	var ops []Operation
	for i := range 3 + r.IntN(6) {
		op := Operation{Client: fmt.Sprint(i), Object: "x", Kind: kinds[r.IntN(len(kinds))], Outcome: Done, Begin: time.Duration(r.IntN(12))}
		op.End = op.Begin + 1 + time.Duration(r.IntN(8))
		if op.Kind != Read {
			op.Value = fmt.Sprintf("%d;", i/(1+r.IntN(8)/7))[r.IntN(16)/15*(1+r.IntN(2)):] // a few repeat, or end with another
		}
		switch {
		case r.IntN(5) < 2:
			op.Outcome = Unknown
		case op.Kind.Expects() || op.Kind == Create:
			op.Outcome = []Outcome{Done, Missing, Differs}[r.IntN(3)]
		case op.Kind == Remove && r.IntN(3) == 0:
			op.Outcome = Missing
		}
		ops = append(ops, op)
	}
	// Give each read and compare-and-swap a random observed value: one operation's value, two values concatenated, or
	// none.
	for i := range ops {
		if op := &ops[i]; op.Kind == Read || op.Kind.Expects() {
			v := ops[r.IntN(len(ops))].Value
			if r.IntN(3) == 0 {
				v += ops[r.IntN(len(ops))].Value
			}
			switch {
			case op.Kind.Expects():
				op.Expected = v
			case op.Outcome == Unknown:
			case v == "" || r.IntN(6) == 0:
				op.Outcome = Missing
			default:
				op.Value = v
			}
		}
	}
	slices.SortStableFunc(ops, func(a, b Operation) int { return int(a.Begin - b.Begin) })
	return ops
}

// makeAlmostLegal gives the operations the outcomes of an order that may be slightly out of step with their times. Some
// of those with an unknown outcome are skipped.
func makeAlmostLegal(r *rand.Rand, ops []Operation) {
	at := make([]time.Duration, len(ops))
	for i, op := range ops {
		at[i] = op.Begin + time.Duration(r.IntN(int(op.End-op.Begin)+1)+r.IntN(4)/3*(r.IntN(21)-10))
	}
	order := r.Perm(len(ops))
	slices.SortStableFunc(order, func(a, b int) int { return int(at[a] - at[b]) })
	var s value
	for _, i := range order {
		op := &ops[i]
		if op.Kind.Expects() && r.IntN(2) == 0 {
			op.Expected = s.text
		}
		if op.Outcome == Unknown {
			if r.IntN(3) > 0 {
				_, s = s.after(op)
			}
			continue
		}
		if op.Kind == Read {
			op.Value = s.text
		}
		for _, op.Outcome = range []Outcome{Done, Missing, Differs} {
			if ok, next := s.after(op); ok {
				s = next
				break
			}
		}
	}
}

// TestLongOutage checks a simulated history in which 75 operations time out, and 55 more then complete at once. A search
// that may use any number of the unknown outcomes does not finish.
func TestLongOutage(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "searches for millions of steps")
	text, err := os.ReadFile("testdata/long-outage.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	var ops []Operation
	for line := range bytes.Lines(text) {
		var op Operation
		if err := json.Unmarshal(line, &op); err != nil {
			t.Fatal(err)
		}
		ops = append(ops, op)
	}
	if v := Check(ops, DefaultSteps); !v.OK() {
		t.Errorf("undecided %v, violations %v", v.Undecided, v.Violations)
	}
	if v := Check(ops, 1000); v.OK() || len(v.Undecided) != 1 {
		t.Errorf("a search that gives up passes: %+v", v)
	}
}
