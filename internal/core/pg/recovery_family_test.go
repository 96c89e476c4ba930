package pg

import (
	"fmt"
	"testing"

	"zeph/pkg/store"
)

// TestRecoveredClonesShareBlocks recovers an object with many clones in every way. The replica must end up as small as
// its source, and may hold only one more copy of the object on the way.
func TestRecoveredClonesShareBlocks(t *testing.T) {
	t.Parallel()
	const snapshots = 12
	for name, c := range map[string]struct {
		osd           int // the OSD that receives the object
		options       string
		before, after []string // commands around the snapshots
	}{
		"push":     {2, "", []string{"stop 2", "map down 2"}, []string{"map up 2"}},
		"pull":     {0, "", []string{"stop 0", "map down 0"}, []string{"auto temp off", "map up 0"}},
		"backfill": {3, "log=2", nil, []string{"map raw 0,1,3"}},
		"repair":   {2, "", nil, []string{"rot 2 a 2", "ask pg repair"}},
	} {
		for _, shape := range []struct {
			options string
			size    int
		}{{"push=8192", 32 << 10}, {"", 32 << 10}, {"bundles", 32 << 10}, {"bundles", 15 << 10}} {
			t.Run(fmt.Sprint(name, shape), func(t *testing.T) {
				w := &world{t: t}
				run := func(commands ...string) {
					for _, command := range commands {
						w.do(command)
					}
				}
				run(fmt.Sprint("cluster 4 ", c.options, " ", shape.options), fmt.Sprint("fill c1 a ", shape.size))
				run(append(c.before, "wait 1s")...)
				for i := range snapshots {
					run("map snap")
					w.wantOutput([]string{"append c1 a line", fmt.Sprint("writeat c1 a 5000 ", i)}[i%2], "done")
				}
				target := w.osds[c.osd]
				run(fmt.Sprint("disk ", c.osd, " hold"))
				run(c.after...)
				for range 1000 {
					from, to := store.SpanOf(thePG, 1).TempBounds()
					if temps, _, _ := target.store.List(from, to, 0); len(temps) > 1 {
						t.Fatalf("%d copies are being assembled at once", len(temps))
					}
					if run("wait 50ms"); target.store.Pending() == 0 && w.primary().pg.State() == "active+clean" {
						break
					}
					run(fmt.Sprint("disk ", c.osd, " step"))
				}
				run(fmt.Sprint("disk ", c.osd, " go"), "wait 1s", "until clean")
				if got, want := fmt.Sprint(w.do("compare")), fmt.Sprintf("[3 equal copies: %d objects]", snapshots+1); got != want {
					t.Fatalf("got %s, want %s", got, want)
				}
				if got, source := target.store.Stats().Used, w.osds[1].store.Stats().Used; got > source+store.BlockSize {
					t.Errorf("the replica takes %d bytes, and its source %d", got, source)
				}
			})
		}
	}
}

// TestClientJumpsTheTurn checks that a client does not wait for the background transfers of an object's other clones.
func TestClientJumpsTheTurn(t *testing.T) {
	w := &world{t: t}
	w.do("cluster 3")
	rec := &w.osds[0].pg.pri.recovery
	var last *transfer
	for seq := range 3 {
		last = &transfer{key: store.Key{Name: "a", Clone: store.Version{Epoch: 1, Seq: uint64(seq + 1)}}}
		rec.addTransfer(last)
		rec.takeTurn(last)
	}
	if rec.takeTurn(last) {
		t.Fatal("two clones are copied at once")
	}
	if rec.jumpTurn(last.key); len(rec.resumed) != 1 || !rec.takeTurn(last) {
		t.Error("the client waits for the other clones")
	}
}
