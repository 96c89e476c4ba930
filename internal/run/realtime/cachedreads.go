package realtime

import (
	"errors"
	"io"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// readCached tries to serve a read from the store's cache on the calling goroutine. It returns false, with no side
// effects, if the read needs disk I/O or exceeds the memory budget.
func (r *readers) readCached(e core.Read, memory *readMemory) bool {
	c, m := &r.onLoop.cached, &r.onLoop.metered
	*c = cachedReader{Reader: r.cached}
	*m = meteredReader{Reader: c, r: r, readMemory: *memory, left: memory.bytes}
	result := r.do(&e, m)
	r.mu.Lock()
	if c.failed || m.lacking > 0 {
		r.releaseLocked(&m.readMemory, m.bytes-memory.bytes)
		if memory.bytes > 0 { // a reservation, which may have moved to another budget
			*memory = m.forRetry()
		}
		r.mu.Unlock()
		return false
	}
	r.finish(&e, m, result)
	r.mu.Unlock()
	r.deliver(e.Token, result)
	return true
}

// cachedReader records whether a read was served entirely from memory.
type cachedReader struct {
	store.Reader
	failed bool // the read needs disk I/O
}

// note records whether err indicates that the read needs disk I/O, and returns err unchanged.
func (c *cachedReader) note(err error) error {
	c.failed = c.failed || errors.Is(err, store.ErrUncached)
	return err
}

func (c *cachedReader) Read(dst []byte, k store.Key, off, n uint64) ([]byte, store.Info, error) {
	got, info, err := c.Reader.Read(dst, k, off, n)
	return got, info, c.note(err)
}

func (c *cachedReader) Locate(k store.Key, off, n uint64) []*io.SectionReader {
	return store.Locate(c.Reader, k, off, n)
}

func (c *cachedReader) Stat(k store.Key) (store.Info, error) {
	info, err := c.Reader.Stat(k)
	return info, c.note(err)
}

func (c *cachedReader) Attrs(k store.Key) ([]store.Attr, store.Info, error) {
	attrs, info, err := c.Reader.Attrs(k)
	return attrs, info, c.note(err)
}

func (c *cachedReader) Omap(k store.Key, from, to string, max int) ([]store.Row, bool, error) {
	rows, more, err := c.Reader.Omap(k, from, to, max)
	return rows, more, c.note(err)
}

func (c *cachedReader) OmapBytes(k store.Key) (uint64, error) {
	n, err := c.Reader.OmapBytes(k)
	return n, c.note(err)
}

func (c *cachedReader) List(from, to store.Key, max int) ([]store.Item, bool, error) {
	items, more, err := c.Reader.List(from, to, max)
	return items, more, c.note(err)
}

func (c *cachedReader) PGs() ([]osdmap.PGID, error) {
	pgs, err := c.Reader.PGs()
	return pgs, c.note(err)
}

func (c *cachedReader) PG(id osdmap.PGID) (store.PGState, error) {
	state, err := c.Reader.PG(id)
	return state, c.note(err)
}

func (c *cachedReader) LogAfter(id osdmap.PGID, v store.Version, max int) ([]store.LogEntry, bool, error) {
	log, more, err := c.Reader.LogAfter(id, v, max)
	return log, more, c.note(err)
}

func (c *cachedReader) LogBefore(id osdmap.PGID, v store.Version, max int) ([]store.LogEntry, bool, error) {
	log, more, err := c.Reader.LogBefore(id, v, max)
	return log, more, c.note(err)
}

func (c *cachedReader) Rows(id osdmap.PGID, from, to string, max int) ([]store.Row, bool, error) {
	rows, more, err := c.Reader.Rows(id, from, to, max)
	return rows, more, c.note(err)
}

func (c *cachedReader) Verify(k store.Key) (store.Verified, error) {
	v, err := c.Reader.Verify(k)
	return v, c.note(err)
}

func (c *cachedReader) Kept(pg osdmap.PGID) ([]store.KeptWrite, error) {
	kept, err := c.Reader.Kept(pg)
	return kept, c.note(err)
}
