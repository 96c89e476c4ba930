package pg

import (
	"strconv"
	"strings"
	"testing"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

func (w *world) setBudget(ids []osdmap.OSDID, bytes string) {
	n, err := strconv.ParseUint(bytes, 10, 64)
	if err != nil {
		w.t.Fatal(err)
	}
	for _, id := range ids {
		o := w.osds[id]
		o.logs = LogBudget{Bytes: n, PGs: 1}
		if o.pg != nil {
			o.queue = append(o.queue, Tick{})
		}
	}
}

func TestLogLimits(t *testing.T) {
	for _, c := range []struct {
		about                      string
		bytes                      uint64
		pgs, name, results, expect int
	}{
		{"no budget", 0, 128, 20, 0, 10_000},
		{"few PGs", 128 << 20, 8, 20, 0, 10_000},
		{"many PGs", 128 << 20, 128, 20, 0, 2102},
		{"results count", 128 << 20, 128, 20, 6000, 1471},
		{"names count", 128 << 20, 128, 500, 0, 1141},
		{"never below MinLog", 1, 128, 20, 0, 1000},
	} {
		own := &New(Config{PG: thePG, Logs: &LogBudget{c.bytes, c.pgs}}).own
		own.log.entries = []wire.PGEntry{{Object: wire.PGObject{Name: strings.Repeat("n", c.name)}}}
		own.results.trimmed = make([]wire.PGDup, c.results)
		if got := own.limitsWithin(own.cfg.Logs.share()); got.degraded != c.expect || got.most != c.expect*6/5 {
			t.Errorf("%s: got %+v, want %d entries", c.about, got, c.expect)
		}
	}
}

func TestLoadNeitherCopiesNorTrims(t *testing.T) {
	img := &Image{PG: thePG, Info: wire.PGInfo{PGNum: 1, Audit: wire.AuditDone}, Dups: make([]wire.PGDup, 10)}
	for seq := range uint64(5000) {
		img.Log = append(img.Log, wire.PGEntry{Version: wire.PGVersion{Epoch: 1, Seq: seq + 1}, Object: wire.PGObject{Name: "a"}})
	}
	own := &New(Config{PG: thePG, Logs: &LogBudget{Bytes: 1}}).own
	own.load(img)
	if len(own.log.entries) != len(img.Log) || &own.log.entries[0] != &img.Log[0] || &own.results.trimmed[0] != &img.Dups[0] {
		t.Errorf("the replica has not taken over its image; it has %d entries", len(own.log.entries))
	}
}

func TestFingerprintIsNoResult(t *testing.T) {
	own, asker := &New(Config{PG: thePG}).own, wire.Asker{GID: 1, Request: 1}
	own.indexResults()
	own.results.note(asker) // as if another request had the same fingerprint
	if res, known := own.resultOf(asker); known {
		t.Errorf("a new request has the result %v", res)
	}
}

// TestLongActivationWaitsForTheDisk lets an OSD return while another PG has filled the queue of its store.
func TestLongActivationWaitsForTheDisk(t *testing.T) {
	t.Parallel()
	w := scheduledWorld(t, "")
	w.doAll("budget 0,1,2 100000000", "map down 2", "wait 2s", "keys c1 a 1", "probes c1 700")
	disk, other := w.osds[2].disk, core.Token{PG: theChild, N: 1}
	disk.Submitted(other, 1<<30, w.now)
	w.doAll("map up 2", "wait 4s") // long enough for a resend
	w.wantOutput("show 2 length", "0 entries after")
	disk.Durable(other, w.now)
	w.doAll("budget 2 100000000", "until clean") // any event makes the OSD look at its queue
	w.wantOutput("show 2 length", "701 entries")
	w.wantOutput("compare", "3 equal copies: 1 objects")
}

// TestBudgetSparesUnauditedReplica lets an OSD return that has the last copies of two objects, which a backfill would
// delete. Release 0.7 has stored either its replica, or the other two.
func TestBudgetSparesUnauditedReplica(t *testing.T) {
	t.Parallel()
	for _, start := range [][]string{
		{"stored07 2 arm64", "start 2", "hold 2>0 pg notify", "map up 2"},
		{"stop 0", "stop 1", "map goodbye 0, goodbye 1", "stored07 0 arm64", "stored07 1 arm64",
			"start 0", "start 1", "start 2", "hold 2>0 pg notify", "map up 0, up 1, up 2"},
	} {
		w := scheduledWorld(t, "log=2 degraded=100 dups=50")
		w.doAll("load c1 2", "probes c1 4", "wait 2s", "stop 2", "map goodbye 2", "disk 0 empties", "disk 1 empties")
		w.doAll("keys c1 a 1", "probes c1 40")
		w.doAll(start...)
		w.doAll("budget 0,1 9000", "release 2>0 pg notify", "wait 2s", "until clean")
		w.wantOutput("compare", "3 equal copies: 3 objects")
	}
}

// TestBudgetYieldsToMinSize lets an OSD return that is far behind, to a PG that cannot serve without it.
func TestBudgetYieldsToMinSize(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		away, failing, budget string
		serves                bool
	}{
		{"2", "1", "9000", true},
		{"0", "2", "9000", true},  // it becomes the primary
		{"2", "1", "3000", false}, // the log would not fit in its memory
	} {
		w := scheduledWorld(t, "log=2 degraded=100 dups=50")
		w.doAll("map down "+c.away, "wait 2s", "keys c1 a 1", "probes c1 40", "stop "+c.failing, "map goodbye "+c.failing)
		w.doAll("map flag nobackfill", "budget "+c.away+" "+c.budget, "map up "+c.away, "wait 2s")
		if got := strings.Join(w.do("write c1 b 1"), "\n"); strings.Contains(got, ": done") != c.serves {
			t.Errorf("%+v: the write gives %q", c, got)
		}
	}
}
