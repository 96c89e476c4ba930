package objectcmd

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"zeph/pkg/client"
)

// sumCache remembers checksums from one sync of a directory to the next, so that unchanged data is not read again. A key
// is a hash of everything that identifies one version of a file or object. An entry therefore never becomes wrong, only
// useless, and losing a checksum costs only time. It also holds the keys of noteDefaultMode, without which an object may
// become private. It is safe for concurrent use.
type sumCache struct {
	file string           // where it is stored; empty if it is not
	now  func() time.Time // the clock that is compared with change times

	mu      sync.Mutex
	old     []sumEntry      // from the previous sync, sorted by key
	used    []bool          // for each old entry, whether this sync has needed it
	added   []sumEntry      // by this sync
	trusted map[uint64]bool // by device; see hasChangeTimes
}

// sumKey identifies some content. It is zero if the content could change without changing its key.
type sumKey uint64

type sumEntry struct {
	key sumKey
	sum uint64
}

func hashKey(name string, numbers ...uint64) sumKey {
	text := make([]byte, 0, 256)
	for _, n := range numbers {
		text = binary.LittleEndian.AppendUint64(text, n)
	}
	return sumKey(xxhash.Sum64(append(text, name...)))
}

// fileKey returns the key of an open file. Call it before reading the file: a write during the read then changes the
// file's key, so the checksum of the mixed content is never looked up.
func (c *sumCache) fileKey(rel string, f *os.File) sumKey {
	now := c.now()
	info, err := f.Stat()
	if err != nil {
		return 0
	}
	file := recordOf(info)
	inode, changed := inodeAndChangeTime(info)
	isRecent := now.Sub(changed) < recentWrite // another write might not advance the change time
	isRound := changed.Nanosecond() == 0       // the builders of file system images choose such times
	if isRecent || isRound || !c.trusts(file.device, f) {
		return 0
	}
	// The inode tells files apart if their directories are swapped, which changes none of their times.
	return hashKey("file "+rel, uint64(file.size), uint64(file.modified().UnixNano()), uint64(changed.UnixNano()),
		file.device, inode)
}

// objectKey returns the key of an object's version. Its time keeps the versions of different clusters apart.
func (s *syncer) objectKey(object client.Info) sumKey {
	return hashKey(fmt.Sprintf("object %v %q %v %s", s.p.ID(), s.namespace, object.Version, object.Name),
		object.Size, uint64(object.Modified.UnixNano()))
}

func (c *sumCache) trusts(device uint64, f *os.File) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	trusted, ok := c.trusted[device]
	if !ok {
		trusted = hasChangeTimes(f)
		c.trusted[device] = trusted
	}
	return trusted
}

// find returns the index of an old entry.
func (c *sumCache) find(key sumKey) (int, bool) {
	return slices.BinarySearchFunc(c.old, key, func(e sumEntry, key sumKey) int { return cmp.Compare(e.key, key) })
}

// get returns the checksum that an earlier sync has stored under a key.
func (c *sumCache) get(key sumKey) (sum uint64, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	at, ok := c.find(key)
	if !ok || key == 0 {
		return 0, false
	}
	c.used[at] = true
	return c.old[at].sum, true
}

// put records the checksum of content that has just been read.
func (c *sumCache) put(key sumKey, sum uint64) {
	if key == 0 || c.file == "" {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if at, ok := c.find(key); ok && c.old[at].sum == sum {
		c.used[at] = true
	} else if len(c.added) < maxSumEntries {
		c.added = append(c.added, sumEntry{key, sum})
	}
}

// entries returns what the next sync should know, sorted by key. A sync that has not seen every file cannot tell which
// old entries are obsolete, so it keeps them all.
func (c *sumCache) entries(sawAll bool) []sumEntry {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := append(make([]sumEntry, 0, len(c.added)+len(c.old)), c.added...)
	for i, e := range c.old {
		if c.used[i] || !sawAll {
			all = append(all, e)
		}
	}
	all = all[:min(len(all), maxSumEntries)]
	slices.SortStableFunc(all, func(a, b sumEntry) int { return cmp.Compare(a.key, b.key) })
	return slices.CompactFunc(all, func(a, b sumEntry) bool { return a.key == b.key }) // an added entry wins
}
