package pg

import (
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// TestKeyRange checks that a key range locks exactly the objects that the store lists for that range. Otherwise scrub
// and backfill could compare an object while it is being written.
func TestKeyRange(t *testing.T) {
	key := func(name string) store.Key { return store.Key{Pool: thePG.Pool, Hash: 7, Name: name} }
	at := func(name string) wire.Cursor { return cursorAt(key(name)) }
	for _, test := range []struct {
		name string
		keys keyRange
		want string
	}{
		{"none", keyRange{}, ""},
		{"the first", rangeIn(thePG.Pool, wire.Cursor{}, at("b"), false), "ab"},
		{"in the middle", rangeIn(thePG.Pool, at("a"), at("c"), false), "bc"},
		{"the last", rangeIn(thePG.Pool, at("b"), at("c"), true), "cd"},
		{"the rest", rangeIn(thePG.Pool, at("a"), at("b"), false).rest(), "bcd"},
		{"all", rangeIn(thePG.Pool, wire.Cursor{}, wire.Cursor{}, true), "abcd"},
	} {
		from, to := test.keys.bounds(store.SpanOf(thePG, 1))
		held, listed := "", ""
		for _, name := range []string{"a", "b", "c", "d"} {
			if test.keys.holds(key(name)) {
				held += name
			}
			if key(name).Compare(from) >= 0 && key(name).Compare(to) < 0 {
				listed += name
			}
		}
		if held != test.want || listed != test.want {
			t.Errorf("%s: it holds %q and lists %q, expected %q", test.name, held, listed, test.want)
		}
	}
}

// TestKeyRangeStaysInPG checks that a bad cursor from a peer does not make a replica list other PGs' objects.
func TestKeyRangeStaysInPG(t *testing.T) {
	span := store.SpanOf(osdmap.PGID{Pool: 1, Seed: 2}, 4)
	first, after := span.Bounds()
	from, to := rangeIn(1, wire.Cursor{Hash: 0, Name: "a"}, wire.Cursor{Hash: 3, Name: "a"}, false).bounds(span)
	if from != first || to != after {
		t.Errorf("from %v to %v, expected %v to %v", from, to, first, after)
	}
}
