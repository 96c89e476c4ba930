package pg

import (
	"fmt"
	"testing"

	"zeph/internal/core/sched"
)

// postponedTarget returns a PG under a light load whose backfill target has to wait a second for its activation.
func postponedTarget(t *testing.T) (*world, *peer) {
	w := &world{t: t}
	w.doAll("cluster 4 scheduled log=120 capacity=1000000000", "load c1 400")
	primary := w.primary().pg
	scheduler := primary.cfg.Sched
	scheduler.Profile = sched.Profiles[0]
	scheduler.Begin(primary.now.Mono, 0)
	for range 10 {
		scheduler.Stagger(primary.now.Mono)
	}
	w.do("map raw 0,1,3, temp 0,1,2")
	w.wantOutput("write c1 a x", "done")
	w.do("wait 200ms")
	q := primary.pri.group.peerOf(3)
	if q.postponedUntil == 0 || q.activated {
		t.Fatal("the activation is not postponed")
	}
	return w, q
}

// TestWaitsEndPostponement checks that no client waits for an activation that was postponed for its sake.
func TestWaitsEndPostponement(t *testing.T) {
	t.Parallel()
	for name, wait := range map[string]func(*world){
		"lagging writes": func(w *world) {
			for range 4 {
				w.wantOutput(fmt.Sprint("fill c1 large ", maxLaggingBytes/2), "done")
			}
		},
		"space, in another PG": func(w *world) {
			primary := w.primary().pg
			primary.space.SetPeer(3, primary.pri.group.peerOf(3).gid, StoreSpace{Size: 1 << 20, At: 1 << 40})
			w.do("wait 50ms")
		},
		"anything else": func(w *world) { w.doAll("disk 1 hold", "write c1 b x", "wait 150ms") },
	} {
		t.Run(name, func(t *testing.T) {
			w, target := postponedTarget(t)
			wait(w)
			if !target.activated {
				t.Error("the activation is still postponed")
			}
		})
	}
}
