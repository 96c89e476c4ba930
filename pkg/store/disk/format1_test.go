package disk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"zeph/internal/disk/blockio/powerloss"
	"zeph/pkg/store"
)

// oldObject is an object in a format 1 directory.
type oldObject struct {
	data  []byte
	holes map[uint32]bool // chunks that are not stored
	attr  string
	rows  int
}

// oldObjects returns objects of all sizes, keyed by their number in the pool.
func oldObjects(draw *rand.Rand) map[uint32]oldObject {
	all := map[uint32]oldObject{}
	for i := range uint32(40) {
		o := oldObject{data: make([]byte, draw.IntN(3*chunkSize)), holes: map[uint32]bool{}, attr: fmt.Sprint("attribute ", i), rows: int(i % 4)}
		if i%8 == 0 {
			o.data = make([]byte, 200_000+draw.IntN(300_000))
		}
		for at := range o.data {
			o.data[at] = byte(draw.Uint32())
		}
		for n := uint32(0); int(n)*chunkSize < len(o.data); n++ {
			if draw.IntN(5) == 0 {
				o.holes[n] = true
				clear(o.data[int(n)*chunkSize : min(len(o.data), int(n+1)*chunkSize)])
			}
		}
		all[i] = o
	}
	return all
}

func oldKey(i uint32) store.Key {
	return store.Key{Pool: 1, Hash: i * 0x9e3779b9, Name: fmt.Sprint("old ", i)}
}

