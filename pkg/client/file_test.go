package client

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/iotest"
	"testing/synctest"

	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

func openFile(t *testing.T, p Pool, name string) *File {
	t.Helper()
	f, err := p.Open(t.Context(), name)
	wantError(t, err, nil)
	t.Cleanup(func() { f.Close() })
	return f
}

// putUnstriped stores a plain object with a checksum, even if it is larger than a chunk.
func putUnstriped(t *testing.T, p Pool, name string, data []byte) {
	t.Helper()
	_, err := p.Put(t.Context(), name, bytes.NewReader(data), PutOptions{plainSize: len(data)})
	wantError(t, err, nil)
}

func TestFileReads(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	for _, size := range []int{0, 1, chunk, chunk + 1, 3*chunk + 5} {
		data := bytesOf(1, size)
		put(t, p, "a", data)
		putUnstriped(t, p, "plain", data)
		// Use a chunk size at which read blocks span chunks, as they do if another client striped the object
		// differently.
		p.c.chunk = 3000
		spanning := openFile(t, p, "a")
		p.c.chunk = chunk
		for _, f := range []*File{openFile(t, p, "a"), openFile(t, p, "plain"), spanning} {
			if err := iotest.TestReader(f, data); err != nil {
				t.Errorf("%+v: %v", f.Info(), err)
			}
		}
	}
	f := openFile(t, p, "a")
	_, err := f.ReadAt(make([]byte, 1), -1)
	wantError(t, err, fs.ErrInvalid)
	_, err = f.Seek(-1, io.SeekStart)
	wantError(t, err, fs.ErrInvalid)
	f.Close()
	_, err = f.Read(make([]byte, 1))
	wantError(t, err, fs.ErrClosed)
}

func TestFileConcurrentReadAt(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	data := bytesOf(1, 2*maxBlocks*chunk)
	put(t, p, "a", data)
	f := openFile(t, p, "a")
	var all sync.WaitGroup
	for seed := range uint64(8) {
		all.Go(func() {
			rng := rand.New(rand.NewPCG(seed, 0))
			for range 20 {
				buf := make([]byte, rng.IntN(8*chunk))
				off := rng.IntN(len(data) - len(buf))
				if _, err := f.ReadAt(buf, int64(off)); err != nil || !bytes.Equal(buf, data[off:][:len(buf)]) {
					t.Errorf("%d bytes at %d are wrong: %v", len(buf), off, err)
				}
			}
		})
	}
	all.Wait()
}

// TestFileKeepsItsVersion changes an object in every possible way while it is open. Reads must return either the data
// as of the open, or ErrChanged.
func TestFileKeepsItsVersion(t *testing.T) {
	t.Parallel()
	_, p := demo(t)
	ctx, old := t.Context(), bytesOf(1, 3*chunk)
	for _, c := range []struct {
		name   string
		change func() error
		want   error
	}{
		{"replaced by a small object", func() error { put(t, p, "a", []byte("x")); return nil }, ErrChanged},
		{"replaced by a plain object", func() error { putUnstriped(t, p, "a", bytesOf(2, len(old))); return nil }, ErrChanged},
		{"replaced by a striped object", func() error { put(t, p, "a", bytesOf(2, len(old))); return nil }, ErrChanged},
		{"removed", func() error { return p.Remove(ctx, "a") }, ErrChanged},
		{"given an attribute", func() error { _, err := p.Apply(ctx, "a", new(Write).SetXattr("k", nil)); return err }, nil},
		{"given the note of a put", func() error { return p.NoteOfPut(ctx, "a") }, nil},
	} {
		for _, store := range []func(){func() { put(t, p, "a", old) }, func() { putUnstriped(t, p, "a", old) }} {
			store()
			f := openFile(t, p, "a")
			got := make([]byte, 10)
			_, err := f.Read(got)
			wantError(t, err, nil)
			wantError(t, c.change(), nil)
			rest, err := io.ReadAll(f)
			if got = append(got, rest...); !bytes.HasPrefix(old, got) || (len(got) == len(old)) != (c.want == nil) {
				t.Errorf("%s, %+v: read %d bytes, %v", c.name, f.Info(), len(got), err)
			}
			wantError(t, err, c.want)
		}
	}
}

func TestFileDetectsCorruption(t *testing.T) {
	t.Parallel()
	c, p := demo(t)
	for _, corrupt := range []steps{writeFull(bytesOf(2, chunk)), writeFull([]byte("short")), step(wire.StepRemove)} {
		put(t, p, "a", bytesOf(1, 2*chunk))
		_, _, err := p.chunks().write(t.Context(), c.names(wire.PiecesNamespace)[0], corrupt)
		wantError(t, err, nil)
		_, err = io.ReadAll(openFile(t, p, "a"))
		wantError(t, err, ErrDamaged)
	}
}

func TestFileReadIsInterrupted(t *testing.T) {
	t.Parallel()
	c, p := demo(t)
	put(t, p, "a", bytesOf(1, 2*chunk))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	canceled, err := p.Open(ctx, "a")
	wantError(t, err, nil)
	closed := openFile(t, p, "a")
	interrupt := func(f *File, how func(), want error) {
		c.mu.Lock()
		c.before = func(string, any) bool { how(); return false }
		c.mu.Unlock()
		_, err := f.Read(make([]byte, 1))
		wantError(t, err, want)
	}
	interrupt(canceled, cancel, context.Canceled)
	interrupt(closed, func() { closed.Close() }, fs.ErrClosed)
}

// TestReadAhead checks how many blocks are fetched for each access pattern, and that the cache stays within its limit.
func TestReadAhead(t *testing.T) {
	for _, c := range []struct{ reads, stride, fetches int }{
		{1, 1, 1},
		{5, 1, 9},
		{300, 1, 300 + maxAhead},
		{1000, 1, 1000}, // read-ahead stops at the end of the object
		{300, 3, 300},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				fetched := make(chan int64, 2000)
				cache := &blockCache{size: 1000, blockSize: 1, fetch: func(off int64, n int) ([]byte, error) {
					fetched <- off
					return make([]byte, n), nil
				}}
				for i := range c.reads {
					_, err := cache.from(int64(i * c.stride))
					wantError(t, err, nil)
					synctest.Wait()
				}
				if len(fetched) != c.fetches || len(cache.blocks) > maxBlocks {
					t.Errorf("%d fetches, %d cached blocks", len(fetched), len(cache.blocks))
				}
			})
		})
	}
}

func TestFailedBlockIsFetchedAgain(t *testing.T) {
	next := errFailing
	cache := &blockCache{size: 1, blockSize: 1, fetch: func(int64, int) ([]byte, error) { return []byte{0}, next }}
	_, err := cache.from(0)
	wantError(t, err, errFailing)
	next = nil
	_, err = cache.from(0)
	wantError(t, err, nil)
}
