package softstate

import (
	"testing"

	"pgregory.net/rapid"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// TestLowestCleanEpoch applies random PG reports, and checks the tracked lowest clean epoch against a full scan of all
// PGs.
func TestLowestCleanEpoch(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		var c cleanEpochs
		pgs := map[int]*PG{}
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			id := rapid.IntRange(0, 5).Draw(t, "pg")
			next := &PG{PGStat: wire.PGStat{Clean: osdmap.Epoch(rapid.IntRange(0, 12).Draw(t, "clean"))}}
			if rapid.Bool().Draw(t, "gone") {
				next = nil
			}
			c.replace(pgs[id], next)
			if pgs[id] = next; next == nil {
				delete(pgs, id)
			}
			newest := osdmap.Epoch(rapid.IntRange(0, 15).Draw(t, "newest"))
			want := newest
			for _, p := range pgs {
				want = min(want, p.Clean)
			}
			c.raise(newest)
			if got := min(newest, c.lowerBound); c.total != len(pgs) || len(pgs) > 0 && got != want {
				t.Fatalf("%d of %d pgs, lowest %d, want %d", c.total, len(pgs), got, want)
			}
		}
	})
}
