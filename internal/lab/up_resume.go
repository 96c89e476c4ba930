package lab

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/text/units"
	"zeph/pkg/status"
)

const (
	// stragglerWait is how long Up waits for daemons that are not ready yet, once the cluster can operate without them.
	stragglerWait = 10 * time.Second

	// settleWait is how long Up waits, once all PGs are active, for the warnings caused by the restart itself to clear.
	settleWait = 2 * time.Second

	// stuckWait is how long Up waits for the next PG to become active. It is longer than the default read lease,
	// because after a crash PGs wait for the old lease to expire.
	stuckWait = 10 * time.Second

	// stuckWaitPerOSD lengthens stuckWait in a large lab, whose OSDs must connect to each other before any PG can peer.
	stuckWaitPerOSD = 500 * time.Millisecond
)

// resume waits until a previously healthy lab serves clients again. It fails only if the monitors have no quorum. Any
// other problem is printed and the daemons are left running, because fixing the problem requires a running cluster.
func (u *startup) resume(ctx context.Context, conn commander) error {
	limited, cancel := u.withTimeout(ctx)
	defer cancel()
	st, err := u.resumeMons(limited, conn)
	if err != nil {
		return err
	}
	if err := u.markOriginalDown(limited, conn); err != nil {
		return err
	}
	if !slices.Contains(st.Flags, "noup") { // OSDs cannot become ready while noup is set
		osds, problems := u.awaitReady(limited, conn, u.startableOSDs(), allActive)
		u.printProblems(problems)
		u.printOSDs(osds)
	}
	if err := u.createS3Pool(limited, conn); err != nil {
		return err
	}
	if last := u.awaitServing(limited, conn); last != nil {
		st = last
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	u.warned = !u.isHealthy(st.Health)
	u.printHealth(st.Health)
	if inactive := st.PGs.Total - activePGs(st); u.warned && inactive > 0 {
		u.print("%d of %s inactive; to see why: zeph health detail", inactive, units.CountText(st.PGs.Total, "PG"))
	}
	limited, cancel = u.withTimeout(ctx) // start a new timeout, since the first may have expired
	defer cancel()
	return u.announce(limited, conn)
}

// resumeMons waits for a quorum, which need not include every monitor.
func (u *startup) resumeMons(ctx context.Context, conn commander) (*status.Status, error) {
	mons, problems := u.awaitReady(ctx, conn, u.startableMons(), hasLeader)
	if len(mons) == 0 {
		return nil, errors.Join(append(problems, context.Cause(ctx))...)
	}
	u.printProblems(problems)
	return u.awaitLeader(ctx, conn, mons)
}

func (u *startup) printProblems(problems []error) {
	for _, err := range problems {
		u.print("%v", err)
	}
}

// awaitReady waits until each daemon is ready or has exited. Once the enough callback returns true for the cluster's
// status, the remaining daemons get at most stragglerWait longer. It returns the daemons that are ready, and an
// explanation for each one that is not.
func (u *startup) awaitReady(ctx context.Context, conn commander, daemons []*Daemon, enough func(*status.Status) bool) (ready []*Daemon, problems []error) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watch sync.WaitGroup
	watch.Go(func() {
		if _, err := u.waitStatus(ctx, conn, enough); err == nil && Sleep(ctx, stragglerWait) == nil {
			cancel(context.DeadlineExceeded)
		}
	})
	errs := u.pollAllReady(ctx, daemons)
	cancel(nil)
	watch.Wait()
	for i, d := range daemons {
		if errs[i] == nil {
			ready = append(ready, d)
		} else if !errors.Is(errs[i], context.Canceled) {
			problems = append(problems, errs[i])
		}
	}
	return ready, problems
}

// awaitServing waits until all PGs are active or progress stops. It returns the last status, or nil if it never got
// one.
func (u *startup) awaitServing(ctx context.Context, conn commander) *status.Status {
	most, progressed := -1, time.Now()
	patience := max(stuckWait, time.Duration(len(u.startableOSDs()))*stuckWaitPerOSD)
	st, _ := u.waitStatus(ctx, conn, func(st *status.Status) bool { // a timeout is not an error here
		if n := activePGs(st); n > most && st.Known {
			most, progressed = n, time.Now()
		}
		if !allActive(st) && u.cpuShortage() != "" { // the PGs are slow rather than stuck; ctx limits this wait
			progressed = time.Now()
		}
		switch {
		case st.PGs.Total < u.newPGs:
			return false
		case st.Known && u.isHealthy(st.Health), slices.Contains(st.Flags, "noup"):
			return true
		case allActive(st):
			return !slices.ContainsFunc(st.Health.Checks, followsRestart) || time.Since(progressed) > settleWait
		}
		return time.Since(progressed) > patience
	})
	return st
}

// followsRestart reports whether a health check is one that is commonly raised for a short time after daemons restart.
func followsRestart(c status.Check) bool {
	return slices.Contains([]string{"MON_DOWN", "OSD_DOWN", "PG_AVAILABILITY", "PG_DEGRADED"}, c.Code)
}

func hasLeader(st *status.Status) bool { return st.Mons.Leader != "" }

// allActive reports whether every up OSD has reported its status to the monitors and all PGs are active.
func allActive(st *status.Status) bool { return st.Known && activePGs(st) == st.PGs.Total }

func activePGs(st *status.Status) (n int) {
	for _, s := range st.PGs.States {
		words := strings.Split(s.State, "+")
		if slices.Contains(words, "active") && !slices.Contains(words, "wait") && !slices.Contains(words, "stale") {
			n += s.Count
		}
	}
	return n
}
