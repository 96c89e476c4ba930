package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// verdict says whether a mutant was detected.
type verdict string

const (
	caught   verdict = "caught"
	survived verdict = "SURVIVED"
	broken   verdict = "BROKEN" // the mutant does not apply or does not compile
	harmless verdict = "harmless"
	timedOut verdict = "TIMEOUT" // the script neither passed nor failed, which proves nothing
	notTried verdict = "-"
)

// result holds the outcome of running a mutant's script.
type result struct {
	verdict verdict
	took    time.Duration
	output  string
}

// try runs the mutant's script test with the mutant's edits applied.
func (m *mutant) try(ctx context.Context, root string) result {
	if m.script == "" {
		return result{verdict: harmless}
	}
	files, err := m.editedFiles(os.DirFS(root))
	if err != nil {
		return result{verdict: broken, output: err.Error()}
	}
	dir, err := os.MkdirTemp("", "mutant")
	if err != nil {
		return result{verdict: broken, output: err.Error()}
	}
	defer os.RemoveAll(dir)
	overlay, err := writeOverlay(dir, root, files)
	if err != nil {
		return result{verdict: broken, output: err.Error()}
	}
	begin := time.Now()
	out, failed := goTest(ctx, root, m.pkg, []string{m.script}, "-overlay", overlay)
	return result{verdict: verdictOf(out, failed, m.script), took: time.Since(begin), output: out}
}

// verdictOf interprets the output of go test. A script catches a mutant by failing a check or by a panic.
func verdictOf(out string, failed bool, script string) verdict {
	switch {
	case !failed:
		return survived
	case strings.Contains(out, "panic: test timed out") || strings.Contains(out, "*** Test killed"):
		return timedOut
	case wasRun(out, script) && (strings.Contains(out, "--- FAIL: "+script) || strings.Contains(out, "\npanic: ")):
		return caught
	}
	return broken
}

// writeOverlay writes the edited files, and the JSON file for go test -overlay.
func writeOverlay(dir, root string, files map[string]string) (string, error) {
	abs, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}
	var overlay struct{ Replace map[string]string }
	overlay.Replace = map[string]string{}
	for path, text := range files {
		to := filepath.Join(dir, strings.ReplaceAll(path, "/", "_"))
		if err := os.WriteFile(to, []byte(text), 0o600); err != nil {
			return "", err
		}
		overlay.Replace[filepath.Join(abs, filepath.FromSlash(path))] = to
	}
	b, err := json.Marshal(overlay)
	if err != nil {
		return "", err
	}
	name := filepath.Join(dir, "overlay.json")
	return name, os.WriteFile(name, b, 0o600)
}

// goTest runs the named tests of a package. The time limit stops a mutant that loops forever, but is generous enough
// for a loaded machine.
func goTest(ctx context.Context, root, pkg string, tests []string, args ...string) (out string, failed bool) {
	var patterns []string
	for _, test := range tests {
		patterns = append(patterns, "^"+strings.ReplaceAll(test, "/", "$/^")+"$")
	}
	args = append([]string{"test", "-count=1", "-v", "-vet=off", "-gcflags=-N -l -dwarf=false", "-ldflags=-s -w",
		"-timeout=5m", "-run", strings.Join(patterns, "|")}, args...)
	cmd := exec.CommandContext(ctx, "go", append(args, "./"+pkg)...)
	cmd.Dir = root
	var b bytes.Buffer
	cmd.Stdout, cmd.Stderr = &b, &b
	err := cmd.Run()
	return b.String(), err != nil
}

// wasRun reports whether the test was started.
func wasRun(out, test string) bool { return strings.Contains(out, "=== RUN   "+test+"\n") }

// checkScripts checks that the scripts exist, and pass without any mutant.
func checkScripts(ctx context.Context, root string, chosen []mutant) error {
	scripts := map[string][]string{} // by package
	for _, m := range chosen {
		if m.script != "" {
			scripts[m.pkg] = append(scripts[m.pkg], m.script)
		}
	}
	for pkg, names := range scripts {
		out, failed := goTest(ctx, root, pkg, names)
		if failed {
			return fmt.Errorf("%s fails without any mutant:\n%s", pkg, out)
		}
		for _, name := range names {
			if !wasRun(out, name) {
				return fmt.Errorf("%s: there is no test %s", pkg, name)
			}
		}
	}
	return nil
}
