package deployment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
)

// Outcome is the effect of Start.
type Outcome struct {
	Started  []fault.Fault // as they are listed now
	Replaced []fault.Fault // older faults that have ended as a result
	Others   []fault.Fault // the faults that continue
}

// Start injects a fault outside a chaos run. Only a fault of the gates can have a duration other than
// fault.UntilHealed. running lists the daemons that are known to run; it is needed only inside a container. After an
// error, the Outcome has whatever was injected all the same.
func Start(ctx context.Context, d Deployment, f fault.Fault, duration time.Duration, running []string) (Outcome, error) {
	if err := d.Can(f.Verb); err != nil {
		return Outcome{}, err
	}
	before, err := d.Faults(ctx)
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return Outcome{}, err
	}
	// Ctrl-C does not interrupt Inject, because a fault that has been injected must also be listed.
	inject := func(f fault.Fault) error { return d.Inject(context.WithoutCancel(ctx), f) }
	switch {
	case f.IsGated():
		err = startAtGates(ctx, d, f, duration, running)
	case f.IsNetwork():
		err = inject(f)
	default:
		err = errors.Join(inParallel(f.Split(nil), inject)...)
	}
	after, errList := d.List().List()
	if errList != nil {
		return Outcome{}, errors.Join(err, errList)
	}
	var o Outcome
	for _, now := range after {
		if isIn(before, &now) || now.OfRun {
			o.Others = append(o.Others, now)
		} else {
			o.Started = append(o.Started, now)
		}
	}
	for _, old := range before {
		if !isIn(after, &old) && slices.ContainsFunc(o.Started, func(f fault.Fault) bool { return f.Replaces(&old) }) {
			o.Replaced = append(o.Replaced, old)
		}
	}
	return o, err
}

func isIn(all []fault.Fault, f *fault.Fault) bool { return len(fault.Matching(all, f.IsPartOf)) > 0 }

func startAtGates(ctx context.Context, d Deployment, f fault.Fault, duration time.Duration, running []string) error {
	daemons, err := d.Daemons(ctx)
	switch {
	case err != nil:
		return err
	case daemons != nil:
		running = NamesOf(slices.DeleteFunc(daemons, func(one Daemon) bool { return one.State == Gone }))
	case running == nil:
		running = f.Side
	}
	if err := cmp.Or(d.CheckGates(running), ctx.Err()); err != nil {
		return err
	}
	if err := d.List().Start([]fault.Fault{f}, duration); err != nil {
		return err
	}
	_ = lab.Sleep(ctx, fault.MaxAge) // until all daemons have seen it
	return nil
}

// Heal ends faults that Deployment.Faults or fault.Concerning has returned, and returns the ones that it has ended. It
// leaves out the faults of a chaos run, because the run heals them.
func Heal(ctx context.Context, d Deployment, faults []fault.Fault) (healed []fault.Fault, err error) {
	if gated := fault.Matching(faults, func(f *fault.Fault) bool { return !f.OfRun && f.IsGated() }); len(gated) > 0 {
		if err = d.List().End(gated); err == nil {
			healed = gated
			_ = lab.Sleep(ctx, fault.MaxAge) // until all daemons have seen it
		}
	}
	rest := fault.Matching(faults, func(f *fault.Fault) bool { return !f.OfRun && !f.IsGated() })
	for i, failure := range inParallel(rest, func(f fault.Fault) error { return d.Undo(ctx, f) }) {
		if failure != nil {
			err = errors.Join(err, fmt.Errorf("heal %s: %w", strings.Join(rest[i].Side, ", "), failure))
		} else {
			healed = append(healed, rest[i])
		}
	}
	return healed, err
}

// HealLinks ends the network faults that concern the given daemons, or all if there are none.
func HealLinks(ctx context.Context, d Deployment, daemons ...string) ([]fault.Fault, error) {
	active, err := d.Faults(ctx)
	if err != nil {
		return nil, err
	}
	return Heal(ctx, d, fault.Concerning(fault.Matching(active, (*fault.Fault).IsNetwork), daemons))
}

// inParallel calls do for all elements at once, and returns its results in their order.
func inParallel[T any](all []T, do func(T) error) []error {
	errs := make([]error, len(all))
	var wg sync.WaitGroup
	for i, one := range all {
		wg.Go(func() { errs[i] = do(one) })
	}
	wg.Wait()
	return errs
}
