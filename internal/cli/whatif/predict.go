package whatif

import (
	"context"
	"errors"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/core/balance"
	"zeph/internal/core/headroom"
	"zeph/internal/net/monpoll"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

const (
	// reportPatience is how long a preview waits for the OSDs' next reports, which they send every second by default.
	reportPatience = 1500 * time.Millisecond
	reportPoll     = 100 * time.Millisecond
)

// attempt computes a result.
type attempt func(context.Context) (*result, error)

// predict returns what will move. It starts with CRUSH's moves, and improves on them as far as time allows: first with
// sizes that include the latest writes, and then with the balancer's plan. The result says what is missing.
func predict(ctx context.Context, c app.Commander, ofCrush attempt) (*result, error) {
	started := time.Now()
	r, err := ofCrush.within(ctx)
	if err != nil {
		return nil, err
	}
	b, balancerErr := app.Ask[status.Balancer](ctx, c, "balancer status", nil)
	if len(r.Flows) > 0 && r.use.ReportAgeMS > 0 {
		r = r.refreshed(ctx, c, started, ofCrush)
	}
	switch {
	case balancerErr != nil:
		r.ExcludesBalancer, r.whyExcluded = true, errors.New("its status is unknown")
	case b.Active:
		r = r.planned(ctx, c, b)
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return nil, ctx.Err()
	}
	return r, nil
}

// within makes the attempt, but returns as soon as ctx is done, even in the middle of a long computation.
func (try attempt) within(ctx context.Context) (*result, error) {
	type outcome struct {
		r   *result
		err error
	}
	done := make(chan outcome, 1)
	go func() {
		r, err := try(ctx)
		done <- outcome{r, err}
	}()
	select {
	case o := <-done:
		return o.r, o.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// refreshed computes a result again, once all OSDs have reported since the given time. If that fails, it marks the old
// result as incomplete.
func (r *result) refreshed(ctx context.Context, c app.Commander, since time.Time, again attempt) *result {
	if awaitReports(ctx, c, since) {
		if fresh, err := again.within(ctx); err == nil {
			return fresh
		}
	}
	r.Incomplete = true
	return r
}

// awaitReports reports whether the leader has heard from all OSDs that are up since the given time.
func awaitReports(ctx context.Context, c app.Commander, since time.Time) bool {
	for waited := time.Since(since); ; waited = time.Since(since) {
		use, err := app.Ask[status.OSDDF](monpoll.Watching(ctx), c, "osd df", nil)
		if err == nil && use.ReportAgeMS <= waited.Milliseconds() {
			return true
		}
		if err != nil || waited >= reportPatience {
			return false
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(reportPoll):
		}
	}
}

// planned returns the result with the balancer's moves in place of CRUSH's, or else with the reason why it has none.
func (r *result) planned(ctx context.Context, c app.Commander, b *status.Balancer) *result {
	ctx, cancel := context.WithTimeout(ctx, PreviewTime)
	defer cancel()
	next := *r // the attempt may outlast this call
	planned, err := attempt(func(ctx context.Context) (*result, error) { return &next, next.addPlan(ctx, c, b) }).within(ctx)
	if err == nil {
		return planned
	}
	if ctx.Err() != nil {
		err = balance.ErrGaveUp
	}
	r.ExcludesBalancer, r.whyExcluded = true, err
	return r
}

// addPlan replaces CRUSH's moves with the balancer's.
func (r *result) addPlan(ctx context.Context, c app.Commander, b *status.Balancer) error {
	list, err := app.Ask[status.PGList](ctx, c, "pg dump", nil)
	if err != nil {
		return err
	}
	in := balance.Input{Table: r.after, Bytes: r.sizes.OnDisk(), Disks: make(map[osdmap.OSDID]balance.Disk)}
	limits := headroom.Of(r.before.Map())
	for _, o := range r.use.OSDs {
		if o.Known {
			in.Disks[o.ID] = balance.Disk{Size: o.SizeBytes, Used: o.UsedBytes, Limit: limits.RecoveryLimit(o.SizeBytes)}
		}
	}
	givesUp := func() bool { return ctx.Err() != nil }
	if r.after, err = balance.Predict(balance.ActivityOf(r.before, list.PGs), in, osdmap.Ratio(b.Tolerance), givesUp); err != nil {
		return err
	}
	return r.addUse(ctx, c)
}
