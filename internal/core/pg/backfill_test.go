package pg

import (
	"testing"

	"zeph/pkg/store"
)

// TestBatchLeavesOtherPushes checks that a new backfill batch discards the previous batch's incoming objects, but not
// the objects that recovery is pushing, because those would never be resent.
func TestBatchLeavesOtherPushes(t *testing.T) {
	recovered, backfilled := store.Key{Name: "recovered"}, store.Key{Name: "backfilled"}
	r := &recoveryReplica{batch: 1, incoming: map[store.Key]*incoming{recovered: {nextPart: 1}, backfilled: {batch: 1, nextPart: 1}}}
	r.startBatch(1)
	if len(r.incoming) != 2 {
		t.Error("startBatch dropped objects of the same batch")
	}
	r.startBatch(2)
	if r.batch != 2 || r.incoming[recovered] == nil || r.incoming[backfilled] != nil {
		t.Errorf("batch %d has incoming %v", r.batch, r.incoming)
	}
}

// TestBatchGivenUpDoesNotCount checks that a transfer from an abandoned backfill batch does not count toward the next
// batch. The transfer's store read may still be in flight when its batch is abandoned.
func TestBatchGivenUpDoesNotCount(t *testing.T) {
	late := &transfer{batch: 1}
	for _, test := range []struct {
		name  string
		b     batch
		moves int
	}{
		{"of the batch", batch{step: pushing, number: 1, pushes: 2}, 1},
		{"of none", batch{step: idle, number: 1}, 0},
		{"of the one before", batch{step: pushing, number: 2, pushes: 2}, 2},
	} {
		moved, failed := test.b, test.b
		moved.pushDone(late)
		failed.pushFailed(late)
		if moved.pushes != test.moves || failed.pushes != test.moves || failed.failedPush != (test.moves == 1) {
			t.Errorf("%s: %d and %d transfers are in flight, failed %v", test.name, moved.pushes, failed.pushes, failed.failedPush)
		}
	}
}

// TestBatchLength checks that large objects shorten a batch, because a batch blocks writes to its objects.
func TestBatchLength(t *testing.T) {
	for _, test := range []struct {
		sizes []uint64
		want  int
	}{
		{nil, 0},
		{[]uint64{1, 2, 3}, 3},
		{[]uint64{1 << 20, 3 << 20, 1}, 2},
		{[]uint64{1, 4 << 20, 1}, 1},
		{[]uint64{9 << 20, 1}, 1},
	} {
		var items []store.Item
		for _, size := range test.sizes {
			items = append(items, store.Item{Info: store.Info{Size: size}})
		}
		if got := batchLength(items, 1, batchBytes); got != test.want {
			t.Errorf("sizes %v: %d, expected %d", test.sizes, got, test.want)
		}
	}
}
