package index

import (
	"context"
	"errors"
	"sync"
	"time"

	"zeph/pkg/client"
)

// recentReply is how long a reply shows that a shard is available, so a busy shard needs no probes.
const recentReply = 50 * time.Millisecond

// replies tracks whether a shard replies.
type replies struct {
	mu    sync.Mutex
	last  time.Time // when it last did
	probe *probe    // nil unless one is in flight
}

// probe is a read that any number of callers wait for.
type probe struct {
	done chan struct{} // closed once the other fields are set
	err  error
	took time.Duration
}

// note records the result of a read.
func (r *replies) note(err error) {
	if err == nil || errors.Is(err, client.ErrNotFound) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.last = time.Now()
	}
}

// Await waits until the shard of a key replies, or all shards if the key is empty. Callers share one request for each
// shard, so any number of them can wait for an inactive PG without using up the client's budget.
func (x *Index) Await(ctx context.Context, key string) error {
	if key != "" {
		return x.shard(key).await(ctx)
	}
	return each(x.shards, func(s *shard) error { return s.await(ctx) })
}

func (s *shard) await(ctx context.Context) error {
	began := time.Now()
	var expired <-chan time.Time
	var err error
	for p := s.currentProbe(ctx); p != nil; p = s.currentProbe(ctx) {
		select {
		case <-p.done:
		case <-expired:
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
		// A caller that joined the probe late waits as long as a request of its own would have.
		left := p.took - time.Since(began)
		if !errors.Is(p.err, client.ErrTimeout) || left <= 0 {
			return p.err
		}
		expired, err = time.After(left), p.err
	}
	return nil
}

// currentProbe returns the probe in flight, and starts one if necessary. It returns nil if the shard has just replied.
func (s *shard) currentProbe(ctx context.Context) *probe {
	r := &s.replies
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.last) < recentReply {
		return nil
	}
	if r.probe == nil {
		r.probe = &probe{done: make(chan struct{})}
		go s.runProbe(context.WithoutCancel(ctx), r.probe)
	}
	return r.probe
}

func (s *shard) runProbe(ctx context.Context, p *probe) {
	began := time.Now()
	_, p.err = s.state(ctx)
	p.took = time.Since(began)
	s.replies.mu.Lock()
	defer s.replies.mu.Unlock()
	s.replies.probe = nil
	close(p.done)
}
