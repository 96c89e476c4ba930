package pg

import (
	"fmt"
	"testing"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// scrubbed returns a cluster with a freshly scrubbed PG, and one of the PG's replicas. The third result, order, is a
// delayed request for that replica to repair an object in the last scrub chunk.
func scrubbed(t *testing.T) (w *world, member *PG, order core.Received) {
	w = &world{t: t}
	for _, line := range []string{"cluster 3", "write c1 a 1", "ask pg scrub", "wait 2s"} {
		w.do(line)
	}
	member, lead := w.osds[1].pg, w.osds[0]
	order = core.Received{From: core.Peer{Entity: entityOf(lead.id), GID: lead.gid}, Body: &wire.PGRepair{
		PGHead: wire.PGHead{PG: wire.PG(thePG), Interval: member.own.info.Interval.First, Round: member.rep.round, To: member.cfg.GID},
		Chunk:  member.rep.scrub.chunk, Object: objectOf(w.key("a")), Need: member.own.lastLogged(w.key("a")).Version,
	}}
	return w, member, order
}

// TestScrubNotesNoWrites checks that a replica stops tracking writes for a scrub once the scrub has ended.
func TestScrubNotesNoWrites(t *testing.T) {
	w, member, order := scrubbed(t)
	member.Step(w.time(w.osds[1]), order)
	member.own.removeMissing(w.key("a"), member.own.lastLogged(w.key("a")).Version)
	for i := range 50 {
		w.do(fmt.Sprintf("write c1 n%d 1", i))
	}
	if n := len(member.rep.scrub.repairs); n != 0 {
		t.Errorf("%d objects are recorded", n)
	}
}

// TestOrderOfRepairComesLate checks that a repair request is ignored if it arrives after a write to its scrub chunk.
// Otherwise the replica would mark the object missing without the primary's knowledge, and could not apply the next
// write to it.
func TestOrderOfRepairComesLate(t *testing.T) {
	for _, test := range []struct {
		name    string
		before  []string
		missing int
	}{
		{"in time", nil, 1},
		{"it was written to", []string{"write c1 a 2"}, 0},
		{"another of the chunk was", []string{"write c1 b 1"}, 0},
	} {
		w, member, order := scrubbed(t)
		for _, line := range test.before {
			w.do(line)
		}
		member.Step(w.time(w.osds[1]), order)
		if n := member.own.missing.len(); n != test.missing {
			t.Errorf("%s: %d objects are missing, want %d", test.name, n, test.missing)
		}
	}
}

// TestOrderOfRepairComesTwice checks that a duplicate repair request has no effect after the repair.
func TestOrderOfRepairComesTwice(t *testing.T) {
	w, member, order := scrubbed(t)
	k := w.key("a")
	member.Step(w.time(w.osds[1]), order)
	member.own.removeMissing(k, member.own.lastLogged(k).Version) // simulate the recovery push that repairs the object
	ask := core.Received{From: order.From, Body: &wire.PGScrub{PGHead: order.Body.(*wire.PGRepair).PGHead, Chunk: member.rep.scrub.chunk, End: true}}
	// A duplicate scrub request for the chunk must not make the replica forget that it has already handled the repair
	// request.
	member.Step(w.time(w.osds[1]), ask)
	member.Step(w.time(w.osds[1]), order)
	if n := member.own.missing.len(); n != 0 {
		t.Errorf("%d objects are missing", n)
	}
}

// TestScrubCutOffWhileItReads checks that the pending read of an interrupted scrub is not mistaken for a read of the
// next scrub, which covers a different range. A scheduled scrub can be interrupted by a flag or by an operator's
// request.
func TestScrubCutOffWhileItReads(t *testing.T) {
	w, _, _ := scrubbed(t)
	lead := w.osds[0].pg
	lead.host.effects, lead.pri.scrub.scrub = nil, scrub{keys: keyRange{first: true}, scheduled: true}
	lead.pri.scrub.chooseChunk()
	look := lead.host.effects[0].(core.Read)
	lead.pri.scrub.interrupt()
	lead.Step(w.time(w.osds[0]), core.ReadDone{Token: look.Token, Result: look.Do(w.osds[0].store)})
	if step := lead.pri.scrub.step; step != scrubIdle {
		t.Errorf("the scrub continues at step %d", step)
	}
}
