package journal

import (
	"bytes"
	"errors"
	"slices"
	"syscall"
	"testing"
)

// TestFullDisk writes to a journal that has no space to grow. The journal must reuse its segments after Trim, but still
// create a segment for a batch that is too large for the existing ones.
func TestFullDisk(t *testing.T) {
	cfg := small
	cfg.HasSpace = func(int64) bool { return false }
	dir := create(t, cfg)
	j, _ := reopen(t, dir, cfg, 0)
	full := 0
	for range 50 {
		err := j.Append(append(j.Begin(), "a batch"...))
		if errors.Is(err, syscall.ENOSPC) {
			full++
			j.Trim(j.Last())
			add(t, j, "a batch")
		} else if err != nil {
			t.Fatal(err)
		}
	}
	if full == 0 || j.Size() != 2*small.Segment {
		t.Errorf("the journal was full %d times, and takes %d bytes", full, j.Size())
	}
	last, large := j.Last(), string(bytes.Repeat([]byte("large"), 10_000))
	add(t, j, large)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	j, got := reopen(t, dir, cfg, last)
	if !slices.Equal(got, []string{large}) {
		t.Errorf("replayed %d batches", len(got))
	}
	_ = j.Close()
}
