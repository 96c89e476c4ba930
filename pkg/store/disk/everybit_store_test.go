package disk

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// This file has the store that TestEveryBit corrupts. Many of its keys are one bit away from a key that is absent,
// belongs to a neighbor, or is written later.

const tinyPage = 512 // bytes; small pages give a few rows a tree with branches

var (
	pgTwo = osdmap.PGID{Pool: 2}

	tinySparse = store.Key{Pool: 1, Hash: 1, Name: "b"}
	tinyClone  = store.Key{Pool: 1, Hash: 1, Name: "b", Clone: tinyVersion(1)}
	tinyHollow = store.Key{Pool: 1, Hash: 1, Name: "c"}
	tinyLater  = store.Key{Pool: 1, Hash: 1, Name: "f"}
	tinyShard  = store.Key{Pool: 2, Name: "s"}
)

func tinyVersion(seq uint64) store.Version { return store.Version{Epoch: 2, Seq: seq} }

func tinyRows(keys ...string) (rows []store.Row) {
	for _, k := range keys {
		rows = append(rows, store.Row{Key: k, Value: []byte(k)})
	}
	return rows
}

// steppedStore is a store without goroutines, so that nothing is purged, migrated or checkpointed behind a test's back.
type steppedStore struct{ *Store }

func openStepped(dir string, checkWhole int64) (steppedStore, error) {
	s, err := openLocked(dir, Config{Size: 4 << 20, checkWhole: checkWhole, mostPurged: 1, mapBytes: 8 << 20})
	return steppedStore{s}, err
}

// apply commits a transaction and runs a checkpoint.
func (s steppedStore) apply(build func(*store.Txn)) error {
	var txn store.Txn
	build(&txn)
	outcomes, err := s.committer.commit([]pending{{txn: &txn}})
	if err := errors.Join(append(outcomes, err)...); err != nil {
		return err
	}
	return s.checkpoints.runLast()
}

func (s steppedStore) drop() error { return errors.Join(s.closeFiles(), unlock(s.lock)) }

// buildTiny creates a closed store with every kind of row.
func buildTiny(t *testing.T, dir string) {
	writeFormat1(t, dir, map[uint32]oldObject{0: {data: []byte("old")}})
	s, err := openStepped(dir, 0)
	must(t, err)
	must(t, s.apply(func(t *store.Txn) {
		t.MakePG(pgTwo, 1)
		for _, group := range []uint64{0, 1, 3} {
			t.Write(tinySparse, group*groupBytes, []byte("data"))
		}
		t.SetAttr(tinySparse, "a", []byte("1"))
		t.SetOmap(tinySparse, tinyRows("b", "h")...)
		t.Truncate(tinyHollow, groupBytes+4)
		t.SetOmap(tinyHollow, tinyRows("h", "x", "y", "z")...)
		t.Write(tinyShard, groupBytes, []byte("then"))
		t.SetOmap(tinyShard, tinyRows("b")...)
		t.SetShardVersion(tinyShard, tinyVersion(1), 1, 1)
		for _, id := range []osdmap.PGID{pgOne, pgTwo} {
			t.AppendLog(id, store.LogEntry{Version: tinyVersion(1), Entry: []byte("e")})
			t.SetRows(id, tinyRows("b", "h")...)
		}
	}))
	must(t, s.apply(func(t *store.Txn) { t.Clone(tinySparse, tinyClone) }))
	must(t, s.apply(func(t *store.Txn) {
		t.Keep(pgTwo, tinyVersion(2))
		t.Write(tinyShard, groupBytes, []byte("now"))
		t.SetOmap(tinyShard, store.Row{Key: "b"})
		t.SetShardVersion(tinyShard, tinyVersion(2), 1, 1)
	}))
	s.cfg.eagerBytes = 1
	must(t, s.apply(func(t *store.Txn) { t.DeleteOmap(tinyHollow, "x", "") }))
	if s.views.tombstones.isEmpty() {
		t.Fatal("the store has no range tombstone")
	}
	for _, bucket := range buckets {
		if k, _ := s.views.current().cursor(bucket).seek(nil); k == nil {
			t.Fatalf("bucket %s is empty", bucket)
		}
	}
	must(t, s.wal.saveState(true), s.drop())
	rewriteIndex(t, filepath.Join(dir, dbName), tinyPage)
}

