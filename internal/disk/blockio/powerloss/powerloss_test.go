package powerloss

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

// TestLeave checks that a simulated power failure preserves all synced writes and an arbitrary subset of the unsynced
// ones.
func TestLeave(t *testing.T) {
	dir := t.TempDir()
	r := New(dir)
	name := filepath.Join(dir, "f")
	r.Resized(name, 4*sector)
	r.Wrote(name, 0, bytes.Repeat([]byte("a"), 2*sector))
	r.Synced(name)
	r.Mark(7)
	r.Wrote(name, sector, bytes.Repeat([]byte("b"), 2*sector))
	r.Mark(8)
	seen := map[string]bool{}
	draw := rand.New(rand.NewPCG(1, 1))
	for range 200 {
		left := t.TempDir()
		mark, err := r.Leave(left, r.Len()-1, draw)
		if err != nil || mark != 7 {
			t.Fatalf("mark %d, %v", mark, err)
		}
		got, err := os.ReadFile(filepath.Join(left, "f"))
		if err != nil || len(got) < 2*sector || got[0] != 'a' {
			t.Fatalf("%d bytes, %v: what was synced is lost", len(got), err)
		}
		got = append(got, make([]byte, sector)...)
		seen[string([]byte{got[sector], got[2*sector]})] = true
	}
	for _, want := range []string{"a\x00", "b\x00", "ab", "bb"} {
		if !seen[want] {
			t.Errorf("no power failure leaves %q: %v", want, seen)
		}
	}
}

// TestLeaveCommit checks that a bbolt commit either completes or leaves its meta pages unchanged.
func TestLeaveCommit(t *testing.T) {
	dir := t.TempDir()
	r, name, page := New(dir), filepath.Join(dir, "db"), os.Getpagesize()
	for _, content := range []string{"old", "new"} {
		if err := os.WriteFile(name, bytes.Repeat([]byte(content), 2*page), 0o644); err != nil {
			t.Fatal(err)
		}
		r.Committing(name)
		r.Committed(name)
	}
	draw, complete := rand.New(rand.NewPCG(1, 1)), 0
	for range 100 {
		left := t.TempDir()
		if _, err := r.Leave(left, 3, draw); err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(filepath.Join(left, "db"))
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Equal(got, bytes.Repeat([]byte("new"), 2*page)) {
			complete++
		} else if !bytes.Equal(got[:2*page], bytes.Repeat([]byte("old"), 2*page)[:2*page]) {
			t.Fatal("the meta pages changed before the commit was complete")
		}
	}
	if complete == 0 || complete == 100 {
		t.Errorf("%d of 100 commits are complete", complete)
	}
}
