package client_test

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/disk/blockio"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// needUnverifiedReads skips a test if OSDs on this system cannot tell which data is in the page cache.
func needUnverifiedReads(t *testing.T) {
	f, err := blockio.Open(filepath.Join(t.TempDir(), "probe"), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt([]byte{1}, 0); err != nil || f.CachedSection(0, 1) == nil {
		t.Skip("needs cachestat(2)")
	}
}

// flipInBlockFile corrupts the first occurrence of data in an OSD's block file, through the page cache.
func flipInBlockFile(t *testing.T, osd int, data []byte) {
	files, _ := filepath.Glob(filepath.Join(filepath.Dir(t.TempDir()), "*", fmt.Sprint("osd.", osd), "block"))
	if len(files) != 1 {
		t.Fatalf("block files: %v", files)
	}
	f, err := os.OpenFile(files[0], os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	blocks, err := io.ReadAll(f)
	at := bytes.Index(blocks, data)
	if err != nil || at < 0 {
		t.Fatalf("osd.%d has the data at offset %d: %v", osd, at, err)
	}
	if _, err := f.WriteAt([]byte{^data[0]}, int64(at)); err != nil {
		t.Fatal(err)
	}
}

// Every read method returns correct data, even when the primary sends corrupt blocks without verifying them.
func TestUnverifiedDataIsCheckedAndRepaired(t *testing.T) {
	t.Parallel()
	needUnverifiedReads(t)
	checkCorruptReads(t, 256<<10, zephtest.Disk())
}

// On an encrypted session, the primary finds the corrupt block only after it has sent the first slices of the reply.
func TestCorruptLateSliceIsRepaired(t *testing.T) {
	t.Parallel()
	needUnverifiedReads(t)
	checkCorruptReads(t, 1<<20, zephtest.Disk(), zephtest.Auth())
}

func checkCorruptReads(t *testing.T, chunk int, options ...zephtest.Option) {
	c, ctx, random := zephtest.Start(t, 1, 3, options...), t.Context(), rand.NewChaCha8([32]byte{})
	pool := c.Pool("demo")
	pool.Client().SetPiece(chunk)
	get := func(name string, _ int) ([]byte, error) {
		var b bytes.Buffer // not a Restarter, so GetTo cannot discard data that it has already written
		_, err := pool.GetTo(ctx, name, &b)
		return b.Bytes(), err
	}
	readAt := func(name string, size int) ([]byte, error) {
		b := make([]byte, size)
		_, err := pool.ReadAt(ctx, name, b, 0)
		return b, err
	}
	for _, tt := range []struct {
		name string
		size int
		read func(name string, size int) ([]byte, error)
	}{
		{"get in one request", 64<<10 + 5, get},
		{"get in two requests", chunk, get},
		{"get of chunks", 2 * chunk, get},
		{"range of a plain object", chunk, readAt},
		{"range of chunks", 2 * chunk, readAt},
	} {
		want := make([]byte, tt.size)
		random.Read(want)
		if _, err := pool.Put(ctx, tt.name, bytes.NewReader(want), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
		check := func(when string) {
			if got, err := tt.read(tt.name, tt.size); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("%s, %s: wrong data, or %v", tt.name, when, err)
			}
		}
		check("from the disk")
		var unverified bool
		var err error
		for try := 0; try < 5 && !unverified && err == nil; try++ { // the kernel may evict the pages at any time
			check("from the page cache")
			unverified, err = pool.IsChunkUnverified(ctx, tt.name)
		}
		if tt.size <= chunk && !unverified || err != nil {
			t.Errorf("%s: the OSD verifies cached data itself: %v", tt.name, err)
		}
		for osd := range 3 { // corrupt a different block on each OSD, so that it does not matter which is the primary
			flipInBlockFile(t, osd, want[tt.size-(osd+1)*8192:][:32])
		}
		check("with a corrupt block")
		check("after the repair")
	}
}

// The OSD verifies data itself if the client has no checksum for it, or if a stale block could reveal data that the
// client may not read.
func TestWhenOSDsVerify(t *testing.T) {
	t.Parallel()
	needUnverifiedReads(t)
	for _, auth := range []bool{false, true} {
		options := []zephtest.Option{zephtest.Disk()}
		if auth {
			options = append(options, zephtest.Auth())
		}
		pool, ctx := zephtest.Start(t, 1, 3, options...).Pool("demo"), t.Context()
		_, err := pool.Put(ctx, "object", bytes.NewReader(make([]byte, 64<<10)), client.PutOptions{})
		if err == nil && !auth {
			_, err = pool.Append(ctx, "object", []byte("clears the checksum"))
		}
		if err != nil {
			t.Fatal(err)
		}
		for range 2 { // the first read fills the page cache
			if unverified, err := pool.IsUnverified(ctx, "object"); unverified || err != nil {
				t.Errorf("authentication %v: unverified %v, %v", auth, unverified, err)
			}
		}
	}
}
