package pg

import (
	"fmt"
	"testing"
	"time"
)

// TestTrimPace checks that clones are removed in one batch per second if any member of the PG serves clients (25.6).
func TestTrimPace(t *testing.T) {
	t.Parallel()
	const clones = idleTrimBatch + 3*busyTrimBatch
	for _, busy := range []string{"", "0", "2"} {
		w := &world{t: t}
		w.do("cluster 3")
		for i := range clones {
			w.do(fmt.Sprintf("write c1 o%d old", i))
		}
		w.do("map snap")
		for i := range clones {
			w.do(fmt.Sprintf("remove c1 o%d", i))
		}
		w.wait(busyFor + busyTrimTurn)
		w.do("map rmsnap s5")
		batches, last := 0, w.primary().pg.own.info.LastUpdate
		for range 10 {
			if busy != "" { // simulate client I/O to another PG on the busy OSD
				pg := w.osd(busy).pg
				pg.cfg.Trim.noteClient(pg.now.Mono)
			}
			w.wait(100 * time.Millisecond)
			if now := w.primary().pg.own.info.LastUpdate; now != last {
				batches, last = batches+1, now
			}
		}
		if done := last.Seq == 4*clones; done != (busy == "") || busy == "0" && batches > 2 {
			t.Errorf("clients at osd.%s: after a second, the PG is at %v after %d batches", busy, last, batches)
		}
		if w.wait(8 * time.Second); w.primary().pg.own.info.LastUpdate.Seq != 4*clones {
			t.Errorf("clients at osd.%s: clones are left", busy)
		}
	}
}
