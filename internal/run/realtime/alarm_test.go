package realtime

import (
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

// An alarm fires at or before its deadline, even after it is rescheduled to an earlier or later time.
func TestAlarm(t *testing.T) {
	for _, cheap := range []bool{false, true} {
		rings := make(chan struct{}, 100)
		a := newAlarm(func() { rings <- struct{}{} }, cheap)
		if cheap && a.file == nil {
			t.Log("this system has no timer files")
		}
		for _, after := range []time.Duration{20 * time.Millisecond, 0, -time.Second, time.Millisecond, 5 * time.Millisecond} {
			at := sinceBoot() + after
			a.set(at+time.Hour, sinceBoot())
			for early := true; early; early = sinceBoot() < at {
				a.set(at, sinceBoot())
				select {
				case <-rings:
				case <-time.After(testenv.Patience):
					t.Fatalf("cheap %v: no ring after %v", cheap, after)
				}
			}
		}
		a.stop()
	}
}
