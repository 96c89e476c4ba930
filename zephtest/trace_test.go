package zephtest_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/test/bubble"
	"zeph/internal/view/trace"
	"zeph/pkg/client"
	"zeph/pkg/store"
	"zeph/zephtest"
)

// slowable wraps a store and adds a configurable delay to its commits.
type slowable struct {
	store.Store
	by       atomic.Int64 // commit delay, in nanoseconds
	outcomes chan func()  // pending completion callbacks, in submission order
	ended    chan struct{}
}

func newSlowable(st store.Store) *slowable {
	s := &slowable{Store: st, outcomes: make(chan func(), 10_000), ended: make(chan struct{})}
	go func() {
		defer close(s.ended)
		for report := range s.outcomes {
			time.Sleep(time.Duration(s.by.Load()))
			report()
			for range len(s.outcomes) { // one commit covers all queued transactions
				(<-s.outcomes)()
			}
		}
	}()
	return s
}

// stop ends the store's goroutine. The OSD must already have stopped.
func (s *slowable) stop() {
	close(s.outcomes)
	<-s.ended
}

func (s *slowable) Submit(t *store.Txn, done func(error)) error {
	return s.Store.Submit(t, func(err error) { s.outcomes <- func() { done(err) } })
}

// When one disk is slow, the trace of a write identifies that disk. Tracing does not modify the object.
func TestTraceNamesTheSlowDisk(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		var disks []*slowable
		t.Cleanup(func() { // it is registered first, so it runs after the cluster has stopped
			for _, d := range disks {
				d.stop()
			}
		})
		c := zephtest.Start(t, 1, 3, zephtest.Watch(func(st store.Store) store.Store {
			disks = append(disks, newSlowable(st))
			return disks[len(disks)-1]
		}))
		pool := c.Pool("demo")
		before, err := pool.Put(t.Context(), "cat.jpg", strings.NewReader("miaow"), client.PutOptions{})
		if err != nil {
			t.Fatal(err)
		}
		opt := trace.Options{TraceOptions: client.TraceOptions{Size: 4096}}
		for i, name := range []string{"osd.0", "osd.1", "osd.2"} {
			disks[i].by.Store(int64(300 * time.Millisecond))
			got, err := trace.Run(t.Context(), pool, "cat.jpg", opt)
			disks[i].by.Store(0)
			if err != nil {
				t.Fatal(err)
			}
			if got.Slowest.At != name || got.Slowest.Kind != trace.Storing || !got.Slowest.Awaited || len(got.Silent) > 0 {
				t.Errorf("the disk of %s is slow: %s\n%s", name, got.Text, got.Draw())
			}
		}
		opt.Read = true
		if _, err := trace.Run(t.Context(), pool, "cat.jpg", opt); err != nil {
			t.Errorf("read: %v", err)
		}
		if after, err := pool.Stat(t.Context(), "cat.jpg"); err != nil || after.Version != before.Version || after.Size != before.Size {
			t.Errorf("the object has changed: %+v, before %+v, %v", after, before, err)
		}
		for o, err := range pool.List(t.Context(), client.ListOptions{}) {
			if err != nil || o.Name != "cat.jpg" {
				t.Errorf("the trace has left %+v, %v", o, err)
			}
		}
	})
}

// TestTraceOfRead uses the wall clock, because a trace leaves out the stages that take no time.
func TestTraceOfRead(t *testing.T) {
	t.Parallel()
	pool := zephtest.Start(t, 1, 1).Pool("demo")
	put(t, pool, 0, 1)
	opt := trace.Options{TraceOptions: client.TraceOptions{Size: 4096, Read: true}}
	if got, err := trace.Run(t.Context(), pool, "object-0", opt); err != nil || len(got.Stages) < 2 {
		t.Errorf("%+v, %v", got, err)
	}
}
