package client

import (
	"context"
	"sync"
)

// team runs functions with bounded concurrency, and stops at the first failure.
type team struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	limit  chan struct{} // semaphore with one element per running function
	all    sync.WaitGroup
}

func newTeam(ctx context.Context, size int) *team {
	ctx, cancel := context.WithCancelCause(ctx)
	return &team{ctx: ctx, cancel: cancel, limit: make(chan struct{}, size)}
}

// start waits for a free slot and then runs f in a goroutine. If a function has already failed, it returns false
// without running f.
func (t *team) start(f func(context.Context) error) bool {
	select {
	case t.limit <- struct{}{}:
	case <-t.ctx.Done():
		return false
	}
	t.all.Go(func() {
		defer func() { <-t.limit }()
		if err := f(t.ctx); err != nil {
			t.cancel(err)
		}
	})
	return true
}

// wait waits for all functions and returns the first error.
func (t *team) wait() error {
	t.all.Wait()
	err := context.Cause(t.ctx)
	t.cancel(nil)
	return err
}

// inOrder fetches n parts concurrently and calls the use function on each one sequentially, in index order.
func inOrder(ctx context.Context, n uint64, parallel int, fetch func(context.Context, uint64) (answer, error), use func(answer) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		answer
		err error
	}
	line := make(chan chan result, max(1, parallel-1))
	var all sync.WaitGroup
	defer all.Wait()
	defer cancel()
	all.Go(func() {
		defer close(line)
		for i := range n {
			got := make(chan result, 1)
			select {
			case line <- got:
			case <-ctx.Done():
				return
			}
			all.Go(func() {
				a, err := fetch(ctx, i)
				got <- result{a, err}
			})
		}
	})
	var done uint64
	for got := range line {
		r := <-got
		if r.err != nil {
			return r.err
		}
		if err := use(r.answer); err != nil {
			return err
		}
		done++
	}
	if done < n {
		return ctx.Err()
	}
	return nil
}
