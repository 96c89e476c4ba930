package pg

import (
	"testing"

	"zeph/pkg/store"
)

func TestLoadedAttrsAreBounded(t *testing.T) {
	shared := new(AttrMemory)
	newQueue := func() *queue {
		qu := &queue{env: new(env), objects: map[store.Key]*object{}}
		qu.cfg.Attrs = shared
		return qu
	}
	load := func(qu *queue, size int) bool {
		o := qu.object(store.Key{Hash: uint32(len(qu.objects))})
		return qu.chargeAttrs(o, &projected{attrs: []store.Attr{{Value: make([]byte, size)}}}) == nil
	}
	stuck, healthy := newQueue(), newQueue()
	for i := range maxLoadedAttrs / store.MaxAttrs {
		if !load(stuck, store.MaxAttrs) {
			t.Fatalf("object %d was rejected", i)
		}
	}
	if load(stuck, store.MaxAttrs) || !load(stuck, fewAttrs) {
		t.Error("at the limit, only objects with few attributes must be loaded")
	}
	if !load(healthy, store.MaxAttrs) || load(healthy, store.MaxAttrs) {
		t.Error("at the limit, another PG must load exactly one object")
	}
	stuck.releaseAllAttrs()
	healthy.releaseAllAttrs()
	if shared.used != 0 {
		t.Errorf("%d bytes are left over", shared.used)
	}
}
