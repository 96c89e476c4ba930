package pg

import (
	"bytes"
	"testing"

	"zeph/internal/core"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// TestPartsKeepHoles copies random sparse objects in parts. The copy must have the same content, and take space only
// for the blocks that are not all zeros.
func TestPartsKeepHoles(t *testing.T) {
	k := store.Key{Pool: 1, Name: "sparse"}
	for seed := range uint64(100) {
		rand := core.RandFor(seed, "holes")
		data, used := make([]byte, 1+rand.IntN(40*store.BlockSize)), map[int]bool{}
		for range rand.IntN(8) {
			at := rand.IntN(len(data))
			data[at], used[at/store.BlockSize] = 1, true
		}
		var txn store.Txn
		txn.MakePG(thePG, 1)
		for p := (wire.PGPush{Size: uint64(len(data))}); !p.Last; p.Part++ {
			end := min(p.Size, p.Offset+wholeBlocks(p.Offset, rand.IntN(8*store.BlockSize)))
			p.Last = end == p.Size
			part := data[p.Offset:end]
			sent, _ := omitZeros(&p, part)
			if len(sent) > 0 && !bytes.Contains(part, []byte{1}) {
				t.Errorf("seed %d: a hole of %d bytes is sent", seed, len(sent))
			}
			addPart(&txn, k, &p, sent, 0)
			p.Offset = end
		}
		written := 0
		for _, op := range txn.Ops {
			written += len(op.Data)
		}
		s := mem.New(mem.Config{Stepped: true})
		if err := s.Submit(&txn, func(error) {}); err != nil {
			t.Fatal(err)
		}
		s.Commit(1)
		if got, _, err := s.Read(nil, k, 0, store.MaxObject); err != nil || !bytes.Equal(got, data) {
			t.Errorf("seed %d: read %d of %d bytes, or other bytes: %v", seed, len(got), len(data), err)
		}
		if written > len(used)*store.BlockSize {
			t.Errorf("seed %d: wrote %d bytes for %d blocks", seed, written, len(used))
		}
	}
}

// shortOmap is a store whose omaps have lost an entry, which only a full listing reveals.
type shortOmap struct{ store.Reader }

func (shortOmap) Omap(_ store.Key, _, _ string, max int) ([]store.Row, bool, error) {
	if max == 0 {
		return nil, false, &store.CorruptError{Part: store.PartOmap, Unlocated: true}
	}
	return []store.Row{{Key: "left"}}, false, nil
}

func TestShortOmapIsNotCopied(t *testing.T) {
	if rows, _, err := readRows(shortOmap{}, store.Key{}, ""); !isCorrupt(err) {
		t.Errorf("read %v: %v", rows, err)
	}
}
