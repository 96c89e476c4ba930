// Package bubble runs tests in virtual time, with testing/synctest, in a way that is safe under the race detector.
//
// In Go 1.26, all timers of a bubble share one context in the race detector. If two goroutines receive from expired
// timers at the same moment, two threads use that context, and the process crashes. So under the race detector, the
// process uses one CPU while a bubble exists. Races are still found, because the detector tracks synchronization rather
// than timing.
package bubble

import (
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
)

var (
	mu      sync.Mutex
	running int // bubbles
	cpus    int // GOMAXPROCS before the first of them
)

// Test is like synctest.Test.
func Test(t *testing.T, f func(*testing.T)) {
	t.Helper()
	if race {
		enter()
		defer leave()
	}
	synctest.Test(t, f)
}

func enter() {
	mu.Lock()
	defer mu.Unlock()
	if running++; running == 1 {
		cpus = runtime.GOMAXPROCS(1)
	}
}

func leave() {
	mu.Lock()
	defer mu.Unlock()
	if running--; running == 0 {
		runtime.GOMAXPROCS(cpus)
	}
}
