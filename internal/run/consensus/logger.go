package consensus

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

// raftLog forwards raft's log output. While a member is down, raft logs the same error many times a second; raftLog
// turns that into one warning per repeatAfter.
type raftLog struct {
	to    *slog.Logger
	timer *writeTimer // times the line that is being written; hclog passes on one at a time

	mu     sync.Mutex
	warned map[string]time.Time // time of the last warning, keyed by message text plus peer
}

const repeatAfter = 10 * time.Second

// normal lists the raft warnings that need no attention, because they occur in every new cluster. It includes the
// election warnings, which are redundant because Node logs leader changes itself.
var normal = []string{"skipping application of old log", "heartbeat timeout reached, starting election"}

func newRaftLog(to *slog.Logger, timer *writeTimer, sinks ...hclog.SinkAdapter) hclog.Logger {
	l := hclog.NewInterceptLogger(&hclog.LoggerOptions{Output: io.Discard, Level: hclog.Off})
	l.RegisterSink(&raftLog{to: to, timer: timer, warned: make(map[string]time.Time)})
	for _, sink := range sinks {
		l.RegisterSink(sink)
	}
	return l
}

// Accept forwards a log line.
func (l *raftLog) Accept(_ string, level hclog.Level, msg string, args ...any) {
	to := slog.LevelDebug
	switch {
	case slices.Contains(normal, msg):
	case level >= hclog.Warn && l.noteWarning(msg, args):
		to = slog.LevelWarn
	case level == hclog.Info:
		to = slog.LevelDebug // Node logs leader and membership changes itself
	}
	if !l.to.Enabled(context.Background(), to) {
		return
	}
	for i, a := range args {
		if f, ok := a.(hclog.Format); ok && len(f) > 0 {
			args[i] = fmt.Sprintf(fmt.Sprint(f[0]), f[1:]...)
		}
	}
	l.timer.begin()
	defer l.timer.end()
	l.to.Log(context.Background(), to, "raft: "+msg, args...)
}

// noteWarning reports whether a warning should be logged, and if so records the time. It returns false if the same
// message was logged for the same peer within repeatAfter.
func (l *raftLog) noteWarning(msg string, args []any) bool {
	for i := 0; i+1 < len(args); i += 2 {
		if args[i] == "peer" || args[i] == "server-id" || args[i] == "target" {
			msg += fmt.Sprint(args[i+1])
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if last, ok := l.warned[msg]; ok && now.Sub(last) < repeatAfter {
		return false
	}
	l.warned[msg] = now
	return true
}
