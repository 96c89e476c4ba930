package balance

import (
	"fmt"
	"slices"
	"testing"

	"zeph/pkg/osdmap"
)

func anyPG(osdmap.PGID) bool { return true }

// kept returns the cluster after a change, the monitors' review of its upmaps, and Keep.
func kept(t *testing.T, old Input, change string) Input {
	t.Helper()
	in := old.imagine(change)
	in = in.apply(Review(in.Table))
	in = in.apply(Keep(old.Table, in, Options{}, anyPG))
	if illegal := Review(in.Table); len(illegal) > 0 {
		t.Fatalf("after %q, Keep has made illegal upmaps: %v", change, illegal)
	}
	return in
}

// leavers returns the OSD of each replica in old that no longer belongs there.
func (in Input) leavers(old Input) (ids []osdmap.OSDID) {
	for pg, was := range old.each {
		now, _ := in.Table.PG(pg)
		for _, id := range was.ActingMembers() {
			if !slices.Contains(now.Up, id) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

func TestKeepMovesOnlyWhatMust(t *testing.T) {
	t.Parallel()
	old := evened(small, 1)
	if moved := kept(t, old, joinLike(old)).leavers(old); len(moved) > 0 {
		t.Errorf("after a join, replicas leave %v", moved)
	}
	out := Eval(old).Groups[0].Fullest
	moved := kept(t, old, fmt.Sprint("osd out ", out.ID)).leavers(old)
	if !slices.Equal(moved, repeat(out.PGs, out.ID)) {
		t.Errorf("after %v with %d replicas is out, replicas leave %v", out.ID, out.PGs, moved)
	}
}

func TestKeepDropsMovesThatHaveNotStarted(t *testing.T) {
	t.Parallel()
	even := evened(small, 1)
	id := Eval(even).Groups[0].Fullest.ID
	draining := even.imagine(fmt.Sprint("osd out ", id)).withDataOf(even)
	if moved := kept(t, draining, fmt.Sprint("osd in ", id)).leavers(even); len(moved) > 0 {
		t.Errorf("after an undo, replicas leave %v", moved)
	}
}
