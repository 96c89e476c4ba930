package watch

import (
	"slices"
	"testing"
	"time"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/workload"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// The test follows one PG: osd.2 is down while an object is written, then osd.3 permanently replaces osd.1.
func TestMovedBytes(t *testing.T) {
	var m movedBytes
	const s = time.Second
	second := 0
	look := func(state string, recovered uint64, primary osdmap.OSDID, up, acting []osdmap.OSDID) {
		second++
		m.updatePGs(time.Duration(second)*time.Second, &status.PGList{PGs: []status.PG{
			{PG: "1.0", State: state, Recovered: recovered, Primary: primary, Up: up, Acting: acting},
			{PG: "1.1", State: "unknown"},
		}})
	}
	all, two := []osdmap.OSDID{0, 1, 2}, []osdmap.OSDID{0, 1}
	look("active+clean", 500, 0, all, all) // these 500 bytes were recovered before the run started
	look("active+undersized+degraded", 500, 0, two, two)
	look("active+undersized+degraded", 500, 0, two, two)
	look("active+recovering+degraded", 520, 0, all, all)
	look("active+clean", 530, 0, all, all)
	next := []osdmap.OSDID{0, 2, 3}
	look("active+remapped+backfilling", 300, 1, next, all) // the primary is osd.1 now
	look("active+remapped+backfilling", 900, 1, next, all)
	look("active+clean", 10, 0, next, next) // the primary is osd.0 again, as a new incarnation
	if m.copied != 30+900+10 || !slices.Equal(m.absences, []absence{{"1.0", 2 * s, 3 * s}, {"1.0", -1, 5 * s}}) {
		t.Errorf("%+v", m)
	}
	m.diskEmptied("osd.2")
	look("active+recovering+degraded", 10, 0, next, next)
	look("active+clean", 10, 0, next, next)
	if last := m.absences[len(m.absences)-1]; len(m.absences) != 3 || last != (absence{"1.0", -1, 8 * s}) {
		t.Errorf("osd.2 has an empty disk: %+v", m.absences)
	}
	ops := []record.Op{
		{Object: "reg.0", Kind: "write", Outcome: "done", Value: "before;", End: 1 * time.Second},
		{Object: "reg.1", Kind: "write", Outcome: "done", Value: "s.1;", Begin: 2200 * time.Millisecond, End: 2500 * time.Millisecond},
		{Object: "reg.1", Kind: "write", Outcome: "unknown", Value: "s.2;", Begin: 2200 * time.Millisecond, End: 2500 * time.Millisecond},
		{Object: "reg.2", Kind: "write", Outcome: "done", Value: "elsewhere;", Begin: 2200 * time.Millisecond, End: 2500 * time.Millisecond},
		{Object: "log.0", Kind: "append", Outcome: "done", Value: "a;", End: 1 * time.Second},
		{Object: "log.0", Kind: "append", Outcome: "done", Value: "b;", Begin: 2200 * time.Millisecond, End: 2500 * time.Millisecond},
		{Object: "log.0", Kind: "append", Outcome: "done", Value: "later;", Begin: 4 * s, End: 4 * s},
		// These objects grow or shrink while an OSD catches up, which does not change what it was missing.
		{Object: "reg.3", Kind: "write", Outcome: "done", Value: "s.3;", Begin: 4 * s, End: 4 * s},
		{Object: "reg.3", Kind: "remove", Outcome: "done", Begin: 6 * s, End: 6 * s},
		{Object: "reg.0", Kind: "write", Outcome: "done", Value: "s.4;", Begin: 7 * s, End: 7 * s},
	}
	groups := map[string]string{"reg.3": "1.0", "reg.0": "1.0", "reg.1": "1.0", "reg.2": "1.1", "log.0": "1.0"}
	size := workload.BodySize
	for i, want := range []int{
		size("s.1;") + len("a;b;"),
		size("before;") + size("s.1;") + size("s.3;") + len("a;b;later;"),
	} {
		if got := m.absences[i].missedBytes(groups, ops); got != uint64(want) {
			t.Errorf("%v: missed %d bytes, want %d", m.absences[i], got, want)
		}
	}
}

// A PG moves and then splits, and the child PG immediately moves again. Both moves are attributed to the child's
// objects.
func TestMovedBytesAcrossSplit(t *testing.T) {
	t.Parallel()
	var m movedBytes
	on := func(pg string, osd osdmap.OSDID, recovered uint64) status.PG {
		osds := []osdmap.OSDID{osd}
		return status.PG{PG: pg, State: "active+clean", Recovered: recovered, Primary: osd, Up: osds, Acting: osds}
	}
	m.updatePGs(1, &status.PGList{PGs: []status.PG{on("1.0", 0, 0)}})
	m.updatePGs(2, &status.PGList{PGs: []status.PG{on("1.0", 1, 100)}})
	m.updatePGs(3, &status.PGList{PGs: []status.PG{on("1.0", 1, 100), on("1.1", 2, 50)}})
	want := []absence{{"1.0", -1, 1}, {"1.1", -1, 1}, {"1.1", -1, 2}}
	if m.copied != 150 || !slices.Equal(m.absences, want) {
		t.Errorf("copied %d, absences %v", m.copied, m.absences)
	}
}

func TestOSDTotals(t *testing.T) {
	t.Parallel()
	var totals osdTotals
	totals.start([]osdmap.OSDID{0})
	for _, reply := range []struct {
		what  string
		osd   osdmap.OSDID
		total osdTotal
		adds  uint64
	}{
		{"recovered before the run", 0, osdTotal{500, 90}, 0},
		{"progress", 0, osdTotal{530, 95}, 30},
		{"a restart", 0, osdTotal{20, 8}, 20},
		{"a restart that only the transactions reveal", 0, osdTotal{70, 3}, 70},
		{"a new OSD", 1, osdTotal{40, 5}, 40},
	} {
		before := totals.copied
		if totals.update(reply.osd, reply.total); totals.copied-before != reply.adds {
			t.Errorf("%s adds %d bytes, want %d", reply.what, totals.copied-before, reply.adds)
		}
	}
}
