package consensus

import (
	"testing"
	"time"

	"zeph/internal/test/bubble"
)

// TestPauseIsNoHang suspends the process for ten seconds during a write, and checks that the pause is not mistaken for
// a hung disk. As on a paused machine, nothing reads the clock during the pause.
func TestPauseIsNoHang(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		w := newWriteTimer()
		run := func(d time.Duration) {
			for range d / readEvery {
				time.Sleep(readEvery)
				w.age()
			}
		}
		run(time.Minute)
		w.begin()
		run(time.Second)
		time.Sleep(10 * time.Second)
		if age := w.age(); age > 1500*time.Millisecond {
			t.Errorf("after a pause the write is %v old", age)
		}
		run(6 * time.Second)
		if age := w.age(); age < 6*time.Second {
			t.Errorf("a write that hangs is %v old", age)
		}
	})
}
