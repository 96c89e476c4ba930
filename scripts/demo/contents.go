package main

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"

	"zeph/internal/lab/loadgen"
	"zeph/pkg/client"
)

type sum [sha256.Size]byte

// contents records what was stored, so that reads can be verified.
type contents struct {
	mu      sync.Mutex
	objects map[string]content
	read    int
	bytes   uint64
}

// content describes the expected contents of an object. If the outcome of the write is unknown, the object is also
// allowed to be absent.
type content struct {
	sum    sum
	size   uint64
	unsure bool
}

func (c *contents) add(name string, x content) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.objects == nil {
		c.objects = make(map[string]content)
	}
	c.objects[name] = x
}

// put stores the contents of r as an object, and records their checksum.
func (s *story) put(ctx context.Context, name string, r io.Reader) (uint64, error) {
	h := sha256.New()
	count := &counter{hash: h}
	if _, err := s.pool.Put(ctx, name, io.TeeReader(r, count), client.PutOptions{}); err != nil {
		return 0, err
	}
	s.stored.add(name, content{sum: sum(h.Sum(nil)), size: count.n})
	return count.n, nil
}

// putDir stores all files in a directory.
func (s *story) putDir(ctx context.Context) (files int, bytes uint64, err error) {
	paths, err := filesOf(s.directory)
	if err != nil {
		return 0, 0, err
	}
	var mu sync.Mutex
	err = parallel(ctx, paths, func(ctx context.Context, path string) error {
		f, err := os.Open(filepath.Join(s.directory, path))
		if err != nil {
			return err
		}
		defer f.Close()
		n, err := s.put(ctx, "folder/"+filepath.ToSlash(path), f)
		mu.Lock()
		defer mu.Unlock()
		files, bytes = files+1, bytes+n
		return err
	})
	return files, bytes, err
}

// filesOf lists the files in a directory tree, skipping the top-level .git and bin.
func filesOf(directory string) ([]string, error) {
	var paths []string
	err := fs.WalkDir(os.DirFS(directory), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (path == ".git" || path == "bin") {
			return fs.SkipDir
		}
		if d.Type().IsRegular() {
			paths = append(paths, path)
		}
		return nil
	})
	if err == nil && len(paths) == 0 {
		err = fmt.Errorf("%s has no files", directory)
	}
	return paths, err
}

// workers is how many objects are stored or read in parallel.
const workers = 8

// parallel calls do for each name concurrently, stopping at the first error.
func parallel(ctx context.Context, names []string, do func(context.Context, string) error) error {
	return loadgen.Each(ctx, workers, len(names), func(ctx context.Context, i int) error {
		if err := do(ctx, names[i]); err != nil {
			return fmt.Errorf("%s: %w", names[i], err)
		}
		return nil
	})
}

// counter counts and hashes what is written to it.
type counter struct {
	hash hash.Hash
	n    uint64
}

func (c *counter) Write(p []byte) (int, error) {
	c.n += uint64(len(p))
	return c.hash.Write(p)
}

// Restart discards what was written. The client calls it when the object was replaced during the read.
func (c *counter) Restart() error {
	c.hash.Reset()
	c.n = 0
	return nil
}

// check reads an object back and compares it with what was written.
func (s *story) check(ctx context.Context, name string) error {
	got := &counter{hash: sha256.New()}
	_, err := s.pool.GetTo(ctx, name, got)
	switch {
	case errors.Is(err, client.ErrNotFound) && s.stored.objects[name].unsure:
		return nil
	case errors.Is(err, client.ErrNotFound):
		return fmt.Errorf("%w: the write was acknowledged, but the object does not exist", errLost)
	case err != nil:
		return err
	}
	return s.stored.compare(name, got)
}

// compare returns an error if an object's bytes differ from what was written.
func (c *contents) compare(name string, got *counter) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	want := c.objects[name]
	if sum(got.hash.Sum(nil)) != want.sum {
		return fmt.Errorf("%w: read %d bytes, which differ from the %d bytes written", errChanged, got.n, want.size)
	}
	c.read++
	c.bytes += got.n
	return nil
}

// noise returns an endless stream of incompressible bytes. The same seed gives the same bytes.
func noise(seed uint64) io.Reader {
	var key [32]byte
	binary.LittleEndian.PutUint64(key[:], seed)
	return rand.NewChaCha8(key)
}
