package zephtest_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"zeph/pkg/client"
	"zeph/pkg/store"
	"zeph/zephtest"
)

// BenchmarkOperation writes and reads objects in a cluster with three OSDs on disk and three replicas. Allocations
// cover the client, the OSDs and the monitor together.
//
//	go test -run - -bench Operation ./zephtest
func BenchmarkOperation(b *testing.B) {
	c := zephtest.Start(b, 1, 3, zephtest.Disk(), zephtest.Fast())
	pool := c.Pool("demo")
	for _, size := range []int{4 << 10, 4 << 20} {
		u := newUser(pool, size, 1)
		b.Run(fmt.Sprintf("write/%dKiB", size>>10), func(b *testing.B) { u.run(b, u.write) })
		b.Run(fmt.Sprintf("read/%dKiB", size>>10), func(b *testing.B) { u.run(b, u.read) })
	}
}

// BenchmarkStages breaks down an operation's latency by stage, in the same cluster as BenchmarkOperation. Each stage
// ends when:
//
//	request    the primary's store gets the write, or the read
//	replicate  the last replica's store gets the write
//	store      the last store has made it durable, or the data is read
//	reply     the client has the result
//
// Instrumenting the stores adds overhead, so only BenchmarkOperation counts allocations.
func BenchmarkStages(b *testing.B) {
	t := new(timelines)
	c := zephtest.Start(b, 1, 3, zephtest.Disk(), zephtest.Fast(), zephtest.Watch(func(s store.Store) store.Store { return &watched{s, t} }))
	pool := c.Pool("demo")
	for _, kind := range []struct{ size, threads int }{{4 << 10, 1}, {4 << 10, 16}, {4 << 20, 1}} {
		u := newUser(pool, kind.size, kind.threads)
		u.timelines = t
		b.Run(fmt.Sprintf("write/%dKiB/%d", kind.size>>10, kind.threads), func(b *testing.B) { u.run(b, u.write) })
		b.Run(fmt.Sprintf("read/%dKiB/%d", kind.size>>10, kind.threads), func(b *testing.B) { u.run(b, u.read) })
	}
}

// user is a load generator that writes and reads objects of one size. Each of its threads waits for a reply before
// sending the next operation.
type user struct {
	pool      client.Pool
	data      []byte
	threads   int
	timelines *timelines // nil if stage timing is disabled
}

func newUser(p client.Pool, size, threads int) *user {
	return &user{pool: p, data: bytes.Repeat([]byte("0123456789abcdef"), size/16), threads: threads}
}

// write overwrites an object in one request, as zeph bench does. It creates the object if necessary.
func (u *user) write(b *testing.B, name string) error {
	_, err := u.pool.Put(b.Context(), name, bytes.NewReader(u.data), client.PutOptions{IfExists: true})
	if errors.Is(err, client.ErrNotFound) {
		_, err = u.pool.Put(b.Context(), name, bytes.NewReader(u.data), client.PutOptions{})
	}
	return err
}

func (u *user) read(b *testing.B, name string) error {
	_, err := u.pool.GetTo(b.Context(), name, io.Discard)
	return err
}

// run repeats an operation on a few objects, which it writes first.
func (u *user) run(b *testing.B, operation func(b *testing.B, name string) error) {
	const objects = 16 // for each thread
	name := func(thread, n int) string { return fmt.Sprintf("%d-%d-%d", len(u.data), thread, n%objects) }
	for thread := range u.threads {
		for n := range objects {
			if err := u.write(b, name(thread, n)); err != nil {
				b.Fatal(err)
			}
		}
	}
	b.SetBytes(int64(len(u.data)))
	b.ReportAllocs()
	b.ResetTimer()
	var all sync.WaitGroup
	var begun atomic.Int64
	var sum stages
	for thread := range u.threads {
		all.Go(func() {
			for n := 0; begun.Add(1) <= int64(b.N); n++ {
				line := u.timelines.begin(name(thread, n))
				if err := operation(b, name(thread, n)); err != nil {
					b.Error(err)
					return
				}
				line.end(&sum)
			}
		})
	}
	all.Wait()
	if u.timelines != nil {
		sum.report(b)
	}
}

// timelines has a timeline for each operation in flight, by the name of its object.
type timelines struct{ lines sync.Map }

// timeline records when an operation reached each stage.
type timeline struct {
	mu                                   sync.Mutex
	began, requested, replicated, stored time.Time
}

// begin returns a new timeline, or nil if stage timing is disabled.
func (t *timelines) begin(name string) *timeline {
	if t == nil {
		return nil
	}
	l := &timeline{began: time.Now()}
	t.lines.Store(name, l)
	return l
}

// stage identifies how far a store has progressed with an operation.
type stage uint8

const (
	reads stage = iota
	writes
	finished
)

// reached records that a store has started or finished reading or writing an object.
func (t *timelines) reached(k store.Key, s stage) {
	found, ok := t.lines.Load(k.Name)
	if !ok {
		return
	}
	l := found.(*timeline)
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if l.requested.IsZero() {
		l.requested, l.replicated = now, now
	}
	switch s {
	case writes:
		l.replicated = now
	case finished:
		l.stored = now
	}
}

// stages is the time that operations spent in each stage, in nanoseconds.
type stages struct{ request, replicate, store, answer atomic.Int64 }

func (l *timeline) end(sum *stages) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	sum.request.Add(int64(l.requested.Sub(l.began)))
	sum.replicate.Add(int64(l.replicated.Sub(l.requested)))
	sum.store.Add(int64(l.stored.Sub(l.replicated)))
	sum.answer.Add(int64(time.Since(l.stored)))
}

func (s *stages) report(b *testing.B) {
	for _, stage := range []struct {
		name string
		sum  *atomic.Int64
	}{{"request", &s.request}, {"replicate", &s.replicate}, {"store", &s.store}, {"answer", &s.answer}} {
		b.ReportMetric(float64(stage.sum.Load())/1000/float64(b.N), "µs-"+stage.name)
	}
}

// watched is a store that records when each operation starts and finishes.
type watched struct {
	store.Store
	timelines *timelines
}

func (w *watched) Submit(t *store.Txn, done func(error)) error {
	for i := range t.Ops {
		if op := &t.Ops[i]; op.Kind == store.OpWriteFull && op.Key.Pool > 0 {
			k := op.Key
			w.timelines.reached(k, writes)
			return w.Store.Submit(t, func(err error) {
				w.timelines.reached(k, finished)
				done(err)
			})
		}
	}
	return w.Store.Submit(t, done)
}

func (w *watched) Read(dst []byte, k store.Key, off, n uint64) ([]byte, store.Info, error) {
	w.timelines.reached(k, reads)
	defer w.timelines.reached(k, finished)
	return w.Store.Read(dst, k, off, n)
}

func (w *watched) Cached() store.Reader { return &watchedReader{w.Store.Cached(), w.timelines} }

type watchedReader struct {
	store.Reader
	timelines *timelines
}

func (r *watchedReader) Read(dst []byte, k store.Key, off, n uint64) ([]byte, store.Info, error) {
	r.timelines.reached(k, reads)
	defer r.timelines.reached(k, finished)
	return r.Reader.Read(dst, k, off, n)
}
