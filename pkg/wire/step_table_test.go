package wire

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestEveryStepHasARow checks that no constant was added without a row, and that no row contradicts itself.
func TestEveryStepHasARow(t *testing.T) {
	t.Parallel()
	for _, m := range findIn(t, "step.go", `(Step\w+) +StepOp = (\d+)`) {
		n, _ := strconv.Atoi(m[2])
		op := StepOp(n)
		row := op.row()
		changes := row.effect == modifies || row.effect == mayModify || op.Creates()
		switch {
		case !op.Known() || row.effect == 0 || row.space == 0:
			t.Errorf("%s needs a complete row in stepOps", m[1])
		case changes && row.uses&InRead != 0:
			t.Errorf("%s changes the object, so it cannot be part of a read", m[1])
		case row.effect == fetches && row.uses&InWrite != 0:
			t.Errorf("%s returns something, so it cannot be part of a write", m[1])
		case !changes && (row.space != needsNone || row.replicas != primaryOnly):
			t.Errorf("%s is no change, so it needs no space, and replicas do not get it", m[1])
		}
	}
}

func TestNeedsSpace(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		ops  []StepOp
		want bool
	}{
		{nil, false},
		{[]StepOp{StepIsXattr, StepRemoveOmap, StepTruncate, 255}, false},
		{[]StepOp{StepSetXattr}, true},
		{[]StepOp{StepSetXattr, StepRemove}, false},
		{[]StepOp{StepRemove, StepCreate}, false},
		{[]StepOp{StepRemove, StepWriteFull}, true},
	} {
		var steps []Step
		for _, op := range tt.ops {
			steps = append(steps, Step{Op: op})
		}
		if got := NeedsSpace(steps); got != tt.want {
			t.Errorf("%v: %v, want %v", tt.ops, got, tt.want)
		}
	}
}

// TestPythonAgreesOnSteps holds the Python client's step numbers and sets to stepOps. Python need not know every step.
func TestPythonAgreesOnSteps(t *testing.T) {
	t.Parallel()
	const source = "../../python/zeph/_wire.py"
	class := findIn(t, source, `(?s)class Op\(enum.IntEnum\):(.*?)\n\n\n`)[0][1]
	known := map[string]StepOp{}
	for _, m := range regexp.MustCompile(`(?m)^ +([A-Z_, ]+) = ([\d, ]*\d)`).FindAllStringSubmatch(class, -1) {
		numbers := strings.Split(m[2], ", ")
		for i, name := range strings.Split(m[1], ", ") {
			n, _ := strconv.Atoi(numbers[i])
			known[name] = StepOp(n)
			if want := strings.ToUpper(strings.ReplaceAll(StepOp(n).String(), " ", "_")); name != want {
				t.Errorf("Python calls step %d %s, want %s", n, name, want)
			}
		}
	}
	for set, belongs := range map[string]func(StepOp) bool{
		"TAKES_DATA": func(op StepOp) bool { return op.Uses()&SendsBulk != 0 },
		"COMPARES":   StepOp.Compares,
		"CREATES":    StepOp.Creates,
	} {
		var want []string
		for name, op := range known {
			if belongs(op) {
				want = append(want, "Op."+name)
			}
		}
		got := strings.Fields(strings.ReplaceAll(findIn(t, source, `(?m)^`+set+` = \{([^}]*)\}`)[0][1], ",", " "))
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("%s in %s is %v, want %v", set, source, got, want)
		}
	}
}

// findIn returns the matches of a pattern in a file, of which there must be at least one.
func findIn(t *testing.T, file, pattern string) [][]string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	matches := regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1)
	if matches == nil {
		t.Fatalf("%s has nothing that matches %s", file, pattern)
	}
	return matches
}
