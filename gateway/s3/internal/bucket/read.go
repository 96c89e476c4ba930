package bucket

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
)

// Read returns a reader for a byte range of o, which must have come from Head. It blocks until the first bytes arrive.
// The data stays readable until the reader is closed or exhausted, even if the object is replaced.
func (s *Store) Read(ctx context.Context, bucket string, o Object, offset, length int64) (io.ReadCloser, error) {
	return s.ReadEncoded(ctx, bucket, o, func(size int64) int64 { return size }, offset, length)
}

// ReadEncoded is like Read for an object whose body was encoded, for example encrypted, and whose Size was set to the
// decoded size by the finish callback of Put or PutPart. The stored function converts the Size of the object, or of a
// part, to the number of bytes stored. Offset and length refer to the stored bytes.
func (s *Store) ReadEncoded(
	ctx context.Context, bucket string, o Object, stored func(int64) int64, offset, length int64,
) (io.ReadCloser, error) {
	var parts []Part
	o.Size = stored(o.Size)
	if o.Parts > 0 && length > 0 {
		list, err := s.PartList(ctx, bucket, o)
		if err != nil {
			return nil, err
		}
		parts, o.Size = list, 0
		for _, p := range parts {
			o.Size += stored(p.Size)
		}
	}
	if offset < 0 || length < 0 || length > o.Size-offset {
		return nil, fmt.Errorf("read %s/%s: the range of %d bytes from %d is not within its %d bytes", bucket, o.Key, length, offset, o.Size)
	}
	if length == 0 {
		return io.NopCloser(strings.NewReader("")), nil
	}
	if o.Inline > 0 {
		return s.readInline(ctx, bucket, o, offset, length)
	}
	b, err := s.space(ctx, bucket)
	if err != nil {
		return nil, err
	}
	pool, err := b.dataPool(ctx)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	remove := s.readers.add(o.Data)
	r := &reader{b: b, pool: pool, key: o.Key, ctx: ctx, extents: []extent{{o.Data, offset, length}}}
	r.end = func() { cancel(); remove() }
	if o.Parts > 0 {
		r.extents = extentsOf(parts, stored, offset, length)
	}
	if err := r.advance(); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

// extentsOf maps a range of a multipart object to ranges of its data objects.
func extentsOf(parts []Part, stored func(int64) int64, offset, length int64) (list []extent) {
	for _, p := range parts {
		p.Size = stored(p.Size)
		if from := max(offset, 0); from < p.Size && length > 0 {
			n := min(length, p.Size-from)
			list = append(list, extent{p.Data, from, n})
			length -= n
		}
		offset -= p.Size
	}
	return list
}

// parts returns the part list of a multipart object. The caller must not modify it.
func (b *space) parts(ctx context.Context, name string) ([]Part, error) {
	if parts := b.store.lists.get(name); parts != nil {
		return parts, nil
	}
	pool, err := b.dataPool(ctx)
	if err != nil {
		return nil, err
	}
	text, _, err := pool.Get(ctx, name)
	var parts []Part
	if err == nil {
		err = json.Unmarshal(text, &parts)
	}
	if err != nil {
		return nil, fmt.Errorf("list of parts: %w", err)
	}
	b.store.lists.keep(name, parts)
	return parts, nil
}

// partLists caches the part lists of multipart objects, because clients typically read a large object with many ranged
// requests. Part lists are immutable, so the cache never goes stale.
type partLists struct {
	mu    sync.Mutex
	lists map[string][]Part // keyed by the name of the Zeph object that stores the list
	parts int               // number of parts in all lists
}

// keptParts limits the total number of cached parts. A list has up to 10,000 parts, each taking a few hundred bytes.
const keptParts = 50_000

func (l *partLists) get(name string) []Part {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lists[name]
}

// keep caches a list, evicting all others if the cache would hold too many parts.
func (l *partLists) keep(name string, parts []Part) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.lists == nil || l.parts+len(parts) > keptParts {
		l.lists, l.parts = map[string][]Part{}, 0
	}
	if l.lists[name] == nil {
		l.parts += len(parts)
	}
	l.lists[name] = parts
}

// PartList returns the parts of a multipart object. The caller must not modify them.
func (s *Store) PartList(ctx context.Context, bucket string, o Object) ([]Part, error) {
	b, err := s.space(ctx, bucket)
	if err != nil {
		return nil, err
	}
	parts, err := b.parts(ctx, o.Data)
	if err != nil {
		return nil, fmt.Errorf("read %s/%s: %w", bucket, o.Key, err)
	}
	return parts, nil
}

// PartOf returns the offset, length and checksums of an object's part. Parts are numbered from 1, and an object that
// was not uploaded in parts has exactly one. It returns ErrPart if there is no such part.
func (s *Store) PartOf(ctx context.Context, bucket string, o Object, number int) (offset int64, p Part, err error) {
	if o.Parts == 0 {
		if number != 1 {
			return 0, Part{}, ErrPart
		}
		return 0, Part{Number: 1, Size: o.Size, ETag: o.ETag, Modified: o.Written(), Checksums: o.Checksums}, nil
	}
	parts, err := s.PartList(ctx, bucket, o)
	if err != nil {
		return 0, Part{}, err
	}
	if number < 1 || number > len(parts) {
		return 0, Part{}, ErrPart
	}
	for _, before := range parts[:number-1] {
		offset += before.Size
	}
	return offset, parts[number-1], nil
}
