package pg

import (
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// Whatever cursor the client starts from, a listing never returns objects from other PGs, even though the OSD may hold
// stale replicas of them.
func TestListingStaysInItsPG(t *testing.T) {
	t.Parallel()
	st, pool := mem.New(mem.Config{}), &osdmap.Pool{ID: 1, PGNum: 2}
	var txn store.Txn
	for hash, name := range []string{"in PG 0", "in PG 1"} {
		txn.MakePG(osdmap.PGID{Pool: pool.ID, Seed: uint32(hash)}, pool.PGNum)
		txn.Touch(store.Key{Pool: pool.ID, Hash: uint32(hash), Name: name})
	}
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	check(st.Submit(&txn, check))
	for _, c := range []struct {
		seed uint32
		from wire.Cursor
		want int
	}{{1, wire.Cursor{Name: "a"}, 1}, {1, wire.Cursor{Hash: 1, Name: "z"}, 0}, {0, wire.Cursor{Hash: 1}, 0}, {0, wire.Cursor{}, 1}} {
		span := store.SpanOf(osdmap.PGID{Pool: pool.ID, Seed: c.seed}, pool.PGNum)
		query := pageQuery{list: wire.List{All: true, From: c.from}, span: span, pool: *pool}
		page, ok := query.read(st).(*listed)
		if !ok || len(page.reply.Objects) != c.want {
			t.Errorf("PG %d from %+v: %+v; want %d objects", c.seed, c.from, page, c.want)
		}
	}
}
