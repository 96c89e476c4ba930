package storetest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// DamagedCopy opens a copy of a store with one bit flipped. The seed selects the bit, and the result "where" describes
// its location. DamagedCopy may return an error if the copy cannot be opened.
type DamagedCopy func(t *testing.T, seed uint64) (copied *Subject, where string, err error)

// Rot simulates bit rot. It fills a store, makes many copies with one bit flipped in each, and writes to every copy
// that can still be opened. Data that was readable after the bit flip must be unaffected by those writes.
//
// The leave callback must close the store and return a function that opens corrupt copies of it.
func Rot(t *testing.T, open Open, leave func(t *testing.T, s *Subject) DamagedCopy, seeds int) {
	f := &fixture{t, open(t, Options{})}
	r := &rot{}
	r.fill(f)
	whole := r.look(f)
	if slices.Contains(slices.Collect(maps.Values(whole)), "") {
		t.Fatalf("some data cannot be read before the corruption: %v", whole)
	}
	openCopy := leave(t, f.Subject)
	refused, hurt := 0, 0
	for seed := range uint64(seeds) {
		copied, where, err := openCopy(t, seed)
		if err != nil {
			refused++
			t.Logf("seed %d, %s: %v", seed, where, err)
			continue
		}
		c := &fixture{t, copied}
		intact := r.look(c)
		for name, is := range intact {
			if is != whole[name] {
				delete(intact, name)
				hurt++
				t.Logf("seed %d, %s: hurt: %s", seed, where, name)
			}
		}
		if !r.write(c, rng(int(seed))) {
			t.Logf("seed %d, %s: the store failed at a write", seed, where)
			c.Reopen(t)
			if !r.write(c, rng(int(seed))) {
				t.Errorf("seed %d, %s: the store failed again", seed, where)
				continue
			}
		}
		for again := range 2 {
			if again > 0 {
				c.Reopen(t)
			}
			now := r.look(c)
			for name, was := range intact {
				if now[name] != was {
					t.Errorf("seed %d, %s: %s was intact, and now is %.60q; opened again: %v", seed, where, name, now[name], again > 0)
				}
			}
		}
		if wrong := r.undo(c); wrong != nil {
			t.Errorf("seed %d, %s: %v", seed, where, wrong)
		}
		if err := c.Store.Close(); err != nil {
			t.Errorf("seed %d, %s: close: %v", seed, where, err)
		}
	}
	t.Logf("%d bits: %d copies did not open, %d items were corrupt in the others", seeds, refused, hurt)
	if refused > seeds/10 {
		t.Errorf("%d of %d copies did not open", refused, seeds)
	}
}

// rot is the state of a bit rot test. It holds the keys of the objects that rot.write never modifies.
type rot struct{ keys []store.Key }

const (
	rotObjects = 300
	rotShards  = 20
	rotPGs     = 4 // number of PGs in pool 1; the test appends log entries to the first two
)

func rotKey(name string, i int) store.Key {
	return store.Key{Pool: 1, Hash: uint32(i) * 0x9e3779b9, Name: fmt.Sprint(name, i)}
}

// fill creates objects of various sizes, plus PG logs and key-value pairs. It then removes some objects, so that the
// store has free pages.
func (r *rot) fill(f *fixture) {
	draw := rng(1)
	f.do(func(t *store.Txn) {
		for seed := range uint32(rotPGs) {
			t.MakePG(osdmap.PGID{Pool: 1, Seed: seed}, rotPGs)
		}
	})
	for i := range rotObjects {
		k, pg := rotKey("object ", i), osdmap.PGID{Pool: 1, Seed: uint32(i % rotPGs)}
		f.do(func(t *store.Txn) {
			t.Write(k, 0, draw.bytes(1+draw.below(300)*draw.below(2)+draw.below(40_000)*(i%8/7)))
			t.SetAttr(k, "a", draw.bytes(20))
			t.SetOmap(k, store.Row{Key: "1", Value: draw.bytes(30)}, store.Row{Key: "2"})
			t.AppendLog(pg, store.LogEntry{Version: version(1, i+1), Entry: draw.bytes(100)})
			t.SetRows(pg, store.Row{Key: fmt.Sprint("row ", i), Value: draw.bytes(50)})
			t.SetInfo(pg, draw.bytes(60))
			if i%3 == 2 {
				t.Remove(rotKey("object ", i-1))
			}
		})
		if i%3 != 1 {
			r.keys = append(r.keys, k)
		}
	}
	r.share(f)
}

