package consensus

import (
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/test/bubble"
)

// TestRaftLog checks that raft's warnings are logged, except for those that occur in every new cluster.
func TestRaftLog(t *testing.T) {
	var out strings.Builder
	l := newRaftLog(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelWarn})), newWriteTimer())
	l.Warn("skipping application of old log", "index", 0)
	l.Warn("heartbeat timeout reached, starting election", "last-leader-addr", "")
	l.Warn("failed to contact", "server-id", "b")
	if got := out.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "failed to contact") {
		t.Errorf("logged %s", got)
	}
}

// A log line that blocks counts as a stalled write.
func TestBlockedLogLine(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n := &Node{store: &logStore{writeTimer: newWriteTimer()}, lineTimer: newWriteTimer()}
		_, blocked := io.Pipe()
		go newRaftLog(slog.New(slog.NewTextHandler(blocked, nil)), n.lineTimer).Warn("failed to contact")
		time.Sleep(time.Minute)
		if d := n.Stalled(); d != time.Minute {
			t.Errorf("stalled for %v, want a minute", d)
		}
		blocked.Close()
		synctest.Wait()
		if d := n.Stalled(); d != 0 {
			t.Errorf("stalled for %v after the write has returned", d)
		}
	})
}
