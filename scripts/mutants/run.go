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

// verdict is the result of trying a mutant.
type verdict string

const (
	caught   verdict = "caught"
	survived verdict = "SURVIVED"
	broken   verdict = "BROKEN" // it does not apply to the code, or does not compile
	harmless verdict = "harmless"
	timedOut verdict = "TIMEOUT" // the script neither passed nor failed, which proves nothing
	notTried verdict = "-"
)

// result is the result of trying a mutant with its script.
type result struct {
	verdict verdict
	took    time.Duration
	output  string
}

// try runs the mutant's script with the edited files.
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
	out, failed := goTest(ctx, root, m.pkg, m.script, "-overlay", overlay)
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

// goTest runs a test of a package. It stops after a minute, since a mutant may cause an endless loop.
func goTest(ctx context.Context, root, pkg, test string, args ...string) (out string, failed bool) {
	pattern := ""
	for part := range strings.SplitSeq(test, "/") {
		pattern += "/^" + part + "$"
	}
	args = append([]string{"test", "-count=1", "-v", "-vet=off", "-gcflags=-N -l", "-ldflags=-s -w", "-timeout=60s", "-run", pattern[1:]}, args...)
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
	said := map[string]string{}
	for _, m := range chosen {
		top, _, _ := strings.Cut(m.script, "/")
		key := m.pkg + " " + top
		if _, done := said[key]; !done && top != "" {
			out, failed := goTest(ctx, root, m.pkg, top)
			if failed {
				return fmt.Errorf("%s fails without any mutant:\n%s", key, out)
			}
			said[key] = out
		}
		if top != "" && !wasRun(said[key], m.script) {
			return fmt.Errorf("%s: there is no test %s", m.pkg, m.script)
		}
	}
	return nil
}