// rotShard returns the key of a shard that has a clone and a kept write, along with its PG and its data before that
// write.
func rotShard(i int) (store.Key, osdmap.PGID, []byte) {
	k := rotKey("shard ", i)
	return k, osdmap.PGID{Pool: 1, Seed: k.Hash % rotPGs}, pattern(uint64(i), 5000)
}

// share creates the shards that rotShard describes.
func (r *rot) share(f *fixture) {
	for i := range rotShards {
		k, pg, data := rotShard(i)
		f.do(func(t *store.Txn) {
			t.WriteFull(k, data)
			t.SetOmap(k, store.Row{Key: "1", Value: []byte("old")})
			t.SetShardVersion(k, version(1, 1), 0, 1)
			t.Clone(k, cloneOf(k, 1))
		})
		f.do(func(t *store.Txn) {
			t.Keep(pg, version(2, i))
			t.Write(k, 10, []byte("new"))
			t.SetOmap(k, store.Row{Key: "1", Value: []byte("new")})
			t.SetShardVersion(k, version(2, i), 0, 1)
		})
		r.keys = append(r.keys, k, cloneOf(k, 1))
	}
}

// undo reverts all kept writes. It returns an error if a shard then reports its old version but does not have its old
// content.
func (r *rot) undo(f *fixture) error {
	for i := range rotShards {
		k, pg, want := rotShard(i)
		_ = f.submit(func(t *store.Txn) { t.Undo(pg, store.Version{}) }) // may fail if the flipped bit is in the PG's key
		data, info, err := f.Store.Read(nil, k, 0, store.MaxObject)
		rows, _, rowsErr := f.Store.Omap(k, "1", store.AfterRow("1"), 0)
		if err != nil || rowsErr != nil || info.Version != version(1, 1) {
			continue
		}
		if differ(data, want) >= 0 || (len(rows) > 0 && string(rows[0].Value) != "old") {
			return fmt.Errorf("%v has the wrong content after an undo", k)
		}
	}
	return nil
}

// look reads all the data that the test never modifies. Unreadable items map to an empty value.
func (r *rot) look(f *fixture) map[string]string {
	seen := map[string]string{}
	note := func(name string, err error, what ...any) {
		seen[name] = fmt.Sprint(what...)
		if err != nil {
			seen[name] = ""
		}
	}
	for _, k := range r.keys {
		data, info, err := f.Store.Read(nil, k, 0, store.MaxObject)
		attrs, _, attrsErr := f.Store.Attrs(k)
		rows, more, rowsErr := f.Store.Omap(k, "", "", 0)
		note(k.String(), errors.Join(err, attrsErr, rowsErr), info, store.Digest(0, data), attrs, rows, more)
	}
	for seed := uint32(rotPGs / 2); seed < rotPGs; seed++ {
		pg := osdmap.PGID{Pool: 1, Seed: seed}
		state, err := f.Store.PG(pg)
		note(fmt.Sprint("info of ", pg), err, state.Info, state.Head)
		rows, more, err := f.Store.Rows(pg, "", "", 0)
		note(fmt.Sprint("rows of ", pg), err, rows, more)
		log, more, err := f.Store.LogAfter(pg, store.Version{}, 0)
		note(fmt.Sprint("log of ", pg), err, log, more)
	}
	return seen
}

// write adds and removes objects throughout the store, and appends to logs. It returns false if the
// store has failed.
func (r *rot) write(f *fixture, draw rng) bool {
	for i := range 60 {
		k, pg := rotKey("new ", draw.below(1000)), osdmap.PGID{Pool: 1, Seed: uint32(i % 2)}
		err := f.submit(func(t *store.Txn) {
			t.WriteFull(k, draw.bytes(1+draw.below(9_000)))
			t.SetOmap(k, store.Row{Key: "x", Value: draw.bytes(100)})
			t.SetRows(pg, store.Row{Key: fmt.Sprint("row ", draw.below(rotObjects))})
			t.AppendLog(pg, store.LogEntry{Version: version(2, i+1), Entry: draw.bytes(200)})
			t.Remove(rotKey("new ", draw.below(1000)))
		})
		if errors.Is(err, store.ErrDead) {
			return false
		}
	}
	return true
}
