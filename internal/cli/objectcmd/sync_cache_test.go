//go:build unix

package objectcmd

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/cli/app"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// cachedSyncs runs syncs of one directory, with a clock by which its files are old enough to be cached.
type cachedSyncs struct {
	t          *testing.T
	pool       client.Pool
	dir, cache string
	warnings   bytes.Buffer
}

func newCachedSyncs(t *testing.T) *cachedSyncs {
	t.Parallel()
	c := &cachedSyncs{t: t, dir: t.TempDir(), cache: filepath.Join(t.TempDir(), "sync", "test.sums")}
	dir, err := os.Open(c.dir)
	noErrors(t, err)
	defer dir.Close()
	if !hasChangeTimes(dir) {
		t.Skip("TMPDIR is on a file system whose files are not cached")
	}
	c.pool = zephtest.Start(t, 1, 3).Pool("demo")
	return c
}

func noErrors(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// write writes a file with a fixed modification time. It repeats that until the change time has advanced, as it would
// have if the file were as old as the test pretends.
func (c *cachedSyncs) write(name, content string) {
	path := filepath.Join(c.dir, name)
	changed := func() (at time.Time) {
		if info, err := os.Stat(path); err == nil {
			_, at = inodeAndChangeTime(info)
		}
		return at
	}
	noErrors(c.t, os.MkdirAll(filepath.Dir(path), 0o755))
	for before := changed(); changed().Equal(before); {
		noErrors(c.t, os.WriteFile(path, []byte(content), 0o644), os.Chtimes(path, time.Time{}, time.Unix(1e9, 0)))
	}
}

// transfers runs an upload, or whatever the options make of it, and checks how many files it transfers.
func (c *cachedSyncs) transfers(want int, options ...func(*syncer)) {
	c.t.Helper()
	a := &app.App{Stdout: io.Discard, Stderr: &c.warnings}
	s := &syncer{objects: &objects{a: a}, fails: &failures{a: a}, limit: workLimit{files: 4}, upload: true, root: c.dir, p: c.pool}
	s.sums = loadSums(c.cache)
	s.sums.now = func() time.Time { return time.Now().Add(time.Hour) }
	for _, option := range options {
		option(s)
	}
	noErrors(c.t, s.run(c.t.Context(), nil))
	if s.result.Transferred != want {
		c.t.Fatalf("transferred %d files, want %d", s.result.Transferred, want)
	}
}

func downloading(s *syncer) { s.upload = false }
func dryRun(s *syncer)      { s.result.DryRun = true }
func readingAll(s *syncer)  { s.checksum = true }

// falsify changes every cached checksum, so that a transfer shows that the cache was consulted instead of the data.
func (c *cachedSyncs) falsify() {
	entries := loadSums(c.cache).old
	for i := range entries {
		entries[i].sum++
	}
	noErrors(c.t, os.WriteFile(c.cache, encodeSums(entries), 0o600))
}

func (c *cachedSyncs) holds(want int) {
	c.t.Helper()
	if got := len(loadSums(c.cache).old); got != want {
		c.t.Fatalf("the cache has %d entries, want %d", got, want)
	}
}

func TestCacheSavesReads(t *testing.T) {
	c := newCachedSyncs(t)
	c.write("small", "1")
	c.write("striped", strings.Repeat("x", client.PieceSize+1))
	c.transfers(2)
	c.transfers(0)
	c.falsify()
	c.transfers(2, dryRun)
	c.transfers(2, dryRun, downloading)
	c.transfers(0, readingAll) // which also corrects the cache
	c.transfers(0)
	c.holds(2)
	for path, want := range map[string]os.FileMode{c.cache: 0o600, filepath.Dir(c.cache): 0o700} {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: got %v, %v, want mode %v", path, info, err, want)
		}
	}
}

func TestCacheMissesNoChange(t *testing.T) {
	c := newCachedSyncs(t)
	c.write("a/file", "1")
	c.write("b/file", "2")
	c.transfers(2)
	c.write("a/file", "3")
	c.transfers(1)
	c.holds(2)
	noErrors(t, os.Rename(c.dir+"/a", c.dir+"/c"), os.Rename(c.dir+"/b", c.dir+"/a"), os.Rename(c.dir+"/c", c.dir+"/b"))
	c.transfers(2)
	c.write("a/file", "4")
	c.transfers(1, downloading)
}

