package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
	"zeph/pkg/store"
	"zeph/pkg/store/internal/storetest"
	"zeph/pkg/store/mem"
)

// sharingTxn generates the nth transaction of a workload that keeps, undoes and settles writes to a few objects, and
// clones and deduplicates them.
func sharingTxn(n uint64) *store.Txn {
	r := rand.New(rand.NewPCG(n, 1))
	plain, t := soakTxn(n), new(store.Txn)
	head := soakKey(r.Uint64N(4))
	clone := head
	clone.Clone = store.Version{Epoch: 1, Seq: 1 + r.Uint64N(2)}
	recent := store.Version{Epoch: 1, Seq: n - min(n, 1+r.Uint64N(12))}
	switch r.IntN(15) {
	case 0:
		t.Undo(pgOne, recent)
	case 1:
		t.Clone(head, clone)
	case 2:
		t.Remove(clone)
	case 3:
		t.Settle(pgOne, recent)
	case 4, 5, 6: // recovery copies a member; the same bytes arrive for the others
		k := []store.Key{head, clone}[r.IntN(2)]
		t.Remove(k)
		t.WriteFull(k, bytes.Repeat([]byte(head.Name), 10_000*(1+r.IntN(4))/len(head.Name)))
		t.Deduplicate(k)
	default:
		t.Keep(pgOne, store.Version{Epoch: 1, Seq: n})
		t.SetShardVersion(head, store.Version{Epoch: 1, Seq: n}, 0, 1)
		t.Xor(head, r.Uint64N(20_000), fmt.Append(nil, n))
		t.Ops = append(t.Ops, plain.Ops[1], plain.Ops[0]) // an omap entry, and then a change of the data or a removal
		t.Ops[len(t.Ops)-2].Key, t.Ops[len(t.Ops)-1].Key = head, head
	}
	t.Ops = append(t.Ops, plain.Ops[2:]...)
	return t
}

// checkSharing compares a store that has run sharingTxn with a memory store, before and after undoing all kept writes.
func checkSharing(t *testing.T, s *Store, acked uint64) uint64 {
	t.Helper()
	last, err := soakLast(s)
	if err != nil || last < acked {
		t.Fatalf("%d was acknowledged, the store is at %d, error %v", acked, last, err)
	}
	model := mem.New(mem.Config{})
	apply := func(txn *store.Txn) {
		if err := model.Submit(txn, func(error) {}); err != nil {
			t.Fatal(err)
		}
	}
	var create, undo store.Txn
	create.MakePG(pgOne, 1)
	apply(&create)
	for n := range last {
		apply(sharingTxn(n + 1))
	}
	sameContents(t, s, model)
	do(t, s, func(txn *store.Txn) { txn.WriteFull(store.Key{Name: "reuses free blocks"}, make([]byte, 4<<20)) })
	undo.Undo(pgOne, store.Version{})
	apply(&undo)
	do(t, s, func(txn *store.Txn) { *txn = undo })
	sameContents(t, s, model)
	return last
}

func sameContents(t *testing.T, s *Store, model store.Reader) {
	t.Helper()
	contents := func(r store.Reader) (all []any) {
		kept, keptErr := r.Kept(pgOne)
		p, pgErr := r.PG(pgOne)
		items, _, err := r.List(store.Key{Pool: 1}, store.Key{Pool: 2}, 0)
		all = append(all, kept, p.Stats, p.LostWrites, errors.Join(keptErr, pgErr, err))
		for _, item := range items {
			v, err := r.Verify(item.Key)
			all = append(all, item, v, err)
		}
		return all
	}
	if got, want := contents(s), contents(model); !reflect.DeepEqual(got, want) {
		t.Errorf("the store has %v\nwant %v", got, want)
	}
	fsckClean(t, s)
}

// TestPowerLossWithSharing is TestPowerLoss for kept writes and clones.
func TestPowerLossWithSharing(t *testing.T) {
	t.Parallel()
	cutPower(t, workload{name: "sharing", txn: sharingTxn, check: checkSharing}, crashCount(t)/2)
}

// TestSharingLeaksNothing runs random transactions, and then checks that the running store and a scan of its records
// agree on which blocks are in use. All range deletes in this test use tombstones.
func TestSharingLeaksNothing(t *testing.T) {
	t.Parallel()
	storetest.RandomSharing(t, func(t *testing.T, o storetest.Options) *storetest.Subject {
		sub := subjects(slowPurge)(t, o)
		reopen := sub.Reopen
		sub.Reopen = func(t *testing.T) {
			before, _ := sub.Store.(*Store).blocks.counts()
			reopen(t)
			blocks := sub.Store.(*Store).blocks
			if after, _ := blocks.counts(); after != before || len(blocks.shared) > 0 {
				t.Fatalf("%d blocks were in use, but the records list %d, and %d twice", before, after, len(blocks.shared))
			}
		}
		return sub
	}, testenv.Size(t, 2, 6), 60)
}

