package pg

import (
	"testing"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// TestAbsenceAfterUncleanStop checks how an OSD reports that it has no replica of a PG. The report counts as confirmed
// only if the OSD has never had an unclean shutdown.
func TestAbsenceAfterUncleanStop(t *testing.T) {
	t.Parallel()
	w := &world{t: t}
	w.begin([]string{"4"})
	primary, o := w.osds[0], w.osds[3]
	query := core.Received{
		From: core.Peer{Entity: entityOf(primary.id), GID: primary.gid},
		Body: &wire.PGQuery{PGHead: wire.PGHead{To: o.gid}},
	}
	for stops, want := range []bool{false, true} {
		o.uncleanStops = uint64(stops)
		reply := AnswerWithoutCopy(w.config(o), w.view(w.newest().Epoch()), query)[0].(core.Send).Body.(*wire.PGNotify)
		if !reply.None || reply.Info.Unconfirmed != want {
			t.Errorf("after %d unclean stops: %+v", stops, reply)
		}
	}
}
