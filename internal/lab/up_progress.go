package lab

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/pkg/status"
)

const (
	// stallTimeout is how long Up waits for the next step of the startup, unless Options.Timeout is set.
	stallTimeout = time.Minute
	// starvedTimeout replaces it while the daemons are short of CPU time. All PGs of a large lab then advance together,
	// so none of them becomes active for a long time.
	starvedTimeout = 5 * time.Minute
	// showEvery is how long Up may be silent before it prints what it is waiting for.
	showEvery = 5 * time.Second
)

// progress tracks how far a startup has come. Only a new record counts as progress, so a cluster that flaps cannot keep
// Up waiting forever.
type progress struct {
	mu       sync.Mutex
	advanced time.Time // time of the last progress
	starved  time.Time // when the daemons were last short of CPU time
	records  [3]int    // the most OSDs that were up, PGs that were active, and PGs that were clean
	shownAt  time.Time // when Up last printed a line
	shown    string    // what Up last said that it was waiting for
}

// advance records a step that happens only once, such as the start of a daemon.
func (p *progress) advance() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.advanced = time.Now()
}

// observe records progress if the status is better than every earlier one in some respect.
func (p *progress) observe(st *status.Status) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, n := range [...]int{st.OSDs.Up, activePGs(st), cleanPGs(st)} {
		if n > p.records[i] {
			p.records[i], p.advanced = n, time.Now()
		}
	}
}

// noteStarved records that the daemons are short of CPU time.
func (p *progress) noteStarved() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.starved = time.Now()
}

func (p *progress) wasStarvedWithin(d time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Since(p.starved) < d
}

// stalledFor returns the time since the last progress, and the part of it since the daemons were last starved.
func (p *progress) stalledFor() (all, unstarved time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all = time.Since(p.advanced)
	return all, min(all, time.Since(p.starved))
}

// notePrinted records that Up has printed a line.
func (p *progress) notePrinted() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.shownAt = time.Now()
}

// takeTurn reports whether the caller should print that Up is waiting for the given thing, and assumes that it will.
func (p *progress) takeTurn(awaited string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if awaited == "" || awaited == p.shown || time.Since(p.shownAt) < showEvery {
		return false
	}
	p.shown, p.shownAt = awaited, time.Now()
	return true
}

// withTimeout returns a context that ends after Options.Timeout or, without one, when the startup stalls.
func (u *startup) withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if limit := u.opts.Timeout; limit != 0 {
		return context.WithTimeoutCause(ctx, limit, fmt.Errorf("not healthy within %v: %w", limit, context.DeadlineExceeded))
	}
	u.progress.advance()
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		for Sleep(ctx, cpuSampleEvery) == nil {
			if err := u.checkStall(); err != nil {
				cancel(err)
			}
		}
	}()
	return ctx, func() { cancel(nil) }
}

// checkStall returns an error if the startup has made no progress for too long.
func (u *startup) checkStall() error {
	u.cpuShortage() // takes a sample
	stalled, unstarved := u.progress.stalledFor()
	switch {
	case unstarved >= stallTimeout:
		return fmt.Errorf("not healthy, and no progress for %v: %w", stallTimeout, context.DeadlineExceeded)
	case stalled >= starvedTimeout:
		return fmt.Errorf("not healthy, and no progress for %v, because the machine is too busy: "+
			"stop other programs, or use a lower --osds or --pg-num: %w", starvedTimeout, context.DeadlineExceeded)
	}
	return nil
}

// showWaiting prints what Up is waiting for, if that has changed and Up has been silent for a while.
func (u *startup) showWaiting(awaited string) {
	if u.progress.takeTurn(awaited) {
		u.print("%-11s %s: %s", "waiting", u.elapsed(), awaited)
	}
}

// describeWait says what a cluster with the given status is still missing. It is empty if nothing is.
func (u *startup) describeWait(st *status.Status) string {
	var text string
	switch {
	case !hasLeader(st):
		text = "the monitors have no leader"
	case st.OSDs.Up < st.OSDs.Total:
		text = fmt.Sprintf("%d of %d OSDs are up", st.OSDs.Up, st.OSDs.Total)
	case activePGs(st) < st.PGs.Total:
		text = fmt.Sprintf("%d of %d PGs are active", activePGs(st), st.PGs.Total)
	default:
		return u.explainHealth(st.Health)
	}
	return u.withCause(text)
}

// withCause adds a shortage of CPU time to the description of a wait.
func (u *startup) withCause(text string) string {
	if shortage := u.cpuShortage(); shortage != "" {
		return text + "; " + shortage
	}
	return text
}

// pollPause returns the time between two polls, each of which costs more in a larger lab.
func (u *startup) pollPause() time.Duration {
	const daemonsPerInterval = 12
	u.running.Lock()
	defer u.running.Unlock()
	return pollInterval * time.Duration(1+len(u.running.pids)/daemonsPerInterval)
}

// pollAllReady waits until each daemon is ready or has failed, and returns the daemons' errors in order.
func (u *startup) pollAllReady(ctx context.Context, daemons []*Daemon) []error {
	errs := make([]error, len(daemons))
	results := make(chan bool)
	for i, d := range daemons {
		go func() {
			errs[i] = d.pollReady(ctx, u.pollPause())
			results <- errs[i] == nil
		}()
	}
	ready := 0
	for range daemons {
		if <-results {
			ready++
			u.progress.advance()
		}
		if ready > 0 && ready < len(daemons) {
			u.showWaiting(u.withCause(fmt.Sprintf("%d of %d daemons are ready", ready, len(daemons))))
		}
	}
	return errs
}

func cleanPGs(st *status.Status) (n int) {
	for _, s := range st.PGs.States {
		if slices.Contains(strings.Split(s.State, "+"), "clean") {
			n += s.Count
		}
	}
	return n
}