// TestCompactMovesSharedBlocks compacts a store in which the blocks of kept writes and clones are located after a large
// free gap.
func TestCompactMovesSharedBlocks(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openNew(t, dir, Config{})
	gap := store.Key{Name: "gap"}
	do(t, s, func(txn *store.Txn) {
		txn.MakePG(pgOne, 1)
		txn.WriteFull(gap, make([]byte, 8<<20))
	})
	for n := range uint64(100) {
		do(t, s, func(txn *store.Txn) { *txn = *sharingTxn(n + 1) })
	}
	do(t, s, func(txn *store.Txn) { txn.Remove(gap) })
	used, _ := s.blocks.counts()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Compact(context.Background(), dir, func(string, uint64, uint64) {}); err != nil {
		t.Fatal(err)
	}
	s = reopen(t, dir, Config{})
	if after, _ := s.blocks.counts(); after != used || s.blocks.blocks() != used {
		t.Errorf("%d blocks were in use; now %d are, in a file of %d", used, after, s.blocks.blocks())
	}
	checkSharing(t, s, 100)
}

// TestFormatIsRaised checks that a store keeps its format until it stores something that older releases cannot read.
func TestFormatIsRaised(t *testing.T) {
	t.Parallel()
	dir, v := t.TempDir(), store.Version{Epoch: 1, Seq: 1}
	s := openNew(t, dir, Config{})
	clone := keyA
	clone.Clone = v
	for _, step := range []struct {
		build func(txn *store.Txn)
		want  string
	}{
		{func(txn *store.Txn) { txn.MakePG(pgOne, 1); txn.SetVersion(keyA, v, 0) }, "format 2"},
		{func(txn *store.Txn) { txn.Undo(pgOne, v); txn.Settle(pgOne, v) }, "format 2"},
		{func(txn *store.Txn) { txn.SetShardVersion(keyB, v, 0, 1) }, "format 3"},
		{func(txn *store.Txn) { txn.Clone(keyA, clone) }, "format 4"},
		{func(txn *store.Txn) { txn.SetShardVersion(keyB, v, 0, 2) }, "format 4"},
	} {
		do(t, s, step.build)
		if text, err := os.ReadFile(filepath.Join(dir, superName)); err != nil || !strings.Contains(string(text), step.want) {
			t.Fatalf("super file %q, error %v, want %s", text, err, step.want)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		s = reopen(t, dir, Config{})
	}
}

// TestLostKeptRows checks that Undo leaves a corrupt object, rather than a mixture of two versions, if the index has
// lost a newer kept write or a saved omap entry.
func TestLostKeptRows(t *testing.T) {
	t.Parallel()
	newest := keptKey(store.KeptWrite{Version: store.Version{Epoch: 1, Seq: 3}, Key: keyA})
	for name, lost := range map[string][][]byte{
		"write":      {newest, rowKey(newest, "k")},
		"first row":  {newest},
		"omap entry": {rowKey(newest, "k")},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := openNew(t, dir, Config{})
			for seq := range uint64(3) {
				v := store.Version{Epoch: 1, Seq: seq + 1}
				do(t, s, func(txn *store.Txn) {
					txn.MakePG(pgOne, 1)
					txn.Keep(pgOne, v)
					txn.Write(keyA, seq*groupBytes, []byte("data"))
					txn.SetOmap(keyA, store.Row{Key: "k"})
					txn.SetShardVersion(keyA, v, 0, 1)
				})
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			for _, key := range lost {
				deleteRow(t, dir, bucketRows, key)
			}
			s = reopen(t, dir, Config{})
			do(t, s, func(txn *store.Txn) { txn.Undo(pgOne, store.Version{Epoch: 1, Seq: 1}) })
			if _, err := s.Stat(keyA); !isCorruption(err) {
				t.Errorf("stat: %v, want corruption", err)
			}
		})
	}
}

// TestCloneKeys checks that the stored keys of clones sort like store.Key, and can be parsed.
func TestCloneKeys(t *testing.T) {
	var keys []store.Key
	for _, name := range []string{"a", "a\x00", "a\x00\x02twelve bytes", "a\x01"} {
		for _, v := range []store.Version{{}, {Seq: 1}, {Seq: 256}, {Epoch: 1}, store.LastVersion} {
			keys = append(keys, store.Key{Pool: 1, Name: name, Clone: v})
		}
	}
	if !slices.IsSortedFunc(keys, store.Key.Compare) {
		t.Errorf("out of order: %v", keys)
	}
	for i, k := range keys {
		row := objectKey(k)
		if got, rest, err := splitObject(row); got != k || len(rest) > 0 || err != nil || isCloneKey(row) != k.IsClone() {
			t.Errorf("%v is parsed as %v, rest %x, error %v, clone %v", k, got, rest, err, isCloneKey(row))
		}
		if i > 0 && (bytes.Compare(after(objectKey(keys[i-1])), row) > 0 || keys[i-1].Next().Compare(k) > 0) {
			t.Errorf("%v does not follow %v", k, keys[i-1])
		}
	}
}