// writeFormat1 creates a directory as the first release did.
func writeFormat1(t *testing.T, dir string, objects map[uint32]oldObject) {
	t.Helper()
	text := strings.Replace(testIdentity.text(), "format 2", "format 1", 1)
	text = text[:strings.Index(text, "hash ")]
	text += superHash(text)
	db, err := bbolt.Open(filepath.Join(dir, dbName), 0o644, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		for _, name := range buckets {
			if !bytes.Equal(name, bucketBlocks) {
				if _, err := tx.CreateBucket(name); err != nil {
					return err
				}
			}
		}
		put := func(bucket, key, payload []byte) {
			if err := tx.Bucket(bucket).Put(key, sealed(bucket, key, payload)); err != nil {
				t.Fatal(err)
			}
		}
		put(bucketSelf, identityKey, []byte(text))
		p := pgRecord{state: store.PGState{Info: []byte("info"), Head: store.Version{Epoch: 1, Seq: 7}}}
		put(bucketLog, logKey(pgOne, p.state.Head), []byte("entry"))
		p.state.Stats.LogEntries = 1
		for i, o := range objects {
			k := objectKey(oldKey(i))
			r := record{info: store.Info{Size: uint64(len(o.data)), OmapRows: uint64(o.rows), Version: store.Version{Epoch: 1, Seq: uint64(i)}}}
			r.attrs = []store.Attr{{Name: "a", Value: []byte(o.attr)}}
			var chunks bitmap
			for n := uint32(0); int(n)*chunkSize < len(o.data); n++ {
				if o.holes[n] {
					continue
				}
				for int(n/8) >= len(chunks) {
					chunks = append(chunks, 0)
				}
				chunks[n/8] |= 1 << (n % 8)
				data := o.data[int(n)*chunkSize : min(len(o.data), int(n+1)*chunkSize)]
				sums := binary.LittleEndian.AppendUint32(nil, uint32(len(data)))
				for at := 0; at < len(data); at += store.BlockSize {
					block := uint64(n)*blocksPerChunk + uint64(at/store.BlockSize)
					sums = binary.LittleEndian.AppendUint64(sums, blockHash(objectSeed(k), block, data[at:min(at+store.BlockSize, len(data))]))
				}
				if err := tx.Bucket(bucketData).Put(numberedKey(k, n), data); err != nil {
					return err
				}
				put(bucketSums, numberedKey(k, n), sums)
			}
			put(bucketObjects, k, r.encodeAttrs(appendBytes(r.encodeHead(nil), chunks)))
			for row := range o.rows {
				put(bucketOmap, rowKey(k, fmt.Sprint(row)), []byte("value"))
			}
			p.state.Stats.Objects++
			p.state.Stats.Bytes += r.info.Size
			p.state.Stats.OmapRows += r.info.OmapRows
		}
		pg := p.encode(nil)
		at := len(pg) - len(p.state.Info) - 1 - 8 // format 1 has no sum of the objects' hashes
		put(bucketPGs, spanKey(store.SpanOf(pgOne, 1)), append(pg[:at:at], pg[at+8:]...))
		return nil
	})
	if err := errors.Join(err, db.Close(), os.WriteFile(filepath.Join(dir, superName), []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}

// checkOld compares all objects with their format 1 contents.
func checkOld(t *testing.T, s *Store, objects map[uint32]oldObject) {
	t.Helper()
	for i, o := range objects {
		data, info, err := s.Read(nil, oldKey(i), 0, store.MaxObject)
		if err != nil || !bytes.Equal(data, o.data) || info.Version.Seq != uint64(i) {
			t.Errorf("object %d: %d bytes, %+v, %v", i, len(data), info, err)
		}
		if len(o.data) > 100 {
			if part, _, err := s.Read(nil, oldKey(i), uint64(len(o.data)/2), 50); err != nil || !bytes.Equal(part, o.data[len(o.data)/2:][:50]) {
				t.Errorf("object %d: a part of it: %v", i, err)
			}
		}
		attrs, _, err := s.Attrs(oldKey(i))
		rows, _, omapErr := s.Omap(oldKey(i), "", "", 0)
		if err != nil || omapErr != nil || len(attrs) != 1 || string(attrs[0].Value) != o.attr || len(rows) != o.rows {
			t.Errorf("object %d: attributes %v, %v, omap %v, %v", i, attrs, err, rows, omapErr)
		}
	}
	p, err := s.PG(pgOne)
	if err != nil || string(p.Info) != "info" || p.Stats.Objects != uint64(len(objects)) || p.LostWrites {
		t.Errorf("pg: %+v, %v", p, err)
	}
}

// waitMoved waits until no object is in the old format.
func waitMoved(t *testing.T, s *Store) {
	t.Helper()
	for {
		if _, next, err := s.migration.nextChunked(nil); err != nil {
			t.Fatal(err)
		} else if next == nil {
			return
		}
		do(t, s, func(*store.Txn) {}) // wait for the migration's next transaction, if it is already queued
	}
}

// TestFormat1 opens a format 1 directory, and reads and writes it before and after its objects are migrated.
func TestFormat1(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	objects := oldObjects(rand.New(rand.NewPCG(5, 5)))
	writeFormat1(t, dir, objects)
	s := reopen(t, dir, Config{})
	checkOld(t, s, objects)
	do(t, s, func(t *store.Txn) {
		t.Write(oldKey(1), 5, []byte("written"))
		t.WriteFull(oldKey(2), []byte("replaced"))
		t.Remove(oldKey(3))
		t.Truncate(oldKey(8), 100_000)
		t.SetAttr(oldKey(9), "a", []byte("new"))
	})
	change := func(i uint32, edit func(o *oldObject)) {
		o := objects[i]
		o.data = bytes.Clone(o.data)
		edit(&o)
		objects[i] = o
	}
	change(1, func(o *oldObject) { copy(o.data[5:], "written") })
	change(2, func(o *oldObject) { o.data = []byte("replaced") })
	change(8, func(o *oldObject) { o.data = o.data[:100_000] })
	change(9, func(o *oldObject) { o.attr = "new" })
	delete(objects, 3)
	checkOld(t, s, objects)
	waitMoved(t, s)
	checkOld(t, s, objects)
	fsckClean(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(filepath.Join(dir, superName)); err != nil || !strings.Contains(string(text), "format 2\n") {
		t.Errorf("super: %s, %v", text, err)
	}
	s = reopen(t, dir, Config{})
	if checkOld(t, s, objects); s.migration.chunked != 0 {
		t.Errorf("%d objects are in the old form", s.migration.chunked)
	}
}

// TestFormat1PowerLoss cuts the power at random moments during the first open of a format 1 directory.
func TestFormat1PowerLoss(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	draw := rand.New(rand.NewPCG(6, 6))
	objects := oldObjects(draw)
	writeFormat1(t, dir, objects)
	recording := powerloss.New(dir)
	if err := recording.Begin(dbName, superName); err != nil {
		t.Fatal(err)
	}
	first := recording.Len()
	s := reopen(t, dir, Config{recorder: recording, dirtyLimit: 64 << 10})
	waitMoved(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for range 15 {
		left, at := t.TempDir(), first+draw.IntN(recording.Len()-first+1)
		if _, err := recording.Leave(left, at, draw); err != nil {
			t.Fatal(err)
		}
		s := reopen(t, left, Config{})
		checkOld(t, s, objects)
		fsckClean(t, s)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if t.Failed() {
			t.Fatalf("event %d of %d to %d", at, first, recording.Len())
		}
	}
}

// TestShrinkAtClose checks that Close releases the space freed by migration if an open reader prevented an earlier
// release, even when nothing has been written since.
func TestShrinkAtClose(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	objects := map[uint32]oldObject{}
	for i := range uint32(100) {
		objects[i] = oldObject{data: noise(128<<10, uint64(i))}
	}
	writeFormat1(t, dir, objects)
	s := reopen(t, dir, Config{dirtyLimit: 1}) // a checkpoint follows each batch
	reader, err := s.views.acquire()
	if err != nil {
		t.Fatal(err)
	}
	<-s.migration.ended
	for st := s.Stats(); st.Checkpointing || st.Checkpoints == 0; st = s.Stats() {
		time.Sleep(time.Millisecond)
	}
	s.views.release(reader)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(filepath.Join(dir, dbName))
	if err != nil {
		t.Fatal(err)
	}
	if used := allocated(info) - s.index.spare.Load(); used > 10<<20 {
		t.Errorf("%s takes %d bytes", dbName, used)
	}
}
