package mon

import (
	"fmt"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// withFlags returns the state after one epoch for each flag. A map's creation time depends only on its epoch.
func withFlags(st *State, flags ...osdmap.Flags) *State {
	for _, flag := range flags {
		c := st.m.Next(0)
		c.SetFlags = flag
		st = must(st.apply(must(st.EntryFor(c))))
	}
	return st
}

func trimmedTo(st *State, e osdmap.Epoch) *State {
	return must(st.apply((&entry{Base: st.version, Trim: e}).encode()))
}

// recoveredFrom recovers own from an OSD that has the maps of another state.
func recoveredFrom(own, osd *State) *State {
	k := &wire.Kept{FSID: osd.m.FSID(), Base: must(osd.base.Encode()), Changes: osd.changes.slice(), Newest: osd.Epoch()}
	maps := must(Rebuild(k.FSID, []Source{{Name: "osd.0", Kept: k}}))
	return must(Recover(own, &Recovery{OSDs: maps})).(*State)
}

// TestDigestsAreKept checks the digest of every epoch after each operation that rebuilds the monitors' history.
func TestDigestsAreKept(t *testing.T) {
	t.Parallel()
	early := withFlags(createdState(t), osdmap.FlagNoOut, osdmap.FlagNoDown)
	all := withFlags(early, osdmap.FlagNoUp, 0)
	trimmed := trimmedTo(all, 3)
	sameTimes := trimmedTo(withFlags(createdState(t), 0, 0, 0, 0, 0, 0), 7)

	var old snapshot
	if err := decMode.Unmarshal(mustEncode(t, trimmed), &old); err != nil {
		t.Fatal(err)
	}
	old.Digests = nil

	for _, c := range []struct {
		name  string
		st    *State
		first osdmap.Epoch // the oldest epoch with a digest
	}{
		{"trim", trimmed, 1},
		{"snapshot of release 0.7", must(Machine().Decode(must(encMode.Marshal(&old)))).(*State), 3},
		{"recovery", must(Recover(trimmed, &Recovery{})).(*State), 1},
		{"recovery of a new monitor from OSDs", recoveredFrom(Machine().New().(*State), trimmed), 3},
		{"recovery of a stale monitor from OSDs", recoveredFrom(early, trimmed), 1},
		{"recovery of another history with the same times", recoveredFrom(sameTimes, trimmed), 3},
	} {
		reloaded := must(Machine().Decode(mustEncode(t, c.st))).(*State)
		for e := range c.st.Epoch() + 2 {
			var want uint64
			if e >= c.first && e <= c.st.Epoch() {
				m, _ := all.MapAt(min(e, all.Epoch())) // a recovery adds only empty changes
				want = m.Digest()
			}
			if c.st.digestAt(e) != want || reloaded.digestAt(e) != want {
				t.Fatalf("%s, epoch %d: got %x, and %x after a restart, want %x",
					c.name, e, c.st.digestAt(e), reloaded.digestAt(e), want)
			}
		}
	}
}

// BenchmarkRestart measures what a monitor computes when it restarts: it decodes a snapshot, and replays a log of 500
// epochs, in each of which one OSD goes down.
func BenchmarkRestart(b *testing.B) {
	for _, osds := range []int32{1000, 10_000} {
		b.Run(fmt.Sprint(osds), func(b *testing.B) {
			st := withOSDsUp(createdState(b), osds)
			snapshot := mustEncode(b, trimmedTo(st, st.Epoch()))
			st = must(Machine().Decode(snapshot)).(*State)
			var log [][]byte
			for id := int32(0); id < osds; id += osds / 500 {
				c := st.m.Next(0)
				c.OSDs[osdmap.OSDID(id)] = osdmap.OSDChange{Down: true}
				entry := must(st.EntryFor(c))
				log = append(log, entry)
				st = must(st.apply(entry))
			}
			for b.Loop() {
				st := must(Machine().Decode(snapshot)).(*State)
				for _, entry := range log {
					st = must(st.apply(entry))
				}
			}
		})
	}
}

// withOSDsUp adds n running OSDs with eight addresses each to a state that has none.
func withOSDsUp(st *State, n int32) *State {
	c := st.m.Next(0)
	c.MaxOSD = &n
	for id := range n {
		boot := &osdmap.Boot{GID: uint64(id) + 1, Store: osdmap.UUID{1, byte(id >> 8), byte(id)}}
		for i := range 8 {
			addr := fmt.Sprintf("tcp://10.0.%d.%d:%d", id>>8, id&255, 6800+i)
			boot.Addrs = append(boot.Addrs, osdmap.Addr{Name: fmt.Sprint("public.", i), Addr: addr})
		}
		c.OSDs[osdmap.OSDID(id)] = osdmap.OSDChange{Create: true, Up: boot}
	}
	return must(st.apply(must(st.EntryFor(c))))
}
