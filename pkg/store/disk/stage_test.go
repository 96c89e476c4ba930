package disk

import (
	"bytes"
	"errors"
	"testing"

	"zeph/pkg/store"
)

// TestStageGroup stages payloads of different sizes together. Each must reach its own blocks, and a failed write must
// fail the whole group and leak no blocks.
func TestStageGroup(t *testing.T) {
	blocks := new(blockFile)
	must(t, blocks.open(t.TempDir(), Config{}.withDefaults()))
	var group []*staged
	for i, size := range []int{32 << 10, 3 << 20, 64 << 10} {
		st := &staged{txn: new(store.Txn)}
		st.txn.WriteFull(benchKey(uint64(i)), bytes.Repeat([]byte{byte(i + 1)}, size))
		group = append(group, st)
	}
	stage(blocks, group...)
	for i, st := range group {
		must(t, st.err)
		var got []byte
		for _, p := range st.of(0) {
			part := make([]byte, p.n*store.BlockSize)
			must(t, blocks.read(part, p.start, len(part), fromDisk))
			got = append(got, part...)
		}
		if !bytes.Equal(got, st.txn.Ops[0].Data) {
			t.Errorf("payload %d differs", i)
		}
	}
	before, _ := blocks.counts()
	must(t, blocks.Close())
	stage(blocks, group...)
	if after, _ := blocks.counts(); after != before {
		t.Errorf("a failed write changed the blocks in use from %d to %d", before, after)
	}
	for i, st := range group {
		if st.err == nil || !errors.Is(st.err, group[0].err) || len(st.all()) > 0 {
			t.Errorf("payload %d: %v, with %d extents", i, st.err, len(st.all()))
		}
	}
}
