package messenger

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// queueDials fills q, and then queues a dial for each class. It returns a channel that receives a dial's index when it
// starts.
func queueDials(ctx context.Context, t *testing.T, q *dialQueue, classes ...wire.Class) chan int {
	for range maxDials {
		if hasWaited, err := q.begin(ctx, wire.Data); hasWaited || err != nil {
			t.Fatalf("one of the first dials: waited %v, %v", hasWaited, err)
		}
	}
	started := make(chan int, len(classes))
	for i, c := range classes {
		go func() {
			if _, err := q.begin(ctx, c); err == nil {
				started <- i
			}
		}()
		synctest.Wait()
	}
	return started
}

func TestHeartbeatsAreDialledFirst(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		q := new(dialQueue)
		started := queueDials(t.Context(), t, q, wire.Data, wire.Heartbeat, wire.Control, wire.Heartbeat)
		var order []int
		for range 4 {
			if len(started) > 0 {
				t.Fatal("a dial has started before another one ended")
			}
			q.end()
			order = append(order, <-started)
			synctest.Wait()
		}
		if want := []int{1, 3, 0, 2}; !slices.Equal(order, want) {
			t.Errorf("the order is %v, want %v", order, want)
		}
	})
}

// Dials to dead or distant peers do not hold up the others, unless this process is late too.
func TestMoreDialsStartWhileOnTime(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		q := new(dialQueue)
		ctx, cancel := context.WithCancel(t.Context())
		started := queueDials(ctx, t, q, make([]wire.Class, 3*extraDials)...)
		q.timer.Stop()
		q.fired(dialSlack + 1)
		synctest.Wait()
		if len(started) != 0 {
			t.Errorf("a late timer has started %d dials", len(started))
		}
		time.Sleep(2 * dialPeriod) // virtual time
		synctest.Wait()
		if len(started) != 2*extraDials {
			t.Errorf("two periods have started %d dials, want %d", len(started), 2*extraDials)
		}
		cancel()
		time.Sleep(dialPeriod)
		synctest.Wait()
		if q.running != maxDials+2*extraDials || q.timer != nil {
			t.Errorf("after the others have left, %d dials run, and the timer is %v", q.running, q.timer)
		}
	})
}
