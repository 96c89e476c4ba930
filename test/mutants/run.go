package main

import (
	"context"
	"fmt"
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
func (m *mutant) try(ctx context.Context, v variant) result {
	if m.script == "" {
		return result{verdict: harmless}
	}
	begin := time.Now()
	out, failed := v.test(ctx, m.pkg, []string{m.script})
	return result{verdict: verdictOf(out, failed, m.script), took: time.Since(begin), output: out}
}

// verdictOf interprets the output of go test. A script catches a mutant by failing a check or by a panic.
func verdictOf(out string, failed bool, script string) verdict {
	switch {
	case !failed:
		return survived
	case strings.Contains(out, "panic: test timed out"):
		return timedOut
	case wasRun(out, script) && (strings.Contains(out, "--- FAIL: "+script) || strings.Contains(out, "\npanic: ")):
		return caught
	}
	return broken
}

// test runs the named tests of a package. The time limit stops a mutant that loops forever, but is generous enough
// for a loaded machine.
func (v variant) test(ctx context.Context, pkg string, tests []string) (out string, failed bool) {
	program, err := v.tests(ctx, pkg)
	if err != nil {
		return err.Error(), true
	}
	var patterns []string
	for _, test := range tests {
		patterns = append(patterns, "^"+strings.ReplaceAll(test, "/", "$/^")+"$")
	}
	b, err := v.command(ctx, pkg, program, "-test.v", "-test.timeout=5m", "-test.run="+strings.Join(patterns, "|")).CombinedOutput()
	return string(b), err != nil
}

// wasRun reports whether the test was started.
func wasRun(out, test string) bool { return strings.Contains(out, "=== RUN   "+test+"\n") }

// checkScripts checks that the scripts exist, and pass without any mutant.
func checkScripts(ctx context.Context, plain variant, chosen []mutant) error {
	scripts := map[string][]string{} // by package
	for _, m := range chosen {
		if m.script != "" {
			scripts[m.pkg] = append(scripts[m.pkg], m.script)
		}
	}
	for pkg, names := range scripts {
		out, failed := plain.test(ctx, pkg, names)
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