// changeTiny writes into, next to and over the store's rows, which must not erase the evidence of a corrupt key.
func changeTiny(t *store.Txn) {
	t.Write(tinySparse, groupBytes+store.BlockSize, []byte("more"))
	t.Write(tinySparse, 2*groupBytes, []byte("more"))
	t.SetOmap(tinySparse, tinyRows("c", "i")...)
	t.DeleteOmap(tinyHollow, "a", "i")
	t.Touch(tinyLater)
	t.AppendLog(pgOne, store.LogEntry{Version: tinyVersion(3), Entry: []byte("f")})
	t.TrimLog(pgTwo, tinyVersion(1))
	t.SetRows(pgOne, tinyRows("c", "i")...)
	t.DeleteRows(pgTwo, "b", store.AfterRow("b"))
	t.Undo(pgTwo, tinyVersion(1))
}

// answer is the result of one read.
type answer struct {
	owner  any // the object or PG that was read; nil for a listing of several
	what   string
	values []any
	failed bool // with an error other than "not found"
}

// askTiny makes every kind of read, of present and absent rows.
func askTiny(s *Store) (all []answer) {
	add := func(owner any, what string, err error, values ...any) {
		isAbsent := errors.Is(err, store.ErrNotFound)
		all = append(all, answer{owner, what, append(values, isAbsent), err != nil && !isAbsent})
	}
	ranges := [][2]string{{"", ""}, {"b", "b\x00"}, {"c", "c\x00"}, {"h", "h\x00"}, {"", "c"}, {"h", ""}}
	for _, k := range []store.Key{oldKey(0), tinySparse, tinyClone, tinyHollow, tinyLater, tinyShard} {
		attrs, info, err := s.Attrs(k)
		add(k, "attributes", err, attrs, info)
		for group := range uint64(4) {
			data, _, err := s.ReadOnce(nil, k, group*groupBytes, 4)
			add(k, fmt.Sprint("group ", group), err, string(data))
		}
		for _, r := range ranges {
			rows, more, err := s.Omap(k, r[0], r[1], 0)
			add(k, "omap from "+r[0]+" to "+r[1], err, rows, more)
		}
		size, err := s.OmapBytes(k)
		v, verifyErr := s.Verify(k)
		if len(v.Damage) > 0 {
			verifyErr = v.Damage[0]
		}
		add(k, "digests", errors.Join(err, verifyErr), v, size)
	}
	ids, err := s.PGs()
	add(nil, "pgs", err, ids)
	for _, id := range []osdmap.PGID{pgOne, pgTwo} {
		state, err := s.PG(id)
		add(id, "state", err, state.Span, state.Head, state.Info, state.Stats.Objects, state.Stats.LogEntries)
		for _, v := range []store.Version{{}, tinyVersion(1), store.LastVersion} {
			log, _, err := s.LogAfter(id, v, 0)
			add(id, "log after "+v.String(), err, log)
			log, _, err = s.LogBefore(id, v, 0)
			add(id, "log before "+v.String(), err, log)
		}
		for _, r := range ranges {
			rows, more, err := s.Rows(id, r[0], r[1], 0)
			add(id, "rows from "+r[0]+" to "+r[1], err, rows, more)
		}
		kept, err := s.Kept(id)
		add(id, "kept writes", err, kept)
		from, to := store.SpanOf(id, 1).Bounds()
		items, _, err := s.List(from, to, 0)
		var keys []store.Key
		for _, it := range items {
			keys = append(keys, it.Key)
		}
		add(id, "object names", err, keys)
		if slices.ContainsFunc(items, func(it store.Item) bool { return it.Damaged }) {
			err = errChecksum
		}
		add(nil, "objects", err, items)
	}
	return all
}
