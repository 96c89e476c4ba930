package inject

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/gate"
	"zeph/internal/net/cutgate"
)

// Daemon is a monitor or OSD, as the lab or the container engine knows it.
type Daemon struct {
	Name     string
	Location string // the CRUSH location that an OSD was started with, such as "host=h1 rack=r1"
	IsAlive  bool   // its process exists, although it may be paused
}

// platform is what runs a cluster's daemons.
type platform interface {
	// daemons returns nil if the processes cannot be seen from here.
	daemons(ctx context.Context) ([]Daemon, error)
	// faults returns the listed faults that are still in effect.
	faults(ctx context.Context) ([]cutgate.Fault, error)
	// can returns nil if inject supports a verb.
	can(verb string) error
	// inject makes and lists a fault that the gates cannot make.
	inject(ctx context.Context, f cutgate.Fault) error
	// undo ends such a fault.
	undo(ctx context.Context, f cutgate.Fault) error
}

// Injector changes the faults of one cluster.
type Injector struct {
	list     gate.Rules
	platform platform
	advice   string // what to do about daemons without a gate
}

// Close releases the Injector's resources. Faults stay.
func (in *Injector) Close() {
	if remote, ok := in.list.(*gate.Remote); ok {
		remote.Close()
	}
}

// Daemons returns the cluster's daemons, or nil inside a container, where they cannot be seen.
func (in *Injector) Daemons(ctx context.Context) ([]Daemon, error) { return in.platform.daemons(ctx) }

// Faults returns the active faults.
func (in *Injector) Faults(ctx context.Context) ([]cutgate.Fault, error) {
	return in.platform.faults(ctx)
}

// Can returns nil if the cluster supports a verb, and otherwise says what is missing.
func (in *Injector) Can(verb string) error {
	if gate.Makes(verb) {
		return nil
	}
	return in.platform.can(verb)
}

// Outcome is the effect of Start.
type Outcome struct {
	Started  []cutgate.Fault // as they are listed now
	Replaced []cutgate.Fault // older faults that have ended as a result
	Others   []cutgate.Fault // the faults that continue
}

// Start injects a fault. Only a partition or a delay can have a duration other than cutgate.UntilHealed. running lists
// the daemons that are known to run; it is needed only if Daemons returns nil. After an error, the Outcome has whatever
// was injected all the same.
func (in *Injector) Start(ctx context.Context, f cutgate.Fault, duration time.Duration, running []string) (Outcome, error) {
	if err := in.Can(f.Verb); err != nil {
		return Outcome{}, err
	}
	before, err := in.Faults(ctx)
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return Outcome{}, err
	}
	if gate.Makes(f.Verb) {
		err = in.startAtGates(ctx, f, duration, running)
	} else {
		err = in.startInEach(ctx, f)
	}
	after, errList := in.list.List()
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
		if !isIn(after, &old) && slices.ContainsFunc(o.Started, func(f cutgate.Fault) bool { return f.Replaces(&old) }) {
			o.Replaced = append(o.Replaced, old)
		}
	}
	return o, err
}

func isIn(all []cutgate.Fault, f *cutgate.Fault) bool {
	return slices.ContainsFunc(all, func(other cutgate.Fault) bool { return f.IsLike(&other) && f.Since.Equal(other.Since) })
}

func (in *Injector) startAtGates(ctx context.Context, f cutgate.Fault, duration time.Duration, running []string) error {
	daemons, err := in.Daemons(ctx)
	if err != nil {
		return err
	}
	switch {
	case daemons != nil:
		running = nil
		for _, d := range daemons {
			if d.IsAlive {
				running = append(running, d.Name)
			}
		}
	case running == nil:
		running = f.Side
	}
	if err := cmp.Or(gate.CheckObeyed(in.list, running, in.advice), ctx.Err()); err != nil {
		return err
	}
	if err := in.list.Start([]cutgate.Fault{f}, duration); err != nil {
		return err
	}
	_ = lab.Sleep(ctx, cutgate.MaxAge) // until all daemons have seen it
	return nil
}

// startInEach injects a fault into each daemon of its side. Ctrl-C does not interrupt that, because a fault that has
// been injected must also be listed.
func (in *Injector) startInEach(ctx context.Context, f cutgate.Fault) error {
	var each []cutgate.Fault
	for _, name := range f.Side {
		one := f
		one.Side = []string{name}
		each = append(each, one)
	}
	return errors.Join(inParallel(each, func(f cutgate.Fault) error {
		return in.platform.inject(context.WithoutCancel(ctx), f)
	})...)
}

// Concerning returns the parts of faults that concern the given daemons, or all faults if there are no daemons. A
// network fault concerns each daemon of its Side, and its other side only as a whole. The faults of a chaos run are
// left out, because the run heals them.
func Concerning(faults []cutgate.Fault, daemons []string) (parts []cutgate.Fault) {
	isOther := func(name string) bool { return !slices.Contains(daemons, name) }
	for _, f := range faults {
		namesOtherSide := len(f.From) > 0 && !slices.ContainsFunc(f.From, isOther)
		if len(daemons) > 0 && !namesOtherSide {
			f.Side = slices.DeleteFunc(slices.Clone(f.Side), isOther)
		}
		if len(f.Side) > 0 && !f.OfRun {
			parts = append(parts, f)
		}
	}
	return parts
}

// Heal ends faults that Faults or Concerning has returned, and returns the ones that it has ended.
func (in *Injector) Heal(ctx context.Context, faults []cutgate.Fault) (healed []cutgate.Fault, err error) {
	gated := slices.DeleteFunc(slices.Clone(faults), func(f cutgate.Fault) bool { return !f.IsGated() })
	if len(gated) > 0 {
		if err = in.list.End(gated); err == nil {
			healed = gated
			_ = lab.Sleep(ctx, cutgate.MaxAge) // until all daemons have seen it
		}
	}
	rest := slices.DeleteFunc(slices.Clone(faults), func(f cutgate.Fault) bool { return f.IsGated() })
	for i, failure := range inParallel(rest, func(f cutgate.Fault) error { return in.platform.undo(ctx, f) }) {
		if failure != nil {
			err = errors.Join(err, fmt.Errorf("heal %s: %w", rest[i].Side[0], failure))
		} else {
			healed = append(healed, rest[i])
		}
	}
	return healed, err
}

// HealLinks ends the network faults that concern the given daemons, or all if there are none.
func (in *Injector) HealLinks(ctx context.Context, daemons ...string) ([]cutgate.Fault, error) {
	active, err := in.Faults(ctx)
	if err != nil {
		return nil, err
	}
	return in.Heal(ctx, Concerning(slices.DeleteFunc(active, func(f cutgate.Fault) bool { return !f.IsNetwork() }), daemons))
}

// Forget takes faults off the list without undoing them.
func (in *Injector) Forget(faults []cutgate.Fault) error { return in.list.End(faults) }

// Clear empties the list without undoing anything. It is for a list that is corrupt.
func (in *Injector) Clear() error { return in.list.Clear() }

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
