package bucket

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"zeph/gateway/s3/internal/index"
	"zeph/pkg/client"
)

// The data of a small object is stored inline: in a kindBody entry of the same index shard as its metadata. A put then
// takes one write and a get one read, and a crash leaves nothing to sweep.
const (
	maxInline = 16 << 10 // maximum size of an inline object, in bytes
	// shardInline limits the bytes of inline data per shard; beyond it, small objects are stored in data objects.
	// Recovery copies a shard as a whole and blocks writes to it meanwhile, so shards must stay small.
	shardInline = 32 << 20
	// inlineOverhead is added to each inline object's size when it is counted against shardInline, so that tiny objects
	// cannot fill a shard's entry limit with inline data entries.
	inlineOverhead = 1 << 10
)

// mayInline reports whether a small object can be stored inline. It cannot if the pool does not allow that yet, or if
// the key's shard has no room.
func (b *space) mayInline(ctx context.Context, key string) (bool, error) {
	s := b.store
	if b.index.Payload(key) >= s.shardInline {
		return false, nil
	}
	if at := s.retryInline.Load(); at != nil && time.Now().Before(*at) {
		return false, nil
	}
	ok, err := s.offer(ctx, FeatureInline)
	if !ok && err == nil {
		s.retryInline.Store(new(time.Now().Add(s.run.times.beat / 4)))
	}
	return ok, err
}

// setBody stores the data of an inline version. The entry's name does not depend on whether the version is current, so
// the data never moves.
func (v *versions) setBody(o *Object) {
	if o.Inline > 0 {
		v.rows.Set(kindBody, o.Version, o.body)
		v.rows.AddPayload(o.Inline + inlineOverhead)
	}
}

// removeBody removes the data of an inline version. It needs no grace period, because readers fetch the data together
// with the metadata.
func (v *versions) removeBody(o *Object) {
	if o.Inline > 0 {
		v.rows.Set(kindBody, o.Version, nil)
		v.rows.AddPayload(-o.Inline - inlineOverhead)
	}
}

// entry reads a kindCurrent or kindOlder entry along with its inline data, if any. It returns nil if the entry does not
// exist. The version argument is a hint that saves a second round trip for the inline data. The hint is correct if it
// is the entry's version ID, or if it is empty and the entry is the only or newest inline version.
func (b *space) entry(ctx context.Context, kind byte, key, sub, version string) (*current, error) {
	if !validID(version) || version == nullVersion {
		version = ""
	}
	for {
		value, body, err := b.index.GetWith(ctx, kind, key, sub, index.Row{Kind: kindBody, Sub: version})
		if errors.Is(err, index.ErrRemoved) {
			return nil, ErrNoBucket
		}
		if err != nil {
			return nil, err
		}
		c, err := parseCurrent(key, value)
		if c == nil {
			return nil, err
		}
		c.Latest = kind == kindCurrent
		switch {
		case c.Inline == 0:
			return c, nil
		case body.Sub == c.Version && len(body.Value) == c.Inline:
			c.body = body.Value
			return c, nil
		case version == c.Version:
			// The inline data is missing or corrupt. Return the entry anyway, so that the object can still be examined
			// and deleted; reading its data will fail.
			return c, nil
		}
		version = c.Version
	}
}

// readInline returns a reader for a range of an inline version's data.
func (s *Store) readInline(ctx context.Context, bucket string, o Object, offset, length int64) (io.ReadCloser, error) {
	if o.body == nil { // objects from a listing do not include their inline data
		now, err := s.Head(ctx, bucket, o.Key, cmp.Or(o.Version, nullVersion))
		if err != nil {
			return nil, err
		}
		if now.ETag != o.ETag {
			return nil, fmt.Errorf("read %s/%s: %w", bucket, o.Key, client.ErrChanged)
		}
		o.body = now.body
	}
	if offset+length > int64(len(o.body)) {
		return nil, fmt.Errorf("read %s/%s: %w: its data is missing from the index", bucket, o.Key, client.ErrDamaged)
	}
	return io.NopCloser(bytes.NewReader(o.body[offset:][:length])), nil
}
