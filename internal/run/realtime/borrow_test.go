package realtime

import (
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/test/bubble"
)

// Whether or not the posting goroutine borrows the loop, all events reach the core one at a time, and in the order in
// which each goroutine posted them.
func TestBorrowersTakeTurns(t *testing.T) {
	type numbered struct{ from, n int }
	both(t, func(s *stage) {
		const goroutines, each = 8, 500
		var inCore sync.Mutex
		a := s.actor("client.a", func(core.Event) []core.Effect {
			if !inCore.TryLock() {
				s.t.Error("two goroutines are running the core")
				return nil
			}
			defer inCore.Unlock()
			runtime.Gosched()
			return nil
		})
		for from := range goroutines {
			go func() {
				for n := range each {
					if from == 0 {
						a.Post(numbered{from, n})
					} else {
						a.PostAndRun(numbered{from, n})
					}
				}
			}()
		}
		var seen [goroutines]int
		for range goroutines * each {
			ev := next[numbered](a)
			if ev.n != seen[ev.from] {
				s.t.Fatalf("got %+v, want number %d", ev, seen[ev.from])
			}
			seen[ev.from]++
		}
	})
}

// A borrower handles its event before it returns, and leaves both timers and excess work to the loop's own goroutine.
func TestBorrowerHandsOver(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		start := time.Now()
		s := &stage{t, inproc.New(), "inproc://*", func() time.Duration { return time.Since(start) }}
		const steps = 3 * maxBorrowedTurns
		a := s.actor("client.a", func(ev core.Event) []core.Effect {
			if c, ok := ev.(core.Continue); ok && c.Token.N < steps {
				return []core.Effect{core.Continue{Token: core.Token{N: c.Token.N + 1}}}
			}
			return nil
		})
		synctest.Wait()
		a.PostAndRun(do{core.SetTimer{Key: "soon", At: time.Second}})
		if waiting := a.Stats().Waiting; waiting != 0 {
			t.Errorf("%d events are waiting", waiting)
		}
		if next[core.Fired](a); time.Since(start) != time.Second {
			t.Errorf("the timer fired after %v", time.Since(start))
		}
		synctest.Wait()
		a.PostAndRun(core.Continue{Token: core.Token{N: 1}})
		if synctest.Wait(); len(a.events) != steps {
			t.Errorf("%d of %d steps have run", len(a.events), steps)
		}
	})
}
