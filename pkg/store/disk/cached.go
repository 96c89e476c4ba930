package disk

import (
	"errors"
	"os"
	"sync"

	"zeph/internal/disk/blockio"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// Cached returns a Reader that serves reads from the page cache.
func (s *Store) Cached() store.Reader { return cachedReader{s} }

// cachedReader reads objects without waiting for the disk. It does not serve listings or PG reads.
type cachedReader struct{ s *Store }

// cachedFile reads a file only from the page cache.
type cachedFile struct{ *os.File }

func (f cachedFile) ReadAt(b []byte, off int64) (int, error) {
	if !blockio.ReadCached(f.File, b, off) {
		return 0, store.ErrUncached
	}
	return len(b), nil
}

// cachedRead is the scratch memory for one read. It is pooled, because it would otherwise account for most of a small
// read's allocations. It also caches the last object loaded, because a client read fetches an object's attributes first
// and then its data.
type cachedRead struct {
	source *view // the snapshot from which object was loaded; nil if there is no object
	reader reader
	view   view
	index  index
	object object
}

var cachedReads = sync.Pool{New: func() any { return new(cachedRead) }}

// load reads an object from a snapshot, unless the previous read has already done so.
func (m *cachedRead) load(v *view, blocks *blockFile, k store.Key) error {
	if m.source == v && m.object.key == k {
		return nil
	}
	key := m.object.row
	m.object.reset()
	m.source, m.object.row = nil, key
	if m.index.Reader != v.index.cached {
		m.index.Reader, m.view.objects = v.index.cached, v.index.cached.Cursor(bucketObjects)
		m.index.strays = v.index.strays
	}
	m.view = view{v.recent, v.frozen, &m.index, v.tombstones, m.view.objects}
	m.reader = reader{view: &m.view, blocks: blocks, way: fromMemory}
	err := m.reader.load(&m.object, k)
	if err == nil {
		m.source = v
	}
	return err
}

// look runs a read against the last durable state. Every error except "not found" becomes ErrUncached, because apparent
// corruption may just be a block that is being overwritten, and only the store's regular read path can tell the
// difference.
func (c cachedReader) look(k store.Key, read func(r *reader, o *object) error) error {
	v, err := c.s.views.acquire()
	if err != nil {
		return err
	}
	defer c.s.views.release(v)
	m := cachedReads.Get().(*cachedRead)
	defer cachedReads.Put(m)
	if err = m.load(v, c.s.blocks, k); err == nil {
		err = read(&m.reader, &m.object)
	}
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return store.ErrUncached
	}
	return err
}

// Read appends bytes of an object to dst.
func (c cachedReader) Read(dst []byte, k store.Key, off, n uint64) (got []byte, info store.Info, err error) {
	got = dst
	err = c.look(k, func(r *reader, o *object) error {
		info = o.record.info
		from := min(off, info.Size)
		n := min(n, info.Size-from)
		if n > store.CachedBytes {
			return store.ErrUncached
		}
		data, err := r.data(dst, o, from, from+n)
		if err == nil {
			got = data
		}
		return err
	})
	if err != nil {
		return dst, store.Info{}, err
	}
	return got, info, nil
}

// Stat returns the Info of an object.
func (c cachedReader) Stat(k store.Key) (info store.Info, err error) {
	err = c.look(k, func(_ *reader, o *object) error { info = o.record.info; return nil })
	return info, err
}

// Attrs returns the attributes of an object.
func (c cachedReader) Attrs(k store.Key) (attrs []store.Attr, info store.Info, err error) {
	err = c.look(k, func(_ *reader, o *object) error {
		attrs, info = o.record.copyAttrs(), o.record.info
		return nil
	})
	return attrs, info, err
}

// Omap serves only objects without an omap, because listing a page of entries would take too long.
func (c cachedReader) Omap(k store.Key, from, to string, max int) (rows []store.Row, more bool, err error) {
	err = c.look(k, func(r *reader, o *object) (err error) {
		if o.record.info.OmapRows > 0 {
			return store.ErrUncached
		}
		rows, more, err = r.omap(o, from, to, max)
		return err
	})
	return rows, more, err
}

// List always returns ErrUncached, as do all the methods below.
func (cachedReader) List(store.Key, store.Key, int) ([]store.Item, bool, error) {
	return nil, false, store.ErrUncached
}

// PGs returns ErrUncached.
func (cachedReader) PGs() ([]osdmap.PGID, error) { return nil, store.ErrUncached }

// PG returns ErrUncached.
func (cachedReader) PG(osdmap.PGID) (store.PGState, error) {
	return store.PGState{}, store.ErrUncached
}

// LogAfter returns ErrUncached.
func (cachedReader) LogAfter(osdmap.PGID, store.Version, int) ([]store.LogEntry, bool, error) {
	return nil, false, store.ErrUncached
}

// LogBefore returns ErrUncached.
func (cachedReader) LogBefore(osdmap.PGID, store.Version, int) ([]store.LogEntry, bool, error) {
	return nil, false, store.ErrUncached
}

// Rows returns ErrUncached.
func (cachedReader) Rows(osdmap.PGID, string, string, int) ([]store.Row, bool, error) {
	return nil, false, store.ErrUncached
}

// Verify returns ErrUncached.
func (cachedReader) Verify(store.Key) (store.Verified, error) {
	return store.Verified{}, store.ErrUncached
}

// OmapBytes reads the omap, as far as it is cached.
func (c cachedReader) OmapBytes(k store.Key) (uint64, error) { return store.MeasureOmap(c, k) }

// Kept returns ErrUncached.
func (cachedReader) Kept(osdmap.PGID) ([]store.KeptWrite, error) { return nil, store.ErrUncached }
