package faults

import (
	"context"
	"sync"
	"sync/atomic"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
)

// partition is a network fault that a step has injected.
type partition struct {
	mu    sync.Mutex
	fault fault.Fault // what is left of it; its side is empty once it has ended
	undo  undoFunc
}

func (sc *script) breakLinks(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	f, err := faultOf(s, l)
	if err != nil || len(linkFaultsOf(f, l)) == 0 {
		return nil, noEffect("no daemon is on the other side: %v", s.From)
	}
	undo, err := sc.injectLinks(ctx, f, l)
	if err != nil {
		return nil, err
	}
	p := &partition{fault: f, undo: undo}
	sc.partitions = append(sc.partitions, p)
	return func(ctx context.Context) error {
		_, err := sc.healPart(ctx, p, nil, l)
		return err
	}, nil
}

func (sc *script) injectLinks(ctx context.Context, f fault.Fault, l *scenario.Layout) (undoFunc, error) {
	all := linkFaultsOf(f, l)
	if len(all) == 0 || (f.Verb == fault.Drop && f.Share == 0) { // no loss is the baseline of a study
		return func(context.Context) error { return nil }, nil
	}
	return sc.tracker.injectStep(ctx, all)
}

func (sc *script) heal(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	named := selectedBy(s.Selectors(), l)
	var hasEffect atomic.Bool
	err := targets.InParallel(sc.partitions, func(p *partition) error {
		isConcerned, err := sc.healPart(ctx, p, named, l)
		hasEffect.CompareAndSwap(false, isConcerned)
		return err
	})
	switch {
	case hasEffect.Load():
	case len(named) > 0:
		return nil, noEffect("no partition has %v on its side", s.Selectors())
	case !sc.scenario.HasRandomFaults():
		return nil, noEffect("no link is broken")
	}
	return nil, err
}

// healPart heals a partition for the named daemons, or for all if there are none. It injects the rest anew before it
// undoes the whole, so that the rest has no gap.
func (sc *script) healPart(ctx context.Context, p *partition, named []string, l *scenario.Layout) (isConcerned bool, _ error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	parts := fault.Concerning([]fault.Fault{p.fault}, named)
	if len(parts) == 0 {
		return false, nil
	}
	rest := p.fault
	rest.Side = fault.Without(rest.Side, parts[0].Side...)
	undoRest, err := sc.injectLinks(ctx, rest, l)
	if err != nil {
		return true, err
	}
	undoWhole := p.undo
	p.fault, p.undo = rest, undoRest
	return true, undoWhole(ctx)
}
