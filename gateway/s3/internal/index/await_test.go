package index

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"zeph/pkg/client"
)

// outagePool is a pool in which the first shard does not reply until the outage ends.
type outagePool struct {
	pool
	ended chan struct{}
	reads atomic.Int32
}

const requestTimeout = 30 * time.Second

func (p *outagePool) State(_ context.Context, name string, _ ...client.OmapRange) (*client.State, error) {
	p.reads.Add(1)
	if name == shardName(0, 4) {
		select {
		case <-p.ended:
		case <-time.After(requestTimeout):
			return nil, client.ErrTimeout
		}
	}
	return &client.State{}, nil
}

func TestAwait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x, p := New(client.Pool{}, 4), &outagePool{ended: make(chan struct{})}
		x.pool = p
		var callers sync.WaitGroup
		call := func(key string, want error, after time.Duration) {
			callers.Go(func() {
				began := time.Now()
				if err := x.Await(t.Context(), key); !errors.Is(err, want) || time.Since(began) != after {
					t.Errorf("%q: got %v after %v, want %v after %v", key, err, time.Since(began), want, after)
				}
			})
		}
		for i := range 100 {
			call("", client.ErrTimeout, requestTimeout)
			if key := fmt.Sprint(i); shardOf(key, 4) == 0 {
				call(key, client.ErrTimeout, requestTimeout)
			} else {
				call(key, nil, 0)
			}
		}
		synctest.Wait()
		if n := p.reads.Load(); n != 4 {
			t.Errorf("the callers made %d reads, want one for each shard", n)
		}
		time.Sleep(10 * time.Second)
		call("", client.ErrTimeout, requestTimeout) // it outlasts the probe that it joins
		time.Sleep(15 * time.Second)
		call("", nil, 20*time.Second)
		time.Sleep(20 * time.Second)
		close(p.ended)
		callers.Wait()
	})
}
