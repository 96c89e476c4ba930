package daemon

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
)

// TestCrashHandler checks that the process dies when a placement group reaches the state named in Common.Fail, and at
// no other time. The handler must not alter the log output.
func TestCrashHandler(t *testing.T) {
	var out bytes.Buffer
	died := 0
	f := (&Common{LogLevel: "info", Fail: "activating"}).Logger(&out).Handler().(crashHandler)
	f.die = func() { died++ }
	log := slog.New(f).With("osd", 3)
	log.Debug("pg state", "pg", "1.0", "state", "peering")
	log.Info("pg created", "state", "activating")
	if died != 0 {
		t.Error("the process died too early")
	}
	log.Debug("pg state", "pg", "1.0", "state", "activating+undersized")
	if died != 1 {
		t.Errorf("the process died %d times at the state, want 1", died)
	}
	if lines := strings.Count(out.String(), "\n"); lines != 1 || !strings.Contains(out.String(), "osd=3") {
		t.Errorf("the log is %q", out.String())
	}
}
