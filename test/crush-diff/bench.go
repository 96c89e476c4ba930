package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"zeph/pkg/crush"
)

// tools are the paths of Ceph's tools.
type tools struct {
	crushtool, osdmaptool string
}

func findTools() (t tools, err error) {
	var errs [2]error
	t.crushtool, errs[0] = exec.LookPath("crushtool")
	t.osdmaptool, errs[1] = exec.LookPath("osdmaptool")
	if err := errors.Join(errs[:]...); err != nil {
		return tools{}, fmt.Errorf("%w: they come with the Debian package ceph-base", err)
	}
	return t, nil
}

// bench runs one trial, in a directory that holds both Ceph's and Zeph's files.
type bench struct {
	ctx   context.Context
	tools tools
	dir   string
	draws int // approximate budget of CRUSH bucket draws, applied to Ceph and Zeph separately
}

// mismatch is an output line on which Ceph and Zeph differ.
type mismatch struct {
	command      string
	where        string
	ours, theirs string
}

func (m *mismatch) Error() string {
	return fmt.Sprintf("%s\n  ours:   %s\n  theirs: %s\n  by:     %s", m.where, m.ours, m.theirs, m.command)
}

// commandLine formats a command so that a user can rerun it from the trial's directory.
func commandLine(tool string, args []string) string {
	words := []string{filepath.Base(tool)}
	for _, a := range args {
		if quoted := strconv.Quote(a); quoted != `"`+a+`"` {
			a = "$'" + quoted[1:len(quoted)-1] + "'"
		}
		words = append(words, a)
	}
	return strings.Join(words, " ")
}

// trial compares Ceph and Zeph on one test case. It returns the numbers of mappings and of objects compared.
func (b *bench) trial(c *testCase) (counts, int, error) {
	text := c.m.Text()
	if err := os.WriteFile(b.path("map.txt"), text, 0o644); err != nil {
		return counts{}, 0, err
	}
	if _, err := b.run(b.tools.crushtool, "-c", "map.txt", "-o", "map"); err != nil {
		return counts{}, 0, err
	}
	if c.pgs() {
		return b.comparePGs(c)
	}
	m, err := b.reread(c, text)
	if err != nil {
		return counts{}, 0, err
	}
	compared, err := b.compareMappings(c, m)
	return compared, 0, err
}

// reread returns the test case's CRUSH map. To exercise the parsers too, trials rotate between using the map directly,
// parsing it from Zeph's text output, and parsing it from crushtool's dump.
func (b *bench) reread(c *testCase, text []byte) (*crush.Map, error) {
	switch c.number % 3 {
	case 0:
		return c.m, nil
	case 1:
		m, _, err := crush.ParseText(text) // ignore the warnings, which only report weight sets that have no effect
		if err != nil {
			return nil, fmt.Errorf("read the map back from our text: %w", err)
		}
		return m, nil
	}
	return b.dumped()
}

// dumped reads the map from crushtool's dump.
func (b *bench) dumped() (*crush.Map, error) {
	dump, err := b.run(b.tools.crushtool, "-i", "map", "--dump", "-f", "json")
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(b.path("map.json"), dump, 0o644); err != nil {
		return nil, err
	}
	m, warnings, err := crush.ParseDump(dump)
	if err != nil {
		return nil, fmt.Errorf("read crushtool's dump: %w", err)
	}
	if len(warnings) > 0 {
		return nil, fmt.Errorf("read crushtool's dump: unexpected warnings %q", warnings)
	}
	return m, nil
}

func (b *bench) path(name string) string { return filepath.Join(b.dir, name) }

// run runs a tool in the directory of the trial and returns its output. Output is redirected to a file because the
// tools flush after every line, which with a pipe would wake the reader each time.
func (b *bench) run(tool string, args ...string) ([]byte, error) {
	out, err := os.Create(b.path("out"))
	if err != nil {
		return nil, err
	}
	defer out.Close()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(b.ctx, tool, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = b.dir, out, &stderr
	if err := cmd.Run(); err != nil {
		const most = 2000
		return nil, fmt.Errorf("%s: %w\n%.*s", commandLine(tool, args), err, most, stderr.Bytes())
	}
	return os.ReadFile(out.Name())
}
