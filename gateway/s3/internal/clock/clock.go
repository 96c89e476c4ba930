// Package clock gives a gateway two clocks: its own, and the cluster's time, which is the median of the monitors'
// clocks. Neither can destroy data alone. See docs/design/s3.md.
//
// The cluster's time is read every few seconds, and extrapolated by the monotonic clock in between and during an
// outage, so no request waits for the monitors.
//
// The leader reports the other monitors' clocks as offsets from its own. When its clock jumps, all of them seem to jump
// with it until they next report. A reading therefore counts as confirmed only if it matches an earlier one that was
// taken before those reports. For the same reason, readings need no read barrier: a deposed leader gets no new reports
// from a majority, so it cannot confirm a time.
package clock

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strconv"
	"sync"
	"time"

	"zeph/internal/net/monpoll"
	"zeph/pkg/client"
)

const (
	interval = 5 * time.Second // between readings, and the timeout of each
	retry    = time.Second     // between readings while the last one is unconfirmed
	trustFor = time.Minute     // how long a confirmation lasts
)

// Clock compares the gateway's clock with the monitors'. It is safe for concurrent use.
type Clock struct {
	mons  Monitors
	local func() time.Time

	mu        sync.RWMutex
	best      *reading  // the last confirmed reading or, until there is one, the last reading; nil before the first
	confirmed bool      // whether best was confirmed
	candidate *reading  // the reading that the next one must match
	failure   error     // why the last reading failed, or nil
	first     time.Time // when the first reading arrived
}

// Func makes a function usable as bucket.Config.Clock.
type Func func() time.Time

// Now calls f.
func (f Func) Now() time.Time { return f() }

// New returns a Clock that does not know the cluster's time yet. local is the gateway's clock.
func New(mons Monitors, local func() time.Time) *Clock {
	return &Clock{mons: mons, local: local}
}

// Now reads both clocks.
func (c *Clock) Now() Times {
	c.mu.RLock()
	defer c.mu.RUnlock()
	t := Times{failure: c.failure}
	if r := c.best; r != nil {
		t.cluster, t.lead = r.now(), r.lead
		t.confirmed = c.confirmed && time.Since(r.received) < trustFor
		t.tentative = !c.confirmed && time.Since(c.first) < interval
	}
	t.local = c.local().Round(0).UTC()
	return t
}

// Sync takes a reading, and reports whether it is confirmed. The cause of a failure becomes part of ErrUnknown.
func (c *Clock) Sync(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	r, err := read(ctx, c.mons, c.local)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failure = err
	if err != nil {
		return false
	}
	if c.best == nil {
		c.first = r.received
	}
	if !c.confirmed {
		c.best = r
	}
	if r.split {
		c.candidate, c.failure = nil, errors.New("their clocks differ")
		return false
	}
	if c.candidate == nil || !c.candidate.matches(r) {
		c.candidate = r
	}
	onlyMonitor := r.age == 0
	offsetsAreNewer := r.sent.Sub(c.candidate.received) >= r.age
	if !onlyMonitor && !offsetsAreNewer {
		return false
	}
	c.best, c.confirmed, c.candidate = r, true, r
	return true
}

// Await waits a few seconds at most for Run to confirm the cluster's time, as it does just after a start.
func (c *Clock) Await(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	for !c.Now().confirmed && sleep(ctx, retry/10) {
	}
}

// Run keeps the cluster's time current until ctx is done. It tells the log and the monitors if the clocks disagree.
func (c *Clock) Run(ctx context.Context, log *slog.Logger) {
	w := watcher{mons: c.mons, log: log, started: time.Now()}
	defer w.withdraw(context.WithoutCancel(ctx))
	t := c.Now()
	for settled := t.confirmed; ; t = c.Now() {
		w.observe(ctx, t)
		for since := time.Now(); ; {
			if !sleep(ctx, retry) {
				return
			}
			// If the gateway's clock has jumped, the monitors' clocks may have too, as when a machine is resumed.
			jumped := (c.Now().skew() - t.skew()).Abs() > noise
			if jumped || !settled || time.Since(since) >= interval {
				break
			}
		}
		settled = c.Sync(ctx)
	}
}

// sleep waits for a duration, and returns false if ctx is done first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// watcher makes it known when the clocks keep lifecycle rules from running.
type watcher struct {
	mons    Monitors
	log     *slog.Logger
	started time.Time
	problem error // the one that was logged last: ErrSkew, ErrUnknown or nil
}

func (w *watcher) observe(ctx context.Context, t Times) {
	_, err := t.Agreed()
	if t.Skewed() || w.problem == ErrSkew {
		w.report(ctx, t)
	}
	switch {
	case errors.Is(err, w.problem):
	case err == nil:
		w.problem = nil
		w.log.Info("the gateway's clock agrees with the monitors' again")
	case t.Skewed():
		w.problem = ErrSkew
		w.log.Warn("lifecycle rules wait, and writes that would get a default retention fail; "+
			"synchronize the clocks of all machines (NTP)", "err", err)
	case time.Since(w.started) >= trustFor:
		w.problem = ErrUnknown
		w.log.Warn("lifecycle rules wait, and object locks do not expire; see zeph health", "err", err)
	}
}

// withdraw clears the health check when the gateway stops, unless that would hold it up.
func (w *watcher) withdraw(ctx context.Context) {
	if w.problem == ErrSkew {
		ctx, cancel := context.WithTimeout(ctx, retry)
		defer cancel()
		w.report(ctx, Times{})
	}
}

// report raises the health check S3_CLOCK_SKEW for some seconds, or clears it.
func (w *watcher) report(ctx context.Context, t Times) {
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	var skew time.Duration
	if t.Skewed() {
		skew = t.skew()
	}
	host, _ := os.Hostname() // only helps to find the gateway
	args := client.Args{"host": host, "skew_ms": strconv.FormatInt(skew.Milliseconds(), 10)}
	// If the report is lost, the log still has the warning.
	_, _ = w.mons.MonCommand(monpoll.Watching(ctx), "s3 clock", args)
}
