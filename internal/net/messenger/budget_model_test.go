package messenger

import (
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// Readers acquire and release random amounts of memory, and some cancel their wait. Usage never exceeds the budget's
// limit, except to admit a single message that is larger than the limit. No reader waits forever, and all bytes are
// eventually released.
func TestBudgetNeverOverNeverStuck(t *testing.T) {
	for seed := range uint64(30) {
		bubble.Test(t, func(t *testing.T) {
			b := newBudget(1000)
			var over sync.Map // records grants that wrongly exceeded the limit: the bytes in use, keyed by reader
			var all sync.WaitGroup
			for reader := range 40 {
				random := rand.New(rand.NewPCG(seed, uint64(reader)))
				all.Go(func() {
					for range 20 {
						n := 1 + random.IntN(600)
						if random.IntN(20) == 0 {
							n = 1500 // longer than the limit
						}
						done := make(chan struct{})
						if random.IntN(10) == 0 {
							time.AfterFunc(time.Duration(random.IntN(50))*time.Millisecond, func() { close(done) })
						}
						if !b.acquire(n, done, func() {}) {
							continue
						}
						if used := b.used.Load(); used > b.limit && n <= int(b.limit) {
							over.Store(reader, used)
						}
						time.Sleep(time.Duration(random.IntN(10)) * time.Millisecond)
						b.release(n)
					}
				})
			}
			all.Wait() // synctest fails the test on a deadlock
			over.Range(func(reader, used any) bool {
				t.Errorf("seed %d: reader %v got memory when %v of %d bytes were in use", seed, reader, used, b.limit)
				return false
			})
			if used, waiting := b.used.Load(), b.waiting.Load(); used != 0 || waiting != 0 || len(b.line) != 0 {
				t.Errorf("seed %d: at the end %d bytes are used and %d readers wait", seed, used, waiting)
			}
		})
	}
}

// Waiting readers are served in arrival order, even if later ones need fewer bytes.
func TestBudgetIsFair(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		b := newBudget(100)
		b.tryAcquire(60)
		var mu sync.Mutex
		var order []int
		var all sync.WaitGroup
		for i, n := range []int{95, 10, 50} {
			all.Go(func() {
				b.acquire(n, nil, func() {})
				mu.Lock()
				order = append(order, i)
				mu.Unlock()
				time.Sleep(time.Millisecond)
				b.release(n)
			})
			synctest.Wait()
		}
		if b.tryAcquire(1) {
			t.Error("a later message was served before those that wait")
		}
		b.release(60)
		all.Wait()
		if order[0] != 0 {
			t.Errorf("served in the order %v", order)
		}
	})
}

// A daemon whose memory budget for client writes is exhausted can still receive replicated writes from other daemons.
// Small messages do not wait for large ones. The parts of the budget add up to the total.
func TestBudgetParts(t *testing.T) {
	const whole = 64 * mib
	b := NewBudget(whole)
	fill := func(part *budget) {
		for part.tryAcquire(mib) {
		}
	}
	fill(b.partFor(wire.Data, wire.Client, mib))
	for name, part := range map[string]*budget{
		"a copied write":          b.partFor(wire.Data, wire.OSD, mib),
		"a small write":           b.partFor(wire.Data, wire.Client, 4*kib),
		"peering":                 b.partFor(wire.Control, wire.OSD, 4*kib),
		"a ping":                  b.partFor(wire.Heartbeat, wire.OSD, 100),
		"an object of a recovery": b.partFor(wire.Bulk, wire.OSD, mib),
	} {
		if !part.tryAcquire(100) {
			t.Errorf("%s waits for large writes of clients", name)
		}
	}
	for _, kind := range []wire.Kind{wire.Client, wire.OSD} {
		for c := range wire.NumClasses {
			fill(b.partFor(c, kind, mib))
		}
	}
	if held := b.Held(); held > whole {
		t.Errorf("%d bytes are held, the budget is %d", held, whole)
	}
}
