package objectcmd

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/cli/localfile"
)

// A cache file consists of sumsMagic, the entries, and an xxhash64 of both. All numbers are little-endian. It is only
// ever replaced as a whole, so concurrent syncs need no lock: the last one wins.
const (
	sumsMagic    = "ZEPHSUM1"
	sumEntrySize = 16

	maxSumsBytes  = 256 << 20 // for all cache files together
	minSumsCharge = 64 << 10  // what a small file counts as, which bounds the number of files
	maxSumEntries = maxSumsBytes / 2 / sumEntrySize
)

// sumsName matches the names of cache files, and of the temporary files that a killed sync leaves behind.
var sumsName = regexp.MustCompile(`^\.?[0-9a-f]{32}\.sums(\..*\.tmp)?$`)

// sumsFile returns the path of the cache for a directory, or "" if there is to be none. Syncs that exclude different
// files have separate caches, because each drops the entries that it has not needed.
func sumsFile(root string, exclude []string) (string, error) {
	dir := os.Getenv("ZEPH_CACHE_DIR")
	switch dir {
	case "off":
		return "", nil
	case "":
		base, err := os.UserCacheDir()
		if err != nil {
			return "", err
		}
		dir = filepath.Join(base, "zeph")
	}
	root, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}
	id := sha256.Sum256(fmt.Appendf(nil, "%q %q", root, exclude))
	return filepath.Join(dir, "sync", fmt.Sprintf("%x.sums", id[:16])), nil
}

// loadSums reads a cache file. One that is missing, unreadable or corrupt counts as empty.
func loadSums(file string) *sumCache {
	c := &sumCache{file: file, now: time.Now, trusted: map[uint64]bool{}}
	if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() && info.Size() <= maxSumsBytes {
		data, _ := os.ReadFile(file)
		c.old = decodeSums(data)
		c.used = make([]bool, len(c.old))
	}
	return c
}

// save stores the cache for the next sync; see sumCache.entries.
func (c *sumCache) save(sawAll bool) error {
	if c.file == "" {
		return nil
	}
	entries := c.entries(sawAll)
	if slices.Equal(entries, c.old) {
		_ = os.Chtimes(c.file, time.Time{}, time.Now()) // if this fails, the file is only evicted sooner
		return nil
	}
	dir, data := filepath.Dir(c.file), encodeSums(entries)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	evictSums(dir, filepath.Base(c.file), maxSumsBytes-max(int64(len(data)), minSumsCharge))
	return localfile.WriteSecret(c.file, data)
}

// evictSums removes the least recently used cache files until all but the one named keep fit into room bytes. It ignores
// errors, because another sync may be doing the same.
func evictSums(dir, keep string, room int64) {
	var files []fs.FileInfo
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && e.Name() != keep && sumsName.MatchString(e.Name()) {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, f := range files {
		room -= max(f.Size(), minSumsCharge)
		if room < 0 {
			_ = os.Remove(filepath.Join(dir, f.Name()))
		}
	}
}

func encodeSums(entries []sumEntry) []byte {
	data := append(make([]byte, 0, len(sumsMagic)+len(entries)*sumEntrySize+8), sumsMagic...)
	for _, e := range entries {
		data = binary.LittleEndian.AppendUint64(data, uint64(e.key))
		data = binary.LittleEndian.AppendUint64(data, e.sum)
	}
	return binary.LittleEndian.AppendUint64(data, xxhash.Sum64(data))
}

// decodeSums returns nil unless data is an intact cache file.
func decodeSums(data []byte) []sumEntry {
	body, ok := bytes.CutPrefix(data, []byte(sumsMagic))
	if !ok || len(body)%sumEntrySize != 8 {
		return nil
	}
	if end := len(data) - 8; binary.LittleEndian.Uint64(data[end:]) != xxhash.Sum64(data[:end]) {
		return nil
	}
	entries := make([]sumEntry, len(body)/sumEntrySize)
	for i := range entries {
		e := body[i*sumEntrySize:]
		entries[i] = sumEntry{sumKey(binary.LittleEndian.Uint64(e)), binary.LittleEndian.Uint64(e[8:])}
	}
	return entries
}
