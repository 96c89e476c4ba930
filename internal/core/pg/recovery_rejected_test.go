package pg

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

func (w *world) doAll(commands ...string) {
	for _, command := range commands {
		w.do(command)
	}
}

// wantRejected checks which object the primary reports as rejected, if any.
func (w *world) wantRejected(name, why string) {
	w.t.Helper()
	if r := w.primary().pg.Stat().Rejected; r.Object != name || !strings.Contains(r.Why, why) {
		w.t.Fatalf("the primary reports %+v, want %q because of %q", r, name, why)
	}
}

// TestRejectedObject makes every push of one object malformed. The PG has to recover and serve the other objects, name
// the bad one, retry it rarely, and become clean once the object is removed or the fault is over.
func TestRejectedObject(t *testing.T) {
	t.Parallel()
	writes := []string{"write c1 a 1", "write c1 b 1", "write c1 c 1", "write c1 d 1", "write c1 e 1"}
	whileDown := func(osd string) []string {
		return slices.Concat([]string{"stop " + osd, "map down " + osd, "wait 1s"}, writes, []string{"map up " + osd})
	}
	for name, c := range map[string]struct {
		options  string
		commands []string
		osd      int  // the OSD that needs the objects
		stops    bool // backfill cannot skip the object
	}{
		"push":                  {"", whileDown("2"), 2, false},
		"pull":                  {"", whileDown("0"), 0, false},
		"backfill":              {"log=2 batch=2", append(writes, "map raw 0,1,3"), 3, false},
		"backfill of a primary": {"log=2 batch=2", append(writes, "map raw 3,1,2"), 3, true},
	} {
		for _, pool := range []string{"size=3", "k=2"} {
			for _, end := range []string{"removal", "healing"} {
				t.Run(fmt.Sprint(name, ",", pool, ",", end), func(t *testing.T) {
					w, pushes := &world{t: t}, map[osdmap.OSDID]int{}
					w.do(fmt.Sprint("cluster 4 ", pool, " ", c.options))
					w.net.edit = func(m *message) {
						if p, ok := m.body.(*wire.PGPush); ok && p.Object.Name == "b" {
							p.Rows = []wire.Pair{{}}
							pushes[m.from]++
						}
					}
					w.doAll(c.commands...)
					w.do("wait 20s")
					w.wantRejected("b", "a row needs a key")
					for from, n := range pushes {
						if n > 8 {
							t.Errorf("%d pushes from %v in 20 s", n, from)
						}
					}
					if o := w.osds[c.osd]; !c.stops && len(w.objectsOn(o)) != len(writes)-1 {
						t.Errorf("%v has %v", o.id, w.objectsOn(o))
					}
					if w.primary().ownReservation || w.osds[c.osd].remoteReservation {
						t.Error("the PG holds a reservation")
					}
					for _, other := range []string{"a", "c", "d", "e"} {
						w.wantOutput("write c1 "+other+" 2", ": done")
					}
					if !c.stops {
						w.wantOutput("write c1 b 2", ": damaged")
					}
					want := len(writes)
					if end == "removal" {
						w.wantOutput("remove c1 b", ": done")
						want--
					} else {
						w.net.edit = nil
					}
					w.do("wait 20s")
					w.wantRejected("", "")
					if got := w.do("compare"); w.primary().pg.State() != "active+clean" || len(got) != 1 ||
						!strings.HasSuffix(got[0], fmt.Sprintf(": %d objects", want)) {
						t.Errorf("%s: %q", w.primary().pg.State(), got)
					}
				})
			}
		}
	}
}

// rejectPushes makes the pushes of an object or clone malformed, if they come from one of the OSDs.
func (w *world) rejectPushes(object string, from ...osdmap.OSDID) {
	w.net.edit = func(m *message) {
		p, ok := m.body.(*wire.PGPush)
		if ok && nameAndClone(keyIn(1, p.Object)) == object && slices.Contains(from, m.from) {
			p.Rows = []wire.Pair{{}}
		}
	}
}

// TestRejectedObjectIsNotCorrupt sends the removal that clients send when they take an object for corrupt.
func TestRejectedObjectIsNotCorrupt(t *testing.T) {
	t.Parallel()
	w := &world{t: t}
	w.doAll("cluster 3", "stop 0", "map down 0", "wait 1s", "write c1 a intact")
	w.rejectPushes("a", 1, 2)
	w.doAll("map up 0", "wait 2s")
	w.wantOutput("read c1 a", ": damaged")
	w.wantOutput("discard c1 a", ": damaged")
	w.net.edit = nil
	w.do("until clean")
	w.wantOutput("read c1 a", `"intact"`)
}

