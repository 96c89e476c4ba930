package disk

import (
	"errors"
	"math"
	"strings"
	"testing"

	"zeph/pkg/store"
)

func TestMapSize(t *testing.T) {
	const gib = 1 << 30
	for _, tt := range []struct {
		index int64
		limit uint64
		want  int
	}{
		{1 << 20, math.MaxUint64, 64 * gib},
		{100 * gib, math.MaxUint64, 400 * gib},
		{1 << 20, 16 * gib, 2 * gib},
		{2 * gib, 16 * gib, 4*gib + mapMargin},
	} {
		if got := mapSize(tt.index, tt.limit); got != tt.want {
			t.Errorf("index of %d bytes, limit %d: %d, want %d", tt.index, tt.limit, got, tt.want)
		}
	}
}

// TestIndexOutgrowsMap checks that when the index outgrows its memory mapping, the store fails with an error that
// advises a restart instead of hanging, and that no data is missing after the restart.
func TestIndexOutgrowsMap(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openNew(t, dir, Config{dirtyLimit: 256 << 10, mapBytes: 1 << 20})
	key := func(n int) store.Key { return store.Key{Hash: uint32(n), Name: "a"} }
	var err error
	written := -1
	for ; err == nil; written++ {
		err = try(s, func(t *store.Txn) { t.SetAttr(key(written+1), "a", make([]byte, 30_000)) })
	}
	if !errors.Is(err, store.ErrDead) || !strings.Contains(err.Error(), "restart the OSD") {
		t.Errorf("after %d writes: %v", written, err)
	}
	_ = s.Close()
	s = reopen(t, dir, Config{})
	for n := range written {
		if _, err := s.Stat(key(n)); err != nil {
			t.Error(err)
		}
	}
}
