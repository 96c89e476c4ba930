package pg

import (
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
)

func TestOriginalKey(t *testing.T) {
	t.Parallel()
	pool := &osdmap.Pool{ID: 1, ObjectHash: osdmap.HashRJenkins}
	hash := placement.Object{Name: "cat.jpg", Namespace: "ns"}.Hash(pool)
	original := store.Key{Pool: 1, Hash: hash, Namespace: "ns", Name: "cat.jpg"}
	for _, tt := range []struct {
		hash     uint32
		ns, name string
		found    bool
	}{
		{hash, "ns", "cat.jpg", true},
		{hash ^ 0x101, "ns", "cat.jpg", true},
		{hash ^ 4, "ns", "bat.jpg", true},
		{hash, "Ns", "cat.jpG", true},
		{hash, "ns", "CAT.jpg", false},
	} {
		k := store.Key{Pool: 1, Hash: tt.hash, Namespace: tt.ns, Name: tt.name}
		if got := originalKey(k, pool); tt.found && got != original || !tt.found && got != k {
			t.Errorf("%v: got %v", k, got)
		}
	}
}
