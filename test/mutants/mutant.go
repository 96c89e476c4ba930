package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// mutant is a planted bug that disables one protocol rule.
type mutant struct {
	name    string
	pkg     string // directory relative to the root, such as internal/core/pg
	hazards []string
	script  string // test that detects the mutant, such as TestScripts/h01_stale_primary; empty if no test can
	sim     simRecord
	why     string
	edits   []edit
}

// edit is a single text replacement in one file.
type edit struct {
	file     string // relative to the package directory
	old, new string
}

// testdataFiles returns the files that match a pattern in the testdata directory of any package.
func testdataFiles(root, pattern string) (files []string, err error) {
	visit := func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Name() != "testdata" {
			return err
		}
		found, err := filepath.Glob(filepath.Join(dir, pattern))
		files = append(files, found...)
		return cmp.Or(err, fs.SkipDir)
	}
	for _, top := range []string{"internal", "pkg"} {
		if err := filepath.WalkDir(filepath.Join(root, top), visit); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// readMutants reads all mutant files in the source tree.
func readMutants(root string) ([]mutant, error) {
	files, err := testdataFiles(root, "mutants/*.txt")
	if err != nil {
		return nil, err
	}
	var all []mutant
	var errs []error
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		m, err := parseMutant(string(text))
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", file, err))
		}
		m.name = strings.TrimSuffix(filepath.Base(file), ".txt")
		dir, _ := filepath.Rel(root, filepath.Dir(filepath.Dir(filepath.Dir(file))))
		m.pkg = filepath.ToSlash(dir)
		all = append(all, m)
	}
	slices.SortFunc(all, func(a, b mutant) int { return strings.Compare(a.pkg+" "+a.name, b.pkg+" "+b.name) })
	return all, errors.Join(errs...)
}

// parseMutant parses the contents of a mutant file.
func parseMutant(text string) (mutant, error) {
	head, rest, _ := strings.Cut(text, "\n\n")
	m, err := parseHead(head)
	if err != nil {
		return m, err
	}
	if m.edits, err = parseEdits(rest); err != nil {
		return m, err
	}
	switch {
	case len(m.edits) == 0:
		return m, errors.New("it has no edits")
	case len(m.hazards) == 0:
		return m, errors.New("it names no hazard")
	case m.why == "":
		return m, errors.New("it does not describe the rule that is left out")
	}
	return m, nil
}

// parseHead parses the header lines before the edits.
func parseHead(head string) (m mutant, err error) {
	var why []string
	for _, line := range strings.Split(head, "\n") {
		key, value, _ := strings.Cut(line, " ")
		switch key {
		case "hazard":
			m.hazards = strings.Fields(value)
		case "script":
			m.script = value
		case "sim":
			if m.sim, err = parseSimRecord(value); err != nil {
				return m, err
			}
		default:
			why = append(why, line)
		}
	}
	m.why = strings.Join(why, " ")
	if because, harmless := strings.CutPrefix(m.script, "- "); harmless {
		m.script, m.why = "", m.why+" "+because
	}
	return m, nil
}

// parseEdits parses the edits of all files.
func parseEdits(text string) (edits []edit, err error) {
	for _, line := range strings.Split(strings.TrimRight(text, "\n"), "\n") {
		if file, ok := strings.CutPrefix(line, "=== "); ok {
			edits = append(edits, edit{file: file})
			continue
		}
		if len(edits) == 0 {
			return nil, fmt.Errorf("%q: expected a line === FILE before it", line)
		}
		if line == "" {
			line = " "
		}
		if !strings.ContainsRune(" +-", rune(line[0])) {
			return nil, fmt.Errorf("%q: expected a line that starts with a space, plus or minus", line)
		}
		e := &edits[len(edits)-1]
		if line[0] != '+' {
			e.old += line[1:] + "\n"
		}
		if line[0] != '-' {
			e.new += line[1:] + "\n"
		}
	}
	return edits, nil
}

// editedFiles returns the contents of the files with the mutant's edits applied, keyed by path relative to the
// repository root.
func (m *mutant) editedFiles(root fs.FS) (map[string]string, error) {
	files := map[string]string{}
	for _, e := range m.edits {
		path := filepath.ToSlash(filepath.Join(m.pkg, e.file))
		text, ok := files[path]
		if !ok {
			b, err := fs.ReadFile(root, path)
			if err != nil {
				return nil, err
			}
			text = string(b)
		}
		if n := strings.Count("\n"+text, "\n"+e.old); n != 1 || e.old == e.new {
			return nil, fmt.Errorf("%s has these lines %d times, expected once:\n%s", path, n, e.old)
		}
		files[path] = strings.TrimPrefix(strings.Replace("\n"+text, "\n"+e.old, "\n"+e.new, 1), "\n")
	}
	return files, nil
}
