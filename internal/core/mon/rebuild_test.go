package mon

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

var rebuiltFSID = osdmap.UUID{1}

// kept returns the osdmaps of an OSD that has stored the given range of epochs. The history argument varies the maps'
// timestamps, to simulate diverged histories.
func kept(t *testing.T, id osdmap.OSDID, from, to osdmap.Epoch, history osdmap.UnixMilli) *wire.Kept {
	t.Helper()
	k := &wire.Kept{FSID: rebuiltFSID, OSD: id, Store: osdmap.UUID{9, byte(id)}, Newest: to}
	m := osdmap.New(rebuiltFSID, 1)
	for m.Epoch() < to {
		c := m.Next(history + osdmap.UnixMilli(m.Epoch()))
		if m.Epoch() == 0 {
			n := int32(3)
			c.MaxOSD, c.Crush = &n, firstCrush()
			for id := range osdmap.OSDID(3) {
				c.OSDs[id] = osdmap.OSDChange{Create: true, Up: &osdmap.Boot{GID: uint64(id) + 1, Store: osdmap.UUID{9, byte(id)}, Addrs: []osdmap.Addr{{Name: "data", Addr: "x"}}}}
			}
		}
		b, err := c.Encode()
		if err != nil {
			t.Fatal(err)
		}
		if m, err = m.Apply(c); err != nil {
			t.Fatal(err)
		}
		if m.Epoch() == from {
			if k.Base, err = m.Encode(); err != nil {
				t.Fatal(err)
			}
		} else if m.Epoch() > from {
			k.Changes = append(k.Changes, b)
		}
	}
	return k
}

