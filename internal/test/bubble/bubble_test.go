package bubble

import (
	"runtime"
	"sync"
	"testing"
	"time"
)

// TestExpiredTimers crashes the race detector if it is run with synctest.Test on several CPUs.
func TestExpiredTimers(t *testing.T) {
	before := runtime.GOMAXPROCS(0)
	Test(t, func(t *testing.T) {
		var wg sync.WaitGroup
		for range 4 {
			wg.Go(func() {
				for range 20000 {
					select {
					case <-time.After(0):
					case <-t.Context().Done():
					}
				}
			})
		}
		wg.Wait()
	})
	if after := runtime.GOMAXPROCS(0); after != before {
		t.Errorf("GOMAXPROCS is %d after the bubble, was %d", after, before)
	}
}
