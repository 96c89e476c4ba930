package messenger

import (
	"errors"
	"iter"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// The most recent waiter is served first, and waiters that time out leave the queue.
func TestProofQueue(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		q := &proofQueue{free: 1}
		if err := q.begin(time.Second); err != nil {
			t.Fatal(err)
		}
		order := make(chan int, 5)
		for i := range 4 {
			go func() {
				if err := q.begin(time.Duration(i+1) * time.Minute); err != nil {
					if !errors.Is(err, wire.Busy) {
						t.Errorf("%d left with %v, want busy", i, err)
					}
					order <- -i
					return
				}
				order <- i
				q.end()
			}()
			synctest.Wait()
		}
		time.Sleep(150 * time.Second) // virtual time; waiters 0 and 1 time out
		q.end()
		synctest.Wait()
		close(order)
		if got, want := slices.Collect(chanValues(order)), []int{0, -1, 3, 2}; !slices.Equal(got, want) {
			t.Errorf("the order is %v, want %v", got, want)
		}
		if q.free != 1 || len(q.waiting) != 0 {
			t.Errorf("at the end %d are free and %d wait", q.free, len(q.waiting))
		}
	})
}

// chanValues returns the values of a closed channel.
func chanValues(c <-chan int) iter.Seq[int] {
	return func(yield func(int) bool) {
		for v := range c {
			if !yield(v) {
				return
			}
		}
	}
}
