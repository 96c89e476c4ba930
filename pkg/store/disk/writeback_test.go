package disk

import (
	"slices"
	"testing"
)

func TestWriteback(t *testing.T) {
	var written []extent
	proceed := make(chan struct{})
	w := &writeback{write: func(e extent) {
		<-proceed
		written = append(written, e)
	}}

	// A small working set stays in the cache, however often it is overwritten.
	for range 3 {
		w.add(between(1, dirtyBlocks))
	}
	if w.running {
		t.Fatal("a writeback has started below the limit")
	}

	// One more block starts a writeback, which does not block the writer. Each slice has the same number of blocks.
	const far = 1 << 30
	w.add(extent{far, 1})
	close(proceed)
	w.background.Wait()
	want := []extent{between(1, 257), between(257, 513), between(513, 769), between(769, far+1)}
	if !slices.Equal(written, want) {
		t.Fatalf("wrote back %v, want %v", written, want)
	}

	// A checkpoint takes whatever is left.
	written = nil
	w.add(extent{7, 2})
	reports := 0
	w.flush(func() { reports++ })
	if !slices.Equal(written, []extent{{7, 2}}) || reports != 1 || len(w.dirty) > 0 {
		t.Errorf("the checkpoint wrote back %v, reported progress %d times and left %v", written, reports, w.dirty)
	}
}
