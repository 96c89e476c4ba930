package pg

import (
	"flag"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

var longLog = flag.Int("long-log", store.MaxTxnRows+1000, "log entries in TestLongLogHeals; ten times as many need 4 GiB")

// Release 0.3 left logs that neither a transaction nor a message can hold. With the real limits, a new disk must
// receive such a log, and the next write must trim it.
func TestLongLogHeals(t *testing.T) {
	t.Parallel()
	entries := *longLog
	w := &world{t: t}
	do := func(lines ...string) (out string) {
		for _, line := range lines {
			out += strings.Join(w.do(line), "\n") + "\n"
		}
		if strings.Contains(out, "failed") || strings.Contains(out, "exits") || strings.Contains(out, " items") {
			t.Fatal(out)
		}
		return out
	}
	do("cluster 3", "write c1 a 1", "map flag norecover", "stop 0", "stop 1", "stop 2", "map goodbye 0, goodbye 1, goodbye 2")
	// Each entry is for another object. The stores have none of them, so the missing sets are as long as the log.
	log := make([]wire.PGEntry, entries)
	for i := range log {
		log[i] = wire.PGEntry{
			Version: wire.PGVersion{Epoch: 4, Seq: uint64(i + 2)}, Object: objectOf(w.key(fmt.Sprint("o", i))),
			Asker: wire.Asker{GID: 7, Request: uint64(i)},
		}
	}
	for part := range slices.Chunk(logEntries(log), store.MaxTxnRows) {
		var txn store.Txn
		txn.AppendLog(thePG, part...)
		mustStore(t, w.osds[1].store, &txn)
	}
	do("map lost 2", "disk 2 wipe", "map up 0, up 1, up 2", "until active", "wait 1s")
	if out := do("write c1 a 2"); !strings.Contains(out, "done") {
		t.Fatal(out)
	}
	for _, o := range w.osds {
		img, want := ReadImage(o.store, thePG), entries
		if o.id == 1 {
			want = 0
		}
		if s := o.pg.settings; img.Err != nil || len(img.Log) > s.MaxLog || len(img.Missing) != want || len(img.Dups) < s.MinDups-s.MinLog {
			t.Errorf("osd.%d has %d entries, %d missing objects and %d results: %v",
				o.id, len(img.Log), len(img.Missing), len(img.Dups), img.Err)
		}
	}
	if got := w.osds[0].pg.Stat().Degraded; got != uint64(2*entries) {
		t.Errorf("the primary knows of %d missing objects, expected %d", got, 2*entries)
	}
}

// Wherever a crash interrupts a staged change, the next incarnation finds either all of it or none.
func TestStagedChangeIsAtomic(t *testing.T) {
	t.Parallel()
	auth := pglog{}
	for seq := range uint64(30) {
		auth.entries = append(auth.entries, wire.PGEntry{
			Version: wire.PGVersion{Epoch: 1, Seq: seq + 1}, Delete: seq%3 == 0,
			Object: wire.PGObject{Hash: uint32(seq), Name: fmt.Sprint("o", seq)},
		})
	}
	for name, change := range map[string]func(*localReplica, *store.Txn){
		"replace": func(c *localReplica, t *store.Txn) {
			c.replaceLog(t, &pglog{auth.entries[4].Version, auth.entries[5:]}, nil, &wire.PGInfo{})
		},
		"merge": func(c *localReplica, t *store.Txn) { c.merge(t, &auth) },
		"split": func(c *localReplica, t *store.Txn) { c.split(t, &New(Config{PG: theChild}).own) },
	} {
		c := wholeReplica(t, pglog{entries: auth.entries[:12]})
		var txn store.Txn
		change(c.localReplica, &txn)
		c.putInfo(&txn)
		after := func(txns ...*store.Txn) []*Image {
			s := c.store.Clone()
			mustStore(t, s, txns...)
			mustStore(t, s, ReadImage(s, thePG).Unfinished...)
			return []*Image{ReadImage(s, thePG), ReadImage(s, theChild)}
		}
		none, all, staged := after(), after(&txn), stage(thePG, &txn, 16)
		for n := range len(staged) + 1 {
			want := none
			if committed := n > len(staged)/2; committed {
				want = all
			}
			if got := after(staged[:n]...); !reflect.DeepEqual(got, want) {
				t.Fatalf("%s, after %d of %d transactions:\n%+v\nexpected\n%+v", name, n, len(staged), got[0], want[0])
			}
		}
	}
}

// A transaction that no store accepts must not reach the store, and neither must any later one.
func TestInvalidTransaction(t *testing.T) {
	t.Parallel()
	pg := New(Config{PG: thePG})
	var invalid, valid store.Txn
	invalid.Touch(store.Key{Pool: 1})
	valid.SetInfo(thePG, nil)
	durable := func() { t.Error("a callback ran after the rejection") }
	pg.host.submit(&invalid, durable)
	pg.host.submit(&valid, durable)
	pg.host.afterDurable(durable)
	if _, logged := pg.host.effects[0].(core.Log); !logged || len(pg.host.effects) > 1 || pg.Failure() != store.ErrInvalid {
		t.Errorf("failure %v, effects %+v", pg.Failure(), pg.host.effects)
	}
}

// A transaction that would break an invariant fails the replica instead of reaching the store.
func TestBrokenInvariant(t *testing.T) {
	t.Parallel()
	write := func(c *localReplica, seq uint64) {
		sub := &wire.SubWrite{Version: wire.PGVersion{Epoch: 5, Seq: seq}, Steps: []wire.Step{{Op: wire.StepRemove}}}
		c.apply(sub, store.Key{Pool: 1, Name: "a"}, nil, fullWrite, nil)
	}
	tests := map[string]func(c *localReplica){
		"":                       func(c *localReplica) { write(c, 8) },
		"does not follow":        func(c *localReplica) { write(c, 7) },
		"min_size is 2":          func(c *localReplica) { c.iv.MinSize = 2; write(c, 8) },
		"is not active":          func(c *localReplica) { c.info.LES = 4; write(c, 8) },
		"is past its head":       func(c *localReplica) { c.info.LogTail.Epoch = 6; c.putInfo(&store.Txn{}) },
		"the merged log ends at": func(c *localReplica) { c.checkMerged(&pglog{}) },
	}
	for want, change := range tests {
		pg := New(Config{PG: thePG})
		c := &pg.own
		c.log.tail = wire.PGVersion{Epoch: 5, Seq: 7}
		c.info.LastUpdate, c.info.LES = c.log.tail, 5
		c.info.Interval = wire.PGInterval{First: 5, MinSize: 1, Acting: []wire.PGMember{{}}}
		change(c)
		isStored := pg.Failure() == nil && len(pg.host.submitted) == 1
		isRejected := pg.Failure() == errInvariant && strings.Contains(pg.rejection.Error(), want) && len(pg.host.submitted) == 0
		switch {
		case want == "" && !isStored:
			t.Errorf("a valid write: failure %v, %d transactions", pg.rejection, len(pg.host.submitted))
		case want != "" && !isRejected:
			t.Errorf("%s: failure %v, %d transactions", want, pg.rejection, len(pg.host.submitted))
		}
	}
}

// Release 0.3 stored one interval for each restart, and its info could hold about 8,000 of them.
func TestManyPastIntervals(t *testing.T) {
	t.Parallel()
	img := &Image{Info: wire.PGInfo{PGNum: 1}}
	for i := range 80_000 {
		acting := []wire.PGMember{{OSD: 0, GID: 1}, {OSD: 1, GID: wire.GID(i)}}[:1+i%2]
		img.Info.Past = append(img.Info.Past, wire.PGInterval{First: osdmap.Epoch(i), Last: osdmap.Epoch(i), Acting: acting})
	}
	c := &New(Config{PG: thePG}).own
	if c.load(img); !reflect.DeepEqual(c.info.Past, img.Info.Past[len(img.Info.Past)-2:]) {
		t.Errorf("%d intervals are left, expected the newest of each acting set", len(c.info.Past))
	}
}

func TestManyFindings(t *testing.T) {
	t.Parallel()
	const objects = 50_000
	var deep, light findings
	for i := range objects {
		deep.add(&Inconsistency{key: store.Key{Name: fmt.Sprint("o", i)}, deep: true, lost: i == objects-1})
	}
	light.keepDeep(&deep)
	for _, f := range []findings{deep, light} {
		if f.left != objects || len(f.lost) != 1 || len(f.listed) == 0 || f.listedBytes > maxListedBytes {
			t.Errorf("%d objects, %d lost, %d listed in %d bytes", f.left, len(f.lost), len(f.listed), f.listedBytes)
		}
	}
}
