package footprint

import (
	"bytes"
	"fmt"
	"path/filepath"
	"testing"

	"zeph/internal/core/erasure"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/disk"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The estimate is close to the space by which a real store grows, also if the sample covers only a part of the PG.
func TestAgainstDiskStore(t *testing.T) {
	data := bytes.Repeat([]byte{1}, 1<<20)
	omap := func(entries, length int) func(*store.Txn, store.Key) {
		return func(txn *store.Txn, k store.Key) {
			txn.Touch(k)
			for i := range entries {
				txn.SetOmap(k, store.Row{Key: fmt.Sprintf("%08d", i), Value: data[:length]})
			}
		}
	}
	for _, c := range []struct {
		name    string
		objects int
		write   func(*store.Txn, store.Key)
	}{
		{"large objects", 4, func(txn *store.Txn, k store.Key) { txn.WriteFull(k, data) }},
		{"small objects", 3000, func(txn *store.Txn, k store.Key) { txn.WriteFull(k, data[:5000]) }},
		{"empty objects", 10 * 2048, func(txn *store.Txn, k store.Key) { txn.Touch(k) }},
		{"holes", 100, func(txn *store.Txn, k store.Key) { txn.Write(k, 4<<20, data[:16<<10]) }},
		{"short omap entries", 200, omap(100, 10)},
		{"long omap entries", 10, omap(50, 3000)},
		{"clones", 1, func(txn *store.Txn, k store.Key) {
			txn.WriteFull(k, data)
			for seq := range uint64(8) {
				clone := k
				clone.Clone = store.Version{Epoch: 1, Seq: seq + 1}
				txn.Clone(k, clone)
				txn.Write(k, seq*store.BlockSize, data[:store.BlockSize])
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			dir, pg := filepath.Join(t.TempDir(), "osd"), osdmap.PGID{Pool: 1}
			_, err := disk.Mkfs(dir, disk.Identity{FSID: osdmap.UUID{1}})
			check(t, err)
			s, err := disk.Open(dir, disk.Config{})
			check(t, err)
			empty, txn, omapBytes := s.Stats().Used, new(store.Txn), 0
			txn.MakePG(pg, 1)
			for i := range c.objects {
				c.write(txn, store.Key{Pool: 1, Name: fmt.Sprintf("o%06d", i)})
				if len(txn.Ops) < 1000 && i+1 < c.objects {
					continue
				}
				for _, op := range txn.Ops {
					for _, row := range op.Rows {
						omapBytes += len(row.Key) + len(row.Value)
					}
				}
				done := make(chan error, 1)
				check(t, s.Submit(txn, func(err error) { done <- err }))
				check(t, <-done)
				txn = new(store.Txn)
			}
			check(t, s.Close()) // writes the index
			s, err = disk.Open(dir, disk.Config{})
			check(t, err)
			defer s.Close()
			state, err := s.PG(pg)
			check(t, err)
			sample, err := s.SamplePG(pg)
			check(t, err)
			got, want := New(sample, erasure.Code{}).Of(state.Stats, uint64(omapBytes)), s.Stats().Used-empty
			t.Logf("estimated %d bytes from %d entries; the store uses %d", got, sample.Cost, want)
			if got < want*9/10 || got > want*11/10 || sample.Cost > 2100 {
				t.Error("want an error of at most 10 %, from about 2048 entries or fewer")
			}
		})
	}
}

func TestExtrapolation(t *testing.T) {
	const block = store.BlockSize
	small := func(shard uint8, data uint64) store.Sample {
		return store.Sample{Objects: []store.ObjectSpace{{Info: store.Info{Size: 100, Shard: shard}, Data: data}}}
	}
	ten, code := store.PGStats{Objects: 10, Bytes: 1000}, erasure.Code{K: 4, M: 2}
	for _, c := range []struct {
		name   string
		sample store.Sample
		code   erasure.Code
		stats  store.PGStats
		want   uint64
	}{
		{"three of six shards have a block", small(1, block), code, ten, 5 * block},
		{"the same, seen from an empty shard", small(3, 0), code, ten, 5 * block},
		{"a large object outside the sample", small(0, block), erasure.Code{},
			store.PGStats{Objects: 2, Bytes: 200 + 1<<20}, 2*block + 1<<20},
		{"clones outside the sample", small(0, block), erasure.Code{},
			store.PGStats{Objects: 2, Bytes: 200, Clones: 1, CloneBytes: 100}, 2*block + 100},
	} {
		if got := New(c.sample, c.code).Of(c.stats, 0); got != c.want {
			t.Errorf("%s: %d bytes, want %d", c.name, got, c.want)
		}
	}
}
