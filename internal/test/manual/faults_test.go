package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/lab/chaos"
	"zeph/internal/sim/scenario"
)

// testsIn matches a list of test names followed by their package, in a cell of the fault table.
var testsIn = regexp.MustCompile("((?:`Test\\w+`(?:, | and )?)+) in `([\\w/]+)`")

// TestFaultsAreCaused checks that everything named in the tables of docs/experiment/faults.md exists, and that each
// chaos target in the last column can inject the row's fault.
func TestFaultsAreCaused(t *testing.T) {
	rows := matches(regexp.MustCompile(`(?m)^\| (.*) \|$`), documents(t)["docs/experiment/faults.md"])
	rows = slices.DeleteFunc(rows, func(row string) bool { return strings.HasPrefix(row, "fault | ") }) // the headers
	if len(rows) < 45 {
		t.Fatalf("%d rows, expected at least 45 faults", len(rows))
	}
	for _, row := range rows {
		cells := strings.Split(row, " | ")
		fault := cells[0]
		if len(cells) != 5 {
			t.Errorf("%s: %d cells, expected 5", fault, len(cells))
			continue
		}
		simulated, real, targets := cells[2], cells[3], cells[4]
		if !strings.Contains(simulated, "`") && simulated != "not modelled" || !strings.Contains(real, "`") {
			t.Errorf("%s: the row names neither a cause nor a reason why there is none", fault)
		}
		for _, name := range causes(t, fault, simulated) {
			if can, ok := targetsOf(t, name); !ok || !slices.Contains(can, scenario.Sim) {
				t.Errorf("%s: the simulator does not support %s", fault, name)
			}
		}
		var all []string
		for _, name := range causes(t, fault, real) {
			can, ok := targetsOf(t, name)
			if !ok || len(can) == 1 && can[0] == scenario.Sim {
				t.Errorf("%s: no target for real processes supports %s", fault, name)
			}
			all = append(all, can...)
		}
		checkTargets(t, fault, targets, all)
	}
}

// checkTargets checks the chaos targets named in the last cell of a fault table row. Each must appear in the "can"
// list, which holds the targets that support at least one way of injecting the row's fault.
func checkTargets(t *testing.T, row, cell string, can []string) {
	named := strings.Split(cell, ", ")
	switch cell {
	case "all":
		named = chaos.Targets()
	case "–":
		named = nil
	}
	for _, target := range named {
		if !slices.Contains(can, target) {
			t.Errorf("%s: target %s supports none of the causes", row, target)
		}
	}
	if len(named) == 0 && slices.Contains(can, scenario.Lab) {
		t.Errorf("%s: the row names no target, but lab supports a cause", row)
	}
}

// causes returns the kinds of faults, scenarios and scripts that a cell names. It also checks that the tests and files
// that the cell names exist.
func causes(t *testing.T, row, cell string) []string {
	for _, m := range testsIn.FindAllStringSubmatch(cell, -1) {
		for _, name := range matches(regexp.MustCompile("`(\\w+)`"), m[1]) {
			if !strings.Contains(sources(t, m[2], "_test.go"), "\nfunc "+name+"(") {
				t.Errorf("%s: %s is not in %s", row, name, m[2])
			}
		}
	}
	cell = testsIn.ReplaceAllString(cell, "")
	return slices.DeleteFunc(matches(regexp.MustCompile("`([^`]+)`"), cell), func(name string) bool {
		if strings.HasSuffix(name, ".txt") {
			hasScript := func(dir string) bool {
				found, _ := filepath.Glob(filepath.Join(root, dir, "testdata", name))
				return len(found) > 0
			}
			if !slices.ContainsFunc(sourceDirs(t), hasScript) {
				t.Errorf("%s: script %s does not exist", row, name)
			}
			return true
		}
		// Paths are checked by TestNamedFilesExist.
		return strings.Contains(name, "/") || slices.Contains(chaos.Targets(), name)
	})
}

// targetsOf returns the targets that support a kind of random fault, a scenario or a script. It returns false if the
// name is unknown.
func targetsOf(t *testing.T, name string) (targets []string, ok bool) {
	s := &scenario.Scenario{Faults: []scenario.Fault{{Kind: name}}}
	if scenario.KindNamed(name) == nil {
		text, err := scenario.Text(name)
		if strings.HasSuffix(name, ".sh") {
			var script []byte
			script, err = os.ReadFile(filepath.Join(root, "scripts", "chaos", name))
			_, yaml, _ := strings.Cut(string(script), "<<'END'\n")
			text = []byte(strings.TrimSuffix(yaml, "END\n"))
		}
		if err == nil {
			s, err = scenario.Parse(name, text)
		}
		if err != nil {
			return nil, false
		}
	}
	if !strings.HasSuffix(name, ".sh") {
		targets = append(targets, scenario.Sim)
	}
	for _, target := range chaos.Targets() {
		if steps, faults := s.Unsupported(target); len(steps) == 0 && (len(s.Faults) == 0 || len(faults) < len(s.Faults)) {
			targets = append(targets, target)
		}
	}
	return targets, true
}
