package disk

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"testing"

	"zeph/internal/core/bitrev"
	"zeph/pkg/store"
)

// Filling a large store takes minutes. These variables set the number of objects for BenchmarkOpen, and a directory
// that keeps the store for the next run:
//
//	ZEPH_BENCH_OBJECTS=1000000 ZEPH_BENCH_STORE=/tmp/million go test -run - -bench Open ./pkg/store/disk
const (
	benchObjectsEnv = "ZEPH_BENCH_OBJECTS"
	benchStoreEnv   = "ZEPH_BENCH_STORE"
)

// BenchmarkOpen opens and closes a store with 4 KiB objects.
func BenchmarkOpen(b *testing.B) {
	objects := uint64(10_000)
	if text := os.Getenv(benchObjectsEnv); text != "" {
		var err error
		if objects, err = strconv.ParseUint(text, 10, 64); err != nil {
			b.Fatalf("%s=%s: %v", benchObjectsEnv, text, err)
		}
	}
	dir := os.Getenv(benchStoreEnv)
	if dir == "" {
		dir = b.TempDir()
	}
	if _, err := ReadSuper(dir); errors.Is(err, ErrNoStore) {
		fill(b, dir, objects)
	}
	for b.Loop() {
		s, err := Open(dir, Config{})
		if err != nil {
			b.Fatal(err)
		}
		if err := s.Close(); err != nil {
			b.Fatal(err)
		}
	}
}

// fill creates a store in dir that holds the given number of objects.
func fill(b *testing.B, dir string, objects uint64) {
	s := openNew(b, dir, Config{})
	do(b, s, func(t *store.Txn) { t.MakePG(pgOne, 1) })
	data := make([]byte, 4096)
	const atOnce = 100 // objects per transaction; ten times as many would fill a batch
	err := together(10, (objects+atOnce-1)/atOnce, func(n uint64) error {
		return try(s, func(t *store.Txn) {
			for i := (n - 1) * atOnce; i < min(n*atOnce, objects); i++ {
				k := store.Key{Pool: 1, Hash: bitrev.Uint32(uint32(i << 32 / objects)), Name: fmt.Sprint("object ", i)}
				t.Write(k, 0, data) // in key order; random order takes ten times as long
				t.SetVersion(k, store.Version{Epoch: 1, Seq: i + 1}, 0)
			}
		})
	})
	if err != nil {
		b.Fatal(err)
	}
	if err := s.Close(); err != nil {
		b.Fatal(err)
	}
}
