package consensus

import (
	"log/slog"
	"strings"
	"testing"
)

// TestRaftLog checks that raft's warnings are logged, except for those that occur in every new cluster.
func TestRaftLog(t *testing.T) {
	var out strings.Builder
	l := newRaftLog(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelWarn})))
	l.Warn("skipping application of old log", "index", 0)
	l.Warn("heartbeat timeout reached, starting election", "last-leader-addr", "")
	l.Warn("failed to contact", "server-id", "b")
	if got := out.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "failed to contact") {
		t.Errorf("logged %s", got)
	}
}
