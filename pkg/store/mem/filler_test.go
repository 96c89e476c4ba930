package mem_test

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"zeph/pkg/store"
	"zeph/pkg/store/mem"
)

// TestFillerChangesNoResult applies the same random operations to a store with a Filler and to one without.
func TestFillerChangesNoResult(t *testing.T) {
	t.Parallel()
	r, filler := rand.New(rand.NewPCG(1, 2)), new(mem.Filler)
	plain, packed, k := mem.New(mem.Config{}), mem.New(mem.Config{Filler: filler}), store.Key{Name: "a"}
	length := func() int { return r.IntN(20)*store.BlockSize + r.IntN(2)*r.IntN(store.BlockSize) }
	var read [2][]byte
	for step := range 1500 {
		data := filler.Bytes(byte(r.IntN(3)), length())
		if r.IntN(3) == 0 {
			data = append(bytes.Clone(data), "abcdefghijklmnopqrstuvwxyz"[:r.IntN(5)*r.IntN(6)]...)
		}
		var txn store.Txn
		switch txn.Touch(k); r.IntN(8) {
		case 0, 1:
			txn.WriteFull(k, data)
		case 2, 3:
			txn.Write(k, uint64(length()), data)
		case 4, 5:
			txn.Xor(k, uint64(length()), data)
		case 6:
			txn.Truncate(k, uint64(2*length()))
		default:
			txn.Zero(k, uint64(length()), uint64(length()))
		}
		off, n := uint64(length()), uint64(length())
		var verified [2]store.Verified
		for i, s := range []*mem.Store{plain, packed} {
			if err := s.Submit(&txn, func(error) {}); err != nil {
				t.Fatal(err)
			}
			read[i], _, _ = s.Read(read[i][:0], k, off, n)
			verified[i], _ = s.Verify(k)
		}
		if !bytes.Equal(read[0], read[1]) || verified[0].Data != verified[1].Data || verified[0].Info != verified[1].Info {
			t.Fatalf("step %d, %v: the stores differ: %+v", step, txn.Ops[1].Kind, verified)
		}
	}
}

func TestFillerTakesNoMemory(t *testing.T) {
	t.Parallel()
	filler := new(mem.Filler)
	s, k, data := mem.New(mem.Config{Filler: filler}), store.Key{Name: "a"}, filler.Bytes(7, 1<<20)
	var txn store.Txn
	txn.WriteFull(k, bytes.Clone(data))
	txn.Write(k, 4096, data[:4096])
	if err := s.Submit(&txn, func(error) {}); err != nil {
		t.Fatal(err)
	}
	if got, _, err := s.Read(nil, k, 0, 1<<20); err != nil || &got[0] != &data[0] || s.Stats().Used < 1<<20 {
		t.Errorf("the read does not return the shared buffer, or only %d bytes count as used: %v", s.Stats().Used, err)
	}
	if !s.Damage(k, 8192, 1) {
		t.Fatal("the data cannot be corrupted")
	}
	if _, _, err := s.Read(nil, k, 0, 1<<20); err == nil {
		t.Error("corrupt data is read without an error")
	}
}