func TestRebuild(t *testing.T) {
	t.Parallel()
	fine := func(k *wire.Kept) Source { return Source{Name: k.OSD.String(), Kept: k} }
	damaged := kept(t, 1, 2, 9, 0)
	damaged.Changes, damaged.Damage = damaged.Changes[:3], "read change 6: damaged"
	foreign := kept(t, 2, 2, 9, 0)
	foreign.FSID = osdmap.UUID{2}
	for _, c := range []struct {
		name    string
		sources []Source
		// Either the chosen epoch, the newest epoch seen and the missing OSDs, or a substring of the expected error.
		want string
	}{
		{"the newest counts", []Source{fine(kept(t, 0, 1, 4, 0)), fine(kept(t, 1, 3, 9, 0)), fine(kept(t, 2, 2, 8, 0))}, "9 9 []"},
		{"one was away since before the oldest map", []Source{fine(kept(t, 0, 1, 4, 0)), fine(kept(t, 1, 6, 9, 0))}, "9 9 [osd.2]"},
		{"the newest map of one is damaged", []Source{fine(kept(t, 0, 1, 7, 0)), fine(damaged)}, "7 9 [osd.2]"},
		{"only the damaged one is left", []Source{fine(damaged)}, "5 9 [osd.0 osd.2]"},
		{"one cannot be read at all", []Source{{Name: "x", Err: fmt.Errorf("no store")}, fine(kept(t, 2, 1, 7, 0))}, "7 7 [osd.0 osd.1]"},
		{"none has a map", []Source{{Name: "x", Err: fmt.Errorf("no store")}, fine(&wire.Kept{FSID: rebuiltFSID})}, "no OSD has a readable map\nx: no store"},
		{"another cluster", []Source{fine(kept(t, 0, 1, 7, 0)), fine(foreign)}, "osd.2 belongs to cluster 02000000"},
		{"another history", []Source{fine(kept(t, 0, 1, 7, 0)), fine(kept(t, 1, 1, 9, 50))}, "osd.0 and osd.1 have different maps for epoch 7"},
		{"the later history is named", []Source{fine(kept(t, 0, 1, 7, 10)), fine(kept(t, 1, 1, 9, 50)), fine(kept(t, 2, 1, 8, 50))},
			"osd.0 and osd.1 have different maps for epoch 7, so some came from monitors with an old state; " +
				"if the monitors' clocks were right: to return to the original history, leave out osd.1, osd.2. Stop"},
		{"another history before the oldest map", []Source{fine(kept(t, 0, 1, 4, 50)), fine(kept(t, 1, 6, 9, 0))}, "osd.0 and osd.1 have different maps"},
	} {
		r, err := Rebuild(rebuiltFSID, c.sources)
		var got string
		if err != nil {
			got = err.Error()
		} else {
			got = fmt.Sprint(r.Epoch, r.Seen, r.Missing)
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

// TestRecoverFromOSDs checks the osdmaps after the monitors are recovered from the OSDs. Starting from its own newest
// map, each OSD must be able to apply the incrementals in order, up to an epoch that no OSD has seen before.
func TestRecoverFromOSDs(t *testing.T) {
	t.Parallel()
	newest := kept(t, 1, 2, 9, 0)
	newest.Settings = &wire.AllSettings{Version: 4, Set: []wire.SetFor{{Who: "global", Name: "osd_max_backfills", Value: "5"}}}
	newest.Monmap = wire.Monmap{Version: 7, Mons: []wire.MonInfo{{Name: "a", Store: osdmap.UUID{3}}, {Name: "b", Store: osdmap.UUID{4}}}}
	old := kept(t, 0, 2, 5, 0)
	r, err := Rebuild(rebuiltFSID, []Source{{Name: "0", Kept: old}, {Name: "1", Kept: newest}})
	if err != nil {
		t.Fatal(err)
	}
	me := Mon{Name: "a", Store: osdmap.UUID{5}, Control: "tcp://h:1"}
	recovered, err := Recover(Machine().New(), &Recovery{Mon: me, Without: r.Mons, Time: 99, OSDs: r})
	if err != nil {
		t.Fatal(err)
	}
	b, err := Machine().Encode(recovered)
	if err != nil {
		t.Fatal(err)
	}
	if recovered, err = Machine().Decode(b); err != nil {
		t.Fatal(err)
	}
	st := recovered.(*State)
	if st.Epoch() != 9+recoveryGap || st.monsVersion != 7+recoveryGap || !slices.Equal(st.mons, []Mon{me}) {
		t.Errorf("epoch %d, monmap %d, %v", st.Epoch(), st.monsVersion, st.mons)
	}
	if !st.Excludes(MemberID("a", osdmap.UUID{3})) || !st.Excludes(MemberID("b", osdmap.UUID{4})) || st.Excludes(MemberID("a", me.Store)) {
		t.Errorf("excluded: %v", st.excluded)
	}
	if set := st.setFor("osd_max_backfills", "osd.1", "osd", global); set != "5" || st.configVersion <= 4 {
		t.Errorf("osd_max_backfills is %q, version %d", set, st.configVersion)
	}
	h, err := historyOf(old)
	if err != nil {
		t.Fatal(err)
	}
	m := h.newest
	for m.Epoch() < st.Epoch() {
		change, ok := st.Change(m.Epoch() + 1)
		if !ok {
			t.Fatalf("no change after epoch %d", m.Epoch())
		}
		if m, err = applied(m, change); err != nil {
			t.Fatal(err)
		}
	}
	if !sameMap(m, st.Map()) {
		t.Error("after applying all changes, an OSD has another map than the monitors")
	}

	// Repeat with monitor directories whose own maps are older, and then newer, than the OSDs' maps.
	again, err := Recover(recovered, &Recovery{Mon: me, Time: 100, OSDs: r})
	if err != nil {
		t.Fatal(err)
	}
	if e := again.(*State).Epoch(); e != 9+2*recoveryGap {
		t.Errorf("the monitor's own maps are newer, but the next recovery continues at epoch %d", e)
	}
}

// TestRecoveryOvertakesStaleOne checks that a recovery from the OSDs into a new directory gets well past the epochs of
// an earlier recovery from a stale state, because clients may have those.
func TestRecoveryOvertakesStaleOne(t *testing.T) {
	t.Parallel()
	r, err := Rebuild(rebuiltFSID, []Source{{Name: "0", Kept: kept(t, 0, 2, 6, 0)}})
	if err != nil {
		t.Fatal(err)
	}
	stale, errStale := Recover(&State{base: r.maps.base, m: r.maps.base, changes: listFrom[[]byte](3)}, &Recovery{})
	rebuilt, err := Recover(Machine().New(), &Recovery{OSDs: r})
	if errStale != nil || err != nil {
		t.Fatal(errStale, err)
	}
	if a, b := stale.(*State).Epoch(), rebuilt.(*State).Epoch(); b < a+100 {
		t.Errorf("the stale monitor starts at epoch %d, and the rebuilt one at %d", a, b)
	}
}

// TestRecoverStaleFromOSDs recovers a monitor from the OSDs after it has trimmed its maps beyond theirs. It keeps its own
// history only if that includes the OSDs' newest map.
func TestRecoverStaleFromOSDs(t *testing.T) {
	t.Parallel()
	recoverFrom := func(st core.State, to osdmap.Epoch) *State {
		t.Helper()
		r, err := Rebuild(rebuiltFSID, []Source{{Name: "0", Kept: kept(t, 0, 2, to, 10)}})
		if err == nil {
			st, err = Recover(st, &Recovery{Mon: Mon{Name: "a"}, Time: 99, OSDs: r})
		}
		if err != nil {
			t.Fatal(err)
		}
		return st.(*State)
	}
	stale := recoverFrom(Machine().New(), 5)
	if err := stale.applyMap(&entry{Trim: 500}); err != nil {
		t.Fatal(err)
	}
	b, err := Machine().Encode(stale)
	if err != nil {
		t.Fatal(err)
	}
	decoded, err := Machine().Decode(b)
	if err != nil {
		t.Fatal(err)
	}
	if st := recoverFrom(decoded, 5); st.base.Epoch() != 500 || st.madeAt(5) != 14 || st.unconfirmed() != 5 {
		t.Errorf("nothing was lost: oldest map %d, epoch 5 created at %d, unconfirmed after %d", st.base.Epoch(), st.madeAt(5), st.unconfirmed())
	}
	if st := recoverFrom(decoded, 6); st.base.Epoch() != 2 || st.madeAt(6) != 15 || st.Epoch() <= stale.Epoch() || st.unconfirmed() != 6 {
		t.Errorf("epoch 6 was lost: maps %d to %d, epoch 6 created at %d, unconfirmed after %d", st.base.Epoch(), st.Epoch(), st.madeAt(6), st.unconfirmed())
	}
}

// TestHistoriesDifferWithSlowClock checks that two maps for one epoch get different creation times, even though the
// monitors' clock is behind their state.
func TestHistoriesDifferWithSlowClock(t *testing.T) {
	t.Parallel()
	st := &State{time: 1_000_000, m: osdmap.New(rebuiltFSID, 1_000_000), changes: listFrom[[]byte](1), lines: listFrom[wireLine](1)}
	a, b := newDraft(st, 500, farBehind).c.Modified, newDraft(st, 507, farBehind).c.Modified
	if a == b || min(a, b) < st.time {
		t.Errorf("drafts at %d and %d", a, b)
	}
	recoverAt := func(now osdmap.UnixMilli) osdmap.UnixMilli {
		next, err := Recover(st, &Recovery{Time: now})
		if err != nil {
			t.Fatal(err)
		}
		return next.(*State).m.Modified()
	}
	if a, b := recoverAt(500), recoverAt(507); a == b || min(a, b) < st.time {
		t.Errorf("recoveries at %d and %d", a, b)
	}
}
