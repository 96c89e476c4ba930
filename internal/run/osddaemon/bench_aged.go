package osddaemon

import (
	"errors"
	"math/rand/v2"
	"slices"

	"zeph/pkg/store"
)

const (
	agedObjects = 12_000   // small objects that age a store
	agedLargest = 16 << 10 // their maximum size in bytes
	agedBatch   = 200      // how many of them one transaction writes or removes
)

// measureAged measures writes of one size to a store that has lost a random half of its small objects. It writes about
// as much as was removed, because further writes would find no gaps.
func (b *bench) measureAged(size, objects int) error {
	if err := b.createStore(); err != nil {
		return err
	}
	// Closing the store makes the freed blocks reusable.
	if err := b.withStore(agedLargest, func(w *benchWriter) error { return b.age(w, objects) }); err != nil {
		return err
	}
	return b.withStore(size, func(w *benchWriter) error {
		most := 1 + objects/2*(agedLargest/2)/size
		_, err := b.measureWrites("new objects, aged store", w, 1, most, func(n uint64) uint64 { return uint64(objects) + n })
		return err
	})
}

// age writes small objects, and removes a random half of them.
func (b *bench) age(w *benchWriter, objects int) error {
	random := rand.New(rand.NewPCG(1, 1))
	change := func(numbers []int, add func(*store.Txn, store.Key)) error {
		for batch := range slices.Chunk(numbers, agedBatch) {
			t := new(store.Txn)
			for _, n := range batch {
				add(t, benchKey(uint64(n)))
			}
			if err := errors.Join(b.ctx.Err(), submit(w.st, t)); err != nil {
				return err
			}
		}
		return nil
	}
	write := func(t *store.Txn, k store.Key) { t.Write(k, 0, w.data[:1+random.IntN(agedLargest)]) }
	if err := change(random.Perm(objects), write); err != nil {
		return err
	}
	return change(random.Perm(objects)[:objects/2], func(t *store.Txn, k store.Key) { t.Remove(k) })
}