func TestCacheOfObjectWithoutChecksum(t *testing.T) {
	c := newCachedSyncs(t)
	overwrite := func(content string) {
		_, err := c.pool.Apply(t.Context(), "log", new(client.Write).WriteAt(0, []byte(content)))
		noErrors(t, err)
	}
	overwrite("1")
	c.transfers(1, downloading)
	c.transfers(0, downloading)
	c.holds(2)
	overwrite("2")
	c.transfers(1, downloading)
}

func TestWhatIsNotCached(t *testing.T) {
	c := newCachedSyncs(t)
	c.write("a", "1")
	c.transfers(1, dryRun)
	c.transfers(1, func(s *syncer) { s.sums.now = func() time.Time { return time.Now().Add(-time.Hour) } })
	c.transfers(0, func(s *syncer) {
		info, err := os.Stat(c.dir + "/a")
		noErrors(t, err)
		_, changed := inodeAndChangeTime(info)
		s.sums.now = func() time.Time { return changed.Add(recentWrite - time.Second) }
	})
	c.transfers(0, func(s *syncer) {
		info, err := os.Stat(c.dir + "/a")
		noErrors(t, err)
		s.sums.trusted[recordOf(info).device] = false
	})
	if _, err := os.Stat(filepath.Dir(c.cache)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the cache's directory was created: %v", err)
	}
}

func TestBrokenCache(t *testing.T) {
	c := newCachedSyncs(t)
	c.write("a", "1")
	c.transfers(1)
	intact, err := os.ReadFile(c.cache)
	noErrors(t, err)
	for i := range intact {
		flipped := slices.Clone(intact)
		flipped[i] ^= 1
		if decodeSums(flipped) != nil || decodeSums(intact[:i]) != nil {
			t.Fatalf("a cache that is corrupt or ends at byte %d was accepted", i)
		}
	}
	noErrors(t, os.WriteFile(c.cache, intact[:20], 0o600))
	c.transfers(0)
	c.holds(1)

	c.cache += "/below-a-file"
	c.write("a", "2")
	c.transfers(1)
	if got := c.warnings.String(); strings.Count(got, "checksums cannot be cached") != 1 {
		t.Errorf("got the warnings %q", got)
	}
}

func TestCacheKeepsEntriesOfInterruptedSync(t *testing.T) {
	file := filepath.Join(t.TempDir(), "test.sums")
	save := func(key sumKey, sawAll bool) {
		c := loadSums(file)
		c.put(key, 7)
		if err := c.save(sawAll); err != nil {
			t.Error(err)
		}
	}
	var syncs sync.WaitGroup
	for key := range sumKey(8) {
		syncs.Go(func() { save(key+1, true) })
	}
	syncs.Wait()
	save(100, false)
	if got := loadSums(file).old; len(got) != 2 {
		t.Errorf("got %v, want the entries of one concurrent sync and of the interrupted one", got)
	}
}

func TestCacheEvictsLeastRecentlyUsed(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("ZEPH_CACHE_DIR", dir)
	var files []string
	for _, root := range []string{"oldest", "older", "newer", "newest"} {
		file, err := sumsFile(root, nil)
		noErrors(t, err, os.MkdirAll(filepath.Dir(file), 0o700))
		files = append(files, file)
	}
	files[0] = filepath.Join(dir, "sync", "not ours")
	for i, file := range files[:3] {
		noErrors(t, os.WriteFile(file, nil, 0o600), os.Truncate(file, maxSumsBytes/2), os.Chtimes(file, time.Time{}, time.Unix(int64(i+1), 0)))
	}
	c := loadSums(files[3])
	c.put(1, 1)
	noErrors(t, c.save(true))
	for i, file := range files {
		if _, err := os.Stat(file); (err != nil) != (i == 1) {
			t.Errorf("file %d: %v", i, err)
		}
	}
}

func FuzzDecodeSums(f *testing.F) {
	f.Add(encodeSums([]sumEntry{{1, 2}, {3, 4}}))
	f.Add([]byte(sumsMagic))
	f.Fuzz(func(t *testing.T, data []byte) {
		if entries := decodeSums(data); entries != nil && !bytes.Equal(encodeSums(entries), data) {
			t.Errorf("%x was read as %v", data, entries)
		}
	})
}
