package index

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"zeph/pkg/client"
)

// shard is a Zeph object that holds a subset of the rows.
type shard struct {
	x       *Index
	name    string
	payload atomic.Int64 // the value of attrPayload when the writer goroutine last read it
	replies replies

	mu      sync.Mutex
	waiting []*change
	running bool // a writer goroutine is running

	// The remaining fields are owned by the writer goroutine.
	version client.Version // the object's version after this Index's last write; zero if unknown
	writes  uint64         // number of writes started
}

// change holds the state of one call to Index.Change.
type change struct {
	key  string
	f    func(*Rows) error
	done chan error // receives the result

	mu   sync.Mutex
	left bool // the caller has given up, so f must not be called again

	err error // the result of the last call to f
	// err is provisional, because f requested a row that is not yet fetched or saw another change's uncommitted write
	open bool
}

// Change updates the rows of a key atomically. It calls f with the current rows, possibly several times, because other
// processes may change the index concurrently. If f returns an error, nothing changes and Change returns that error.
// Changes from concurrent goroutines are batched.
//
// Rows are fetched on demand: when f asks for one that has not been read, Rows returns an error and f is called again
// later. f must not call Change, because the shard's other changes are blocked while it runs.
func (x *Index) Change(ctx context.Context, key string, f func(*Rows) error) error {
	if err := CheckKey(key); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	c := &change{key: strings.Clone(key), f: f, done: make(chan error, 1)}
	s := x.shard(key)
	s.add(c)
	select {
	case err := <-c.done:
		return err
	case <-ctx.Done():
		return s.leave(ctx, c)
	}
}

// add queues a change and starts the writer goroutine if it is not running. The goroutine exits when the queue is
// empty.
func (s *shard) add(c *change) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting = append(s.waiting, c)
	if !s.running {
		s.running = true
		go s.run()
	}
}

// leave abandons a change whose context is done. It returns the result if there already is one.
func (s *shard) leave(ctx context.Context, c *change) error {
	c.mu.Lock()
	c.left = true
	c.mu.Unlock()
	s.mu.Lock()
	i := slices.Index(s.waiting, c)
	if i >= 0 {
		s.waiting = slices.Delete(s.waiting, i, i+1)
	}
	s.mu.Unlock()
	select {
	case err := <-c.done:
		return err
	default:
	}
	if i >= 0 {
		return ctx.Err()
	}
	return fmt.Errorf("change the index: %w: %w", client.ErrUnknown, ctx.Err())
}

// run writes the queued changes.
func (s *shard) run() {
	for {
		s.mu.Lock()
		n := min(len(s.waiting), maxBatch)
		if n == 0 {
			s.running = false
			s.mu.Unlock()
			return
		}
		b := &batch{shard: s, changes: slices.Clone(s.waiting[:n]), version: s.version}
		s.waiting = slices.Delete(s.waiting, 0, n)
		s.mu.Unlock()

		err := b.run(context.Background()) // no deadline is needed, because each cluster request has its own timeout
		if len(b.rest) > 0 {
			s.mu.Lock()
			s.waiting = slices.Concat(b.rest, s.waiting)
			s.mu.Unlock()
		}
		for _, c := range b.changes {
			c.end(err)
		}
	}
}

// end delivers the change's result to the caller of Index.Change. err is the error from the whole batch, if any.
func (c *change) end(err error) {
	failedForCertain := c.err != nil && !c.open
	if err == nil || failedForCertain {
		err = c.err
	} else if !errors.Is(err, ErrRemoved) {
		err = fmt.Errorf("change the index: %w", err)
	}
	c.done <- err
}