// TestObjectThatAllReplicasReject checks that it can be removed although it cannot be read.
func TestObjectThatAllReplicasReject(t *testing.T) {
	t.Parallel()
	w := &world{t: t}
	w.do("cluster 3")
	w.rejectPushes("a", 0)
	editPush := w.net.edit
	w.rejectWrites("a", 1, 2)
	editWrite := w.net.edit
	w.net.edit = func(m *message) { editPush(m); editWrite(m) }
	w.doAll("write c1 a 1", "wait 5s")
	w.wantOutput("read c1 a", ": damaged")
	w.wantOutput("discard c1 a", ": mismatch")
	w.wantOutput("remove c1 a", ": done")
	w.do("until clean")
	w.wantOutput("compare", ": 0 objects")
}

// TestPullTriesEverySource makes only the first source's replies malformed.
func TestPullTriesEverySource(t *testing.T) {
	t.Parallel()
	for _, pool := range []string{"size=3", "k=2"} {
		w := &world{t: t}
		w.doAll("cluster 3 "+pool, "stop 0", "map down 0", "wait 1s", "write c1 a intact")
		w.rejectPushes("a", 1)
		w.doAll("map up 0", "wait 2s")
		w.wantRejected("", "")
		w.wantOutput("read c1 a", `"intact"`)
	}
}

// TestRejectedFallback checks that a revert does not pass over the newest surviving version because it is rejected.
func TestRejectedFallback(t *testing.T) {
	t.Parallel()
	w := &world{t: t}
	w.doAll("cluster 3 min=1", "write c1 a first", "stop 0", "map down 0", "wait 2s", "write c1 a second",
		"stop 1", "map down 1", "wait 2s", "write c1 a third", "drop 2>* pg push", "map up 0, up 1", "wait 2s",
		"stop 2", "map down 2", "map lost 2", "wait 2s")
	w.rejectPushes("a", 1)
	w.wantOutput("ask pg unfound revert", "rejects an older version")
	w.net.edit = nil
	w.doAll("ask pg unfound revert", "until clean")
	w.wantOutput("read c1 a", `"second"`)
}

// TestRejectedClone checks that operations which need such a clone fail, instead of blocking the intact head.
func TestRejectedClone(t *testing.T) {
	t.Parallel()
	for osd, fails := range map[string][]string{
		"0": {"read c1 a snap=%d", "rollback c1 a %d"},
		"2": {"rollback c1 a %d"},
	} {
		w := &world{t: t}
		w.doAll("cluster 3", "stop "+osd, "map down "+osd, "wait 1s", "write c1 a old")
		clone := fmt.Sprint("a@", w.primary().pg.own.info.LastUpdate)
		w.do("map snap")
		snap := w.newest().Epoch()
		w.do("write c1 a new")
		w.rejectPushes(clone, 0, 1, 2)
		w.doAll("map up "+osd, "wait 2s")
		w.wantRejected("a", "a row needs a key")
		for _, command := range fails {
			w.wantOutput(fmt.Sprintf(command, snap), ": damaged")
		}
		w.wantOutput("write c1 a newer", ": done")
		w.net.edit = nil
		w.do("until clean")
		w.wantOutput(fmt.Sprint("rollback c1 a ", snap), ": done")
	}
}

// TestRejectedUnfinishedClone makes a replica reject the clone that the next write to the head has to complete.
func TestRejectedUnfinishedClone(t *testing.T) {
	t.Parallel()
	w := &world{t: t}
	w.doAll("cluster 3", "keys c1 a 3")
	clone := fmt.Sprint("a@", w.primary().pg.own.info.LastUpdate)
	w.do("map snap")
	w.rejectPushes(clone, 0)
	editPush := w.net.edit
	w.rejectWrites("a", 2)
	editWrite := w.net.edit
	w.net.edit = func(m *message) { editPush(m); editWrite(m) }
	w.do("write c1 a new")
	w.wantOutput("wait 5s", ": damaged")
	w.wantOutput("stat c1 a", "stat a: ")
}

// TestRejectedSourceOfUnfinishedRollback makes a new primary reject the clone whose omap it has to finish copying.
func TestRejectedSourceOfUnfinishedRollback(t *testing.T) {
	t.Parallel()
	w := &world{t: t}
	w.doAll("cluster 3", "stop 0", "map down 0", "wait 1s", "keys c1 a 1010")
	clone := fmt.Sprint("a@", w.primary().pg.own.info.LastUpdate)
	w.do("map snap")
	snap := w.newest().Epoch()
	w.doAll("remove c1 a", "hold 2>1", fmt.Sprint("rollback c1 a ", snap))
	w.rejectPushes(clone, 1, 2)
	w.doAll("map up 0", "release 2>1", "wait 5s")
	w.wantRejected("a", "a row needs a key")
	w.wantOutput("stat c1 a", ": damaged")
	w.wantOutput("discard c1 a", ": damaged")
	w.net.edit = nil
	w.do("until clean")
	w.wantOutput("get c1 a 01009", `""`)
}

