package pg

import "testing"

// TestShardMemoryIsReleased ends reads and writes that hold or await memory for shards. No time passes meanwhile.
func TestShardMemoryIsReleased(t *testing.T) {
	t.Parallel()
	for _, ending := range []string{"release *>0", "map down 2", "map raw 1,2,0", "map remove"} {
		w := &world{t: t}
		w.doAll("cluster 3 k=2 size=3 min=2 gather=10000", "fill c1 a 20000", "hold *>0")
		m := w.primary().pg.cfg.Shards
		w.doAll("read c1 a", "read c2 a", "fill c1 b 40000", "fill c2 c 40000")
		if len(m.reads.waiting) == 0 || len(m.writes.waiting) == 0 {
			t.Fatalf("the memory is not used up: %+v", m)
		}
		w.do(ending)
		if m.reads.used+m.writes.used != 0 || len(m.reads.waiting)+len(m.writes.waiting) != 0 {
			t.Errorf("after %q: %+v", ending, m)
		}
	}
}
