package sim

import (
	"fmt"
	"strings"

	"zeph/internal/sim/history"
)

// CorePanics is the violation reported when a core panics.
const CorePanics = "a core panics"

// Try is like Run, but reports a panic in a core as a violation.
func Try(o Options) (r *Report) {
	running := NewRunning(o)
	defer func() {
		if e := recover(); e != nil {
			line, _, _ := strings.Cut(fmt.Sprint(e), "\n")
			running.findings.violation(CorePanics, line)
			r = running.report(&history.Verdict{})
		}
	}()
	return running.Finish()
}
