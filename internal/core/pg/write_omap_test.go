package pg

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// TestOverwritesWhileTheQueueIsBusy sets the same keys in so many pipelined writes that the projected number of entries
// exceeds the limit.
func TestOverwritesWhileTheQueueIsBusy(t *testing.T) {
	testenv.Long(t, "sets a million keys")
	t.Parallel()
	const keys, writes = 30_000, store.MaxOmapRows/30_000 + 2
	w := &world{t: t}
	w.do("cluster 2 size=2 min=1 raw=0,1")
	w.do("disk 1 hold")
	for range writes {
		if got := w.do(fmt.Sprint("keys c1 a ", keys)); len(got) > 0 {
			t.Fatalf("while the replica is slow: %q", got)
		}
	}
	if got := strings.Join(w.do("disk 1 go"), "\n"); strings.Count(got, ": done") != writes {
		t.Errorf("not all %d writes are done: %s", writes, got)
	}
}

// TestOmapSizes compares the predicted size of an omap with the store's, after random writes.
func TestOmapSizes(t *testing.T) {
	w := &world{t: t}
	w.do("cluster 3")
	st, k, random := w.primary().store, w.key("a"), rand.New(rand.NewPCG(1, 2))
	key := func() string { return strings.Repeat("k", 1+random.IntN(2)) + fmt.Sprint(random.IntN(9)) }
	for range 1000 {
		var txn store.Txn
		for range random.IntN(12) {
			switch name := key(); random.IntN(40) {
			case 0:
				txn.Remove(k)
			case 1:
				txn.DeleteOmap(k, "", "")
			case 2, 3:
				txn.DeleteOmap(k, name, max(key(), store.AfterRow(name)))
			case 4, 5, 6, 7:
				txn.DeleteOmap(k, name, store.AfterRow(name))
			default:
				txn.SetOmap(k, store.Row{Key: name, Value: make([]byte, random.IntN(9))})
			}
		}
		_, got, err := omapSizes(st, k, txn.Ops)
		txn.SetShardVersion(k, store.Version{Epoch: 1}, 0, 1)
		mustStore(t, st, &txn)
		if info, _ := st.Stat(k); err != nil || got != (omapSize{info.OmapRows, info.OmapBytes}) {
			t.Fatalf("predicted %+v, %v, but the store has %+v after %+v", got, err, info, txn.Ops)
		}
	}
}

// TestLongBoundsAreClipped checks that the bounds of a range do not reach the store at any length, because a store may
// use them as keys.
func TestLongBoundsAreClipped(t *testing.T) {
	from, to := strings.Repeat("é", 20_000), strings.Repeat("\xff", 40_000)
	_, changes, data, _ := projected{exists: true}.plan([]wire.Step{
		{Op: wire.StepRemoveOmapRange, Name: from, Length: uint64(len(to))}, {Op: wire.StepWrite, Length: 4},
	}, []byte(to+"data"))
	const n = store.MaxRowKey + 1
	if s := changes[0]; s.Name != from[:n+1] || s.Length != n || string(data) != to[:n]+"data" {
		t.Errorf("got bounds of %d and %d bytes, and a payload of %d", len(s.Name), s.Length, len(data))
	}
}
