package sim

import (
	"errors"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/store"
)

// outcomeRecorder is a core that only records the outcomes of transactions.
type outcomeRecorder struct{ errs []error }

func (r *outcomeRecorder) Step(_ core.Time, ev core.Event) []core.Effect {
	if d, ok := ev.(core.Durable); ok {
		r.errs = append(r.errs, d.Err)
	}
	return nil
}

// TestFullDiskLeavesNoGap checks that after one write did not fit, smaller ones fail too until the OSD restarts.
func TestFullDiskLeavesNoGap(t *testing.T) {
	w, r := New(Config{Seed: 1}), &outcomeRecorder{}
	n := w.Add(Spec{Entity: "osd.0", Disk: true, Make: func(Start) (core.Core, []core.Event) { return r, nil }})
	n.Store().SetSize(1 << 20)
	write := func(size int) error {
		var txn store.Txn
		txn.Write(store.Key{Pool: 1, Name: "a"}, 0, make([]byte, size))
		n.disk.submit(core.Submit{Txn: &txn})
		w.Run(w.Now() + time.Second)
		return r.errs[len(r.errs)-1]
	}
	n.Start()
	for _, size := range []int{2 << 20, 1} {
		if err := write(size); !errors.Is(err, store.ErrFull) {
			t.Errorf("a write of %d bytes: %v, want ErrFull", size, err)
		}
	}
	n.Crash(false)
	n.Start()
	if err := write(1); errors.Is(err, store.ErrFull) {
		t.Errorf("after a restart: %v", err)
	}
}
