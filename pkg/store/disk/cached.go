package disk

import (
	"errors"
	"os"

	"zeph/pkg/blockio"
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

// look runs a read against the last durable state. Every error except "not found" becomes ErrUncached, because apparent
// corruption may just be a block that is being overwritten, and only the store's regular read path can tell the
// difference.
func (c cachedReader) look(k store.Key, read func(r *reader, o *object) error) error {
	v, err := c.s.views.acquire()
	if err != nil {
		return err
	}
	defer c.s.views.release(v)
	r := &reader{view: &view{v.recent, v.frozen, &index{Reader: v.index.cached}, v.tombstones}, blocks: c.s.blocks, way: fromMemory}
	o, err := r.find(k)
	if err == nil {
		err = read(r, o)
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
	err = c.look(k, func(_ *reader, o *object) error { attrs, info = o.record.attrs, o.record.info; return nil })
	return attrs, info, err
}

// Omap always returns ErrUncached, as do all the methods below.
func (cachedReader) Omap(store.Key, string, string, int) ([]store.Row, bool, error) {
	return nil, false, store.ErrUncached
}

// List returns ErrUncached.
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

// Kept returns ErrUncached.
func (cachedReader) Kept(osdmap.PGID) ([]store.KeptWrite, error) { return nil, store.ErrUncached }
