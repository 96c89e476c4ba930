package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// simPage is the documentation page that lists the mutants that the simulator detects.
const simPage = "test/mutants/planted-bugs.md"

var table = regexp.MustCompile(`(?s)(<!-- planted bugs: made by make mutants -->\n\n).*?(\n<!-- end of planted bugs -->)`)

// simTable formats the mutants that the simulator detects as a table.
func simTable(all []mutant) string {
	var b strings.Builder
	b.WriteString("| bug | what it does | scenario | seed | checker | time |\n|---|---|---|---|---|---|\n")
	for _, m := range all {
		if p := m.sim; p.scenario != "" {
			fmt.Fprintf(&b, "| %s | %s | %s | %d | %s | %v |\n", m.name, strings.TrimSuffix(m.why, "."), p.scenario, p.seed, p.checker, p.took)
		}
	}
	return b.String()
}

// withTable returns the page with an updated table.
func withTable(page string, all []mutant) string {
	return table.ReplaceAllStringFunc(page, func(old string) string {
		parts := table.FindStringSubmatch(old)
		return parts[1] + simTable(all) + parts[2]
	})
}

var simLine = regexp.MustCompile(`(?m)^sim .*$`)

// writeFound writes the simulator's results to the mutants' files and to simPage.
func writeFound(root string, tried []mutant) error {
	for _, m := range tried {
		file := filepath.Join(root, m.pkg, "testdata", "mutants", m.name+".txt")
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		if m.sim.scenario == "" {
			continue
		}
		fresh := simLine.ReplaceAllLiteralString(string(text), "sim "+m.sim.String())
		if err := os.WriteFile(file, []byte(fresh), 0o644); err != nil {
			return err
		}
	}
	all, err := readMutants(root)
	if err != nil {
		return err
	}
	return writeTable(root, all)
}

// writeTable updates the table in test/mutants/planted-bugs.md.
func writeTable(root string, all []mutant) error {
	file := filepath.Join(root, simPage)
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return os.WriteFile(file, []byte(withTable(string(text), all)), 0o644)
}
