package pg

import (
	"fmt"
	"strings"
	"testing"
)

// missingLarge returns a cluster in which osd.2 is missing large objects, and norecover is set.
func missingLarge(t *testing.T, objects int) *world {
	w := scheduledWorld(t, "")
	w.doAll("stop 2", "map down 2", "wait 1s")
	w.doAll(fillLarge(objects)...)
	w.doAll("map flag norecover", "map up 2", "wait 1s")
	return w
}

// TestLostPartIsSentAgain loses a part while others get through. A client arrives only after the transfer has started.
func TestLostPartIsSentAgain(t *testing.T) {
	t.Parallel()
	for _, probes := range []bool{true, false} {
		w := missingLarge(t, 1)
		primary := w.primary().pg
		primary.pri.group.peerOf(2).probes = probes
		w.doAll("drop 0>2 pg push", "map unflag norecover", "wait 100ms", "heal")
		primary.cfg.Parts.note(largePart, primary.now.Mono)
		if got := strings.Join(w.do("append c1 o0 text"), ""); strings.Contains(got, "done") {
			t.Fatalf("the write has not waited for the object: %s", got)
		}
		w.wantOutput("wait 2100ms", "done")
		w.wantOutput("compare", "3 equal copies: 1 objects")
	}
}

// TestQueuedPartIsNotSentAgain checks that waiting for a slow disk causes no further reads and transfers.
func TestQueuedPartIsNotSentAgain(t *testing.T) {
	t.Parallel()
	w := missingLarge(t, 3)
	w.doAll("disk 2 hold", "map unflag norecover", "wait 100ms", "write c1 o2 text", "wait 2s")
	active := w.primary().pg.pri.recovery.active
	if len(active) != 3 {
		t.Fatalf("%d transfers, want 3", len(active))
	}
	for _, tr := range active {
		if !tr.probed {
			t.Errorf("%v was sent again", tr.key)
		}
	}
	w.doAll("disk 2 go", "until clean")
	w.wantOutput("compare", "3 equal copies: 3 objects")
}

// TestSlowBatchIsShortenedForWrites holds up the first two pushes of a batch of five large objects. Only writes to these
// two have to wait, and the next batch must copy the rest.
func TestSlowBatchIsShortenedForWrites(t *testing.T) {
	t.Parallel()
	const objects, inFlight = 5, 2
	w := scheduledWorld(t, "log=2")
	w.doAll(fillLarge(objects)...)
	w.doAll("hold 0>3 pg scan", "hold 0>3 pg push", "map raw 0,1,3", "wait 1s")
	primary := w.primary().pg
	primary.settings.IdleDepth = inFlight / 2
	w.do("release 0>3 pg scan")
	primary.cfg.Parts.note(largePart, primary.now.Mono)
	w.do("wait 600ms")
	if b := primary.pri.recovery.backfill.batches[3]; len(b.ownObjects) != objects {
		t.Fatalf("the batch has %d objects while no write waits, want %d", len(b.ownObjects), objects)
	}

	var replies []string
	for i := range objects {
		replies = append(replies, w.do(fmt.Sprint("append c1 o", i, " text"))...)
	}
	if done := strings.Count(strings.Join(replies, "\n"), "done"); done != objects-inFlight {
		t.Errorf("%d writes are done, want %d: %q", done, objects-inFlight, replies)
	}
	w.doAll("release 0>3 pg push", "until clean")
	w.wantOutput("compare", fmt.Sprintf("3 equal copies: %d objects", objects))
}
