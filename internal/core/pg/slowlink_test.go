package pg

import (
	"strings"
	"testing"

	"zeph/internal/core/sched"
	"zeph/pkg/wire"
)

// TestPartInBacklogIsNotSentAgain loses a part, so that a second copy shows as a completed write. The primary must send
// one only once the backlog has ended, or the session has closed (2.6).
func TestPartInBacklogIsNotSentAgain(t *testing.T) {
	t.Parallel()
	for _, resets := range []bool{false, true} {
		w := missingLarge(t, 1)
		primary, links := w.primary().pg, new(sched.Links)
		primary.cfg.Links, primary.pri.group.peerOf(2).probes = links, false
		w.doAll("drop 0>2 pg push", "map unflag norecover", "wait 100ms", "heal", "append c1 o0 text")
		for range 10 {
			links.NoteBacklog(2, wire.Bulk, primary.now.Mono)
			if got := strings.Join(w.do("wait 1s"), ""); strings.Contains(got, "done") {
				t.Fatalf("the part was sent again: %s", got)
			}
		}
		if resets {
			links.NoteReset(2, wire.Bulk, primary.now.Mono)
			links.NoteBacklog(2, wire.Bulk, primary.now.Mono)
		}
		w.wantOutput("wait 2500ms", "done")
	}
}
