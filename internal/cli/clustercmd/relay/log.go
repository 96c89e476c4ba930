package relay

import (
	"log/slog"
	"sync"
	"time"
)

// Clients can cause warnings at will, so each message is logged at most logBurst times per logPeriod.
const (
	logBurst  = 10
	logPeriod = time.Minute
)

// limitedLog is a rate-limited logger.
type limitedLog struct {
	to *slog.Logger

	mu     sync.Mutex
	since  time.Time      // start of the current period
	counts map[string]int // occurrences in the current period, by message
}

// warn logs a warning unless its limit has been reached. msg must be a constant.
func (l *limitedLog) warn(msg string, args ...any) {
	l.mu.Lock()
	if time.Since(l.since) >= logPeriod {
		l.since, l.counts = time.Now(), map[string]int{}
	}
	l.counts[msg]++
	n := l.counts[msg]
	l.mu.Unlock()
	if n == logBurst {
		args = append(args, "note", "further warnings of this kind are suppressed for up to a minute")
	}
	if n <= logBurst {
		l.to.Warn(msg, args...)
	}
}
