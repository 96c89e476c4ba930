package osdmap

import (
	"iter"
	"maps"
	"slices"
)

// pgTable is a sparse table that maps PGs to values. Entries are sorted by PG and found by binary search. Osdmaps of
// different epochs share tables, so a table is never modified; the with and filter methods return new tables.
type pgTable[V any] []pgRow[V]

type pgRow[V any] struct {
	_    struct{} `cbor:",toarray"`
	Pool PoolID
	Seed uint32
	Val  V
}

func (r *pgRow[V]) pg() PGID { return PGID{r.Pool, r.Seed} }

// find returns the index of the PG's entry, or the index at which it would be inserted.
func (t pgTable[V]) find(pg PGID) (at int, found bool) {
	end := len(t)
	for at < end {
		if mid := (at + end) / 2; t[mid].pg().Compare(pg) < 0 {
			at = mid + 1
		} else {
			end = mid
		}
	}
	return at, at < len(t) && t[at].pg() == pg
}

func (t pgTable[V]) get(pg PGID) (V, bool) {
	at, found := t.find(pg)
	if !found {
		var none V
		return none, false
	}
	return t[at].Val, true
}

// all iterates over the table in order.
func (t pgTable[V]) all() iter.Seq2[PGID, V] {
	return func(yield func(PGID, V) bool) {
		for i := range t {
			if !yield(t[i].pg(), t[i].Val) {
				return
			}
		}
	}
}

// with returns the table with the edits applied. An empty value removes its PG's entry, and any other value replaces
// it.
func (t pgTable[V]) with(edits pgTable[V], empty func(V) bool) pgTable[V] {
	if len(edits) == 0 {
		return t
	}
	next := make(pgTable[V], 0, len(t)+len(edits))
	for _, row := range edits {
		at, found := t.find(row.pg())
		next = append(next, t[:at]...)
		if !empty(row.Val) {
			next = append(next, row)
		}
		if found {
			at++
		}
		t = t[at:]
	}
	return slices.Clip(append(next, t...))
}

// filter returns the table with only the entries for which keep returns true.
func (t pgTable[V]) filter(keep func(PGID) bool) pgTable[V] {
	kept := make(pgTable[V], 0, len(t))
	for _, row := range t {
		if keep(row.pg()) {
			kept = append(kept, row)
		}
	}
	if len(kept) == len(t) {
		return t
	}
	return kept
}

// tableOf converts a Go map to a table.
func tableOf[V any](m map[PGID]V) pgTable[V] {
	t := make(pgTable[V], 0, len(m))
	for _, pg := range slices.SortedFunc(maps.Keys(m), PGID.Compare) {
		t = append(t, pgRow[V]{Pool: pg.Pool, Seed: pg.Seed, Val: m[pg]})
	}
	return t
}

// byPG converts the table to a Go map.
func (t pgTable[V]) byPG() map[PGID]V { return maps.Collect(t.all()) }
