package faults

import (
	"context"
	"slices"
	"sync"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
)

// An OSD keeps its count of moved bytes in memory. The tracker has the count read just before a fault ends the process
// or makes it unreachable, because the regular polls would miss the last bytes.

// movedCounter is an optional extension of Observer.
type movedCounter interface {
	CountMoved(ctx context.Context, osd string)
}

// countInterval is the pause between two counts while a fault is being injected or undone.
const countInterval = 10 * time.Millisecond

// silentCountTimeout is how long an OSD that may not reply at all can delay the next fault.
const silentCountTimeout = 400 * time.Millisecond

// isUndoneByRestart reports whether undoing a fault ends a running process.
func isUndoneByRestart(m record.Mark) bool {
	return slices.Contains([]string{"fill", "point", "wall"}, m.Fault.Verb)
}

// countMoved reads the counts of those daemons that are OSDs.
func (tr *tracker) countMoved(ctx context.Context, daemons []string) {
	if tr.counter == nil {
		return
	}
	_ = targets.InParallel(daemons, func(name string) error {
		ctx := ctx
		if tr.maySilence(name) {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, silentCountTimeout)
			defer cancel()
		}
		tr.counter.CountMoved(ctx, name)
		return nil
	})
}

// maySilence reports whether an active fault may keep a daemon from replying.
func (tr *tracker) maySilence(name string) bool {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	return slices.ContainsFunc(tr.active[name], func(m record.Mark) bool { return m.Fault.Verb != "fill" && m.Fault.Verb != "wall" })
}

// keepCounting reads the daemons' counts in quick succession until stop is called. A container engine or a graceful
// shutdown can take seconds to end a process, which keeps copying data in the meantime.
func (tr *tracker) keepCounting(ctx context.Context, daemons []string) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	for _, name := range daemons {
		wg.Go(func() {
			for lab.Sleep(ctx, countInterval) == nil {
				tr.countMoved(ctx, []string{name})
			}
		})
	}
	return func() {
		cancel()
		wg.Wait()
	}
}
