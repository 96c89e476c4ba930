package watch

import (
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/bubble"
	"zeph/pkg/status"
)

func TestCorruptPGsAreNotSound(t *testing.T) {
	for pg, want := range map[*status.PG]bool{
		{State: "active+clean+scrubbing"}:    true,
		{State: "active+clean+inconsistent"}: false,
		{State: "active+clean", Damaged: 1}:  false,
		{State: "active+degraded"}:           false,
	} {
		if isSound(pg) != want {
			t.Errorf("%+v: want %v", pg, want)
		}
	}
}

// Waiting for a condition ignores samples taken before the wait started. Otherwise the wait could succeed right after a
// kill, when the latest sample still shows all PGs clean.
func TestOldSamplesDoNotCount(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		began := time.Now()
		w := &Watcher{now: func() time.Duration { return time.Since(began) }, updated: make(chan struct{})}
		look := func(state string) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.last, w.lastStart = record.Sample{PGs: map[string]string{"1.0": state}}, w.now()
			close(w.updated)
			w.updated = make(chan struct{})
		}
		look("active+clean")
		time.Sleep(time.Second)
		done := make(chan error, 1)
		go func() { done <- w.AwaitCondition(t.Context(), &scenario.Condition{Of: "pgs", Is: "clean"}) }()
		synctest.Wait()
		time.Sleep(time.Second)
		look("active+undersized+degraded")
		synctest.Wait()
		select {
		case err := <-done:
			t.Fatalf("the condition holds too early: %v", err)
		default:
		}
		time.Sleep(time.Second)
		look("active+clean")
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}
