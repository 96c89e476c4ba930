package storetest

import (
	"encoding/binary"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// rng is a splitmix64 generator. It is small and gives the same sequence on every platform.
type rng uint64

func (r *rng) next() uint64 {
	*r += 0x9e3779b97f4a7c15
	z := uint64(*r)
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// below returns a random number from 0 to n−1.
func (r *rng) below(n int) int { return int(r.next() % uint64(n)) }

// chance returns true with probability 1/n.
func (r *rng) chance(n int) bool { return r.below(n) == 0 }

// bytes returns n random bytes. No two blocks in the result are equal.
func (r *rng) bytes(n int) []byte {
	b := make([]byte, n+8)
	for i := 0; i < n; i += 8 {
		binary.LittleEndian.PutUint64(b[i:], r.next())
	}
	return b[:n]
}

// pattern returns n pseudorandom bytes derived from seed.
func pattern(seed uint64, n int) []byte {
	r := rng(seed)
	return r.bytes(n)
}

// pgOne is the only PG of pool 1 in most tests.
var pgOne = osdmap.PGID{Pool: 1}

// key returns the key of an object in pool 1. The hash depends on the name.
func key(name string) store.Key {
	h := uint32(2166136261)
	for i := range len(name) {
		h = (h ^ uint32(name[i])) * 16777619
	}
	return store.Key{Pool: 1, Hash: h, Name: name}
}

// withPool creates the only PG of pool 1.
func (f *fixture) withPool() *fixture {
	f.Helper()
	f.do(func(t *store.Txn) { t.MakePG(pgOne, 1) })
	return f
}