// rejectWrites makes the sub-writes that change an object malformed for some OSDs.
func (w *world) rejectWrites(object string, osds ...osdmap.OSDID) {
	w.net.edit = func(m *message) {
		sub, ok := m.body.(*wire.SubWrite)
		if ok && sub.Object == object && slices.Contains(osds, m.to) && len(sub.Steps) > 0 && !deletes(sub.Steps) {
			sub.Steps[0].Op = 200
		}
	}
}

// TestRejectedWrite makes every write to one object malformed. The writes have to complete through recovery, and must
// not block the ones behind them.
func TestRejectedWrite(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		pool string
		osds []osdmap.OSDID
	}{
		"one replica":  {"size=3", []osdmap.OSDID{2}},
		"all replicas": {"size=3", []osdmap.OSDID{1, 2}},
		"one shard":    {"k=2", []osdmap.OSDID{2}},
	} {
		t.Run(name, func(t *testing.T) {
			w := &world{t: t}
			w.doAll("cluster 3 "+c.pool, "write c1 a 0")
			w.rejectWrites("a", c.osds...)
			var got []string
			for _, command := range []string{"write c1 a 1", "write c1 a 2", "write c1 b 1", "wait 5s"} {
				got = append(got, w.do(command)...)
			}
			if strings.Count(strings.Join(got, ""), ": done") != 3 {
				t.Fatalf("not all writes are done: %q", got)
			}
			w.wantRejected("", "")
			w.wantOutput("compare", ": 2 objects")
		})
	}
}

// TestWriteBehindRejectedOne checks that a member does not apply a write to an object whose previous write it is about
// to log without applying it.
func TestWriteBehindRejectedOne(t *testing.T) {
	t.Parallel()
	w := &world{t: t}
	w.doAll("cluster 3", "write c1 a 0", "disk 2 hold")
	w.rejectWrites("a", 2)
	w.do("append c1 a 1")
	w.net.edit = nil
	w.doAll("append c1 a 2", "wait 2s", "disk 2 go")
	w.wantOutput("read c1 a", "012")
	w.wantOutput("compare", "3 equal copies")
}

// TestWriteAheadOfRejectedOne delays the acknowledgement of a write until the member has logged the next one without
// applying it. That acknowledgement says that the object is missing, but not which version the member needs.
func TestWriteAheadOfRejectedOne(t *testing.T) {
	t.Parallel()
	for _, rejectsResend := range []bool{false, true} {
		w := &world{t: t}
		w.doAll("cluster 3", "write c1 a 0", "disk 2 hold", "append c1 a 1")
		w.rejectWrites("a", 2)
		if w.do("append c1 a 2"); !rejectsResend {
			w.net.edit = nil
		}
		w.doAll("wait 2s", "disk 2 go", "wait 2s")
		w.wantOutput("read c1 a", "012")
		w.wantOutput("compare", "3 equal copies")
	}
}

// TestRejectedWriteAndPush makes the pushes malformed too. The write's outcome is then unknown, and the PG serves the
// other objects.
func TestRejectedWriteAndPush(t *testing.T) {
	t.Parallel()
	for _, pool := range []string{"size=3", "k=2"} {
		w := &world{t: t}
		w.do("cluster 3 " + pool)
		w.rejectWrites("a", 2)
		editWrite := w.net.edit
		w.net.edit = func(m *message) {
			if p, ok := m.body.(*wire.PGPush); ok {
				p.Rows = []wire.Pair{{}}
			}
			editWrite(m)
		}
		w.do("write c1 a 1")
		w.wantOutput("wait 5s", ": forgotten")
		w.wantRejected("a", "a row needs a key")
		w.wantOutput("write c1 b 1", ": done")
		w.wantOutput("remove c1 a", ": done")
		w.do("until clean")
		w.wantOutput("compare", ": 1 object")
	}
}

// TestWriteThatTooFewShardsAccept checks that a write is reported and resent whole if its object could not be decoded.
func TestWriteThatTooFewShardsAccept(t *testing.T) {
	t.Parallel()
	w := &world{t: t}
	w.do("cluster 3 k=2")
	w.rejectWrites("a", 1, 2)
	w.doAll("write c1 a 1", "wait 5s")
	w.wantRejected("a", "step 0")
	w.net.edit = nil
	w.wantOutput("wait 2s", ": done")
	w.wantRejected("", "")
}
