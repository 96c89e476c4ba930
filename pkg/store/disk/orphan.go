package disk

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math/bits"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// An orphan is an intact object outside any PG. On arm64, releases up to 0.7 removed the record of a pool's last PG but
// left its objects, which may be the only copies. A new replica of that PG would adopt them, and its backfill would
// delete them. Open therefore sets orphans aside, under pool ids that no cluster uses.

// asideStep is added to an orphan's pool id to set it aside. It is added again while the resulting key is taken, which
// happens if the same object was orphaned twice.
const asideStep osdmap.PoolID = 1 << 48

func isAside(k store.Key) bool { return k.Pool >= asideStep }

// OrphanCount counts the orphans of one pool.
type OrphanCount struct {
	Pool    osdmap.PoolID
	Objects uint64
	Bytes   uint64
}

// Orphans counts the objects that belong to no PG, by pool. The result does not change while the store is open.
func (s *Store) Orphans() []OrphanCount {
	if s.orphans == nil {
		return nil
	}
	return slices.SortedFunc(maps.Values(*s.orphans), func(a, b OrphanCount) int { return cmp.Compare(a.Pool, b.Pool) })
}

func (s *Store) countOrphans() error {
	counts := map[osdmap.PoolID]OrphanCount{}
	s.orphans = &counts
	return s.eachOrphan(func(it store.Item) error {
		pool := it.Key.Pool % asideStep
		n := counts[pool]
		counts[pool] = OrphanCount{pool, n.Objects + 1, n.Bytes + it.Info.Size}
		return nil
	})
}

// eachOrphan visits all orphans in key order, whether or not they are set aside. The committer must not be running.
func (s *Store) eachOrphan(visit func(store.Item) error) error {
	if !s.hasUnowned {
		return nil
	}
	unrecorded, err := s.unrecordedPGs()
	if err != nil {
		return err
	}
	for from, more := (store.Key{Pool: 1}), true; more; {
		var items []store.Item
		if items, more, err = s.List(from, store.Key{Pool: 1<<63 - 1}, 0); err != nil {
			return err
		}
		start := from
		for _, it := range items {
			if it.Damaged { // its key may be wrong too
				continue
			}
			from = it.Key.Next()
			owns := func(span store.Span) bool { return span.Has(it.Key) }
			isUnfinished := isAside(it.Key) && it.Info.Version == store.Version{}
			if s.committer.pgs.ownerOf(it.Key) != nil || slices.ContainsFunc(unrecorded, owns) || isUnfinished {
				continue
			}
			if err := visit(it); err != nil {
				return err
			}
		}
		if more && from == start { // the whole page is corrupt
			from = slices.MaxFunc([]store.Key{start, items[len(items)-1].Key}, store.Key.Compare).Next()
		}
	}
	return nil
}

// unrecordedPGs returns the widest possible spans of the PGs that have a log but no record. Such a PG was not removed:
// its record's key is corrupt. Its objects stay in place, so that the PG can use them when it is rebuilt.
func (s *Store) unrecordedPGs() (spans []store.Span, err error) {
	err = s.views.look(func(r *reader) error {
		spans = nil
		c := r.cursor(bucketLog)
		var last []byte
		for k, value := c.seek(nil); k != nil; k, value = c.next() {
			if last != nil && bytes.HasPrefix(k, last) {
				continue
			}
			id, _, keyErr := splitPG(k)
			if _, err := unsealed(bucketLog, k, value); err != nil || keyErr != nil {
				continue
			}
			last = pgKey(id)
			if p := s.committer.pgs.all[id]; p == nil || p.broken {
				spans = append(spans, store.Span{PG: id, Bits: uint8(bits.Len32(id.Seed))})
			}
		}
		return c.err()
	})
	return spans, err
}

// Orphan is an object that belongs to no PG.
type Orphan struct {
	Key    store.Key // the object's original key
	Info   store.Info
	Reader store.Reader // reads the object, until its Folder is closed
	Stored store.Key    // the key to pass to Reader
}

// Orphans visits the objects that belong to no PG, until visit returns an error.
func (f *Folder) Orphans(visit func(Orphan) error) error {
	if f.store == nil {
		return fmt.Errorf("directory %s: %s cannot be read: zeph-osd store inspect shows why", f.dir, dbName)
	}
	return f.store.eachOrphan(func(it store.Item) error {
		o := Orphan{Key: it.Key, Info: it.Info, Reader: f.store, Stored: it.Key}
		o.Key.Pool %= asideStep
		return visit(o)
	})
}
