package bucket

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"zeph/gateway/s3/internal/index"
	"zeph/internal/backup/s3pools"
	"zeph/pkg/client"
)

// catalogueObject is the object, in the default namespace, that lists the buckets. Its omap has one JSON record per
// bucket.
const catalogueObject = s3pools.Catalog

// record is a bucket's entry in the catalogue.
type record struct {
	Bucket
	State string `json:"state,omitempty"`
	// Sealed is set in the state removing once the removal has committed, and before any part of the bucket is removed.
	Sealed bool `json:"sealed,omitempty"`
}

// The transitional states of a bucket record. If a gateway exits while creating or removing a bucket, the record is
// left in the transitional state, and the next request for that bucket resumes the work.
const (
	creating = "creating" // the index may be incomplete, so the bucket does not exist yet
	removing = "removing" // the bucket exists, but its index may have been removed
)

// catalogue caches bucket records. The zero value is ready for use.
type catalogue struct {
	mu      sync.Mutex
	changes int // number of catalogue updates by this gateway; used to detect records that went stale while being read
	known   map[string]knownBucket

	// editing serializes this gateway's edits of the catalogue. All records are in one object, so concurrent edits
	// would conflict and only one of them would succeed.
	editing sync.Mutex
}

type knownBucket struct {
	bucket *Bucket
	asked  time.Time // when the read of the record started
}

// get returns a recently cached bucket, or nil, along with the current change count.
func (c *catalogue) get(name string) (*Bucket, int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known, ok := c.known[name]; ok && age(known.asked) < bucketLifetime {
		return known.bucket, c.changes
	}
	delete(c.known, name)
	return nil, c.changes
}

// keep caches a bucket, unless the catalogue has changed since the bucket was read. changes is the change count that
// get returned before the read, and asked is the time at which the read started.
func (c *catalogue) keep(b *Bucket, changes int, asked time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changes != changes {
		return
	}
	if c.known == nil {
		c.known = map[string]knownBucket{}
	}
	c.known[b.Name] = knownBucket{b, asked}
}

// drop evicts a bucket whose record was read again but cannot be cached, so that the older record is not used after it.
func (c *catalogue) drop(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.known, name)
}

// forget evicts a bucket that this gateway has changed.
func (c *catalogue) forget(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changes++
	delete(c.known, name)
}

// Buckets returns up to limit buckets whose names have the given prefix and sort after the given name.
func (s *Store) Buckets(ctx context.Context, prefix, after string, limit int) ([]Bucket, error) {
	var found []Bucket
	if !utf8.ValidString(prefix) || limit <= 0 {
		return nil, nil
	}
	_, last := utf8.DecodeLastRuneInString(prefix)
	for row, err := range s.cfg.Pool.Omap(ctx, catalogueObject, max(after, prefix[:len(prefix)-last])) {
		if errors.Is(err, client.ErrNotFound) {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("list the buckets: %w", err)
		}
		if !strings.HasPrefix(row.Key, prefix) {
			if row.Key > prefix {
				break
			}
			continue
		}
		r, err := parseRecord(row.Key, row.Value)
		if err != nil {
			return nil, err
		}
		if r.State == creating {
			continue
		}
		if found = append(found, r.Bucket); len(found) == limit {
			break
		}
	}
	return found, nil
}

// record reads the record of a bucket. It returns nil if there is none.
func (s *Store) record(ctx context.Context, name string) (*record, error) {
	value, err := s.cfg.Pool.GetOmap(ctx, catalogueObject, name)
	if errors.Is(err, client.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return parseRecord(name, value)
}

// parseRecord parses a bucket's catalogue entry.
func parseRecord(name string, value []byte) (*record, error) {
	r := &record{}
	if err := json.Unmarshal(value, r); err != nil {
		return nil, fmt.Errorf("parse the row of the bucket %s: %w", name, err)
	}
	if r.Settings == nil {
		r.Settings = map[string][]byte{}
	}
	sum := sha256.Sum256(value)
	r.stamp, r.sealed = hex.EncodeToString(sum[:16]), r.Sealed
	return r, nil
}

// Bucket returns a bucket, or ErrNoBucket. The result reflects every Change that has returned, on any gateway, except
// that a context from WithDecisions keeps returning the bucket as it was first read.
func (s *Store) Bucket(ctx context.Context, name string) (*Bucket, error) {
	d := decisionsOf(ctx)
	b := d.basis(name)
	if b == nil {
		now, err := s.cached(ctx, name)
		if err != nil {
			return nil, err
		}
		b = d.pin(now)
	}
	mine := *b
	mine.Settings = maps.Clone(b.Settings)
	return &mine, nil
}

// cached returns a bucket from the cache if possible. The caller must not modify it.
func (s *Store) cached(ctx context.Context, name string) (*Bucket, error) {
	if b, _ := s.catalogue.get(name); b != nil {
		return b, nil
	}
	return s.uncached(ctx, name)
}

// uncached reads a bucket from the cluster, and refreshes the cache. The caller must not modify the result.
func (s *Store) uncached(ctx context.Context, name string) (*Bucket, error) {
	_, changes := s.catalogue.get(name)
	asked, registered := time.Now(), s.run.registered()
	r, err := s.record(ctx, name)
	if err != nil {
		return nil, fmt.Errorf("read the bucket %s: %w", name, err)
	}
	// Other gateways wait for this cache to expire only if this gateway is registered; see awaitCaches.
	if r != nil && r.State == "" && registered {
		s.catalogue.keep(&r.Bucket, changes, asked)
	} else {
		s.catalogue.drop(name)
	}
	if r == nil || r.State == creating {
		return nil, ErrNoBucket
	}
	return &r.Bucket, nil
}

// edit updates a bucket's record atomically. f receives the current record, or nil if there is none, and returns the
// new record, or nil to remove it. f may be called several times.
func (s *Store) edit(ctx context.Context, name string, f func(*record) (*record, error)) error {
	defer s.catalogue.forget(name)
	s.catalogue.editing.Lock()
	defer s.catalogue.editing.Unlock()
	for {
		done, err := s.tryEdit(ctx, name, f)
		if done || err != nil {
			return err
		}
	}
}

// tryEdit is like edit, but returns false if another process changed the catalogue concurrently.
func (s *Store) tryEdit(ctx context.Context, name string, f func(*record) (*record, error)) (done bool, err error) {
	fail := func(err error) (bool, error) { return true, fmt.Errorf("change the bucket %s: %w", name, err) }
	w := new(client.Write)
	var old *record
	now, err := s.cfg.Pool.Stat(ctx, catalogueObject)
	switch {
	case errors.Is(err, client.ErrNotFound):
		w.Absent()
	case err != nil:
		return fail(err)
	default:
		w.IsVersion(now.Version)
		if old, err = s.record(ctx, name); err != nil {
			return fail(err)
		}
	}
	changed, err := f(old)
	if err != nil {
		return true, err
	}
	if changed == nil && old == nil {
		return true, nil
	}
	if changed == nil {
		w.RemoveOmap(name)
	} else {
		s.guard(&changed.Guard)
		value, err := json.Marshal(changed)
		if err != nil {
			return fail(err)
		}
		if len(value) > index.MaxValue {
			return fail(fmt.Errorf("%w: its settings have %d bytes as JSON, and the limit is %d", ErrTooLarge, len(value), index.MaxValue))
		}
		w.SetOmap(name, value)
	}
	_, err = s.cfg.Pool.Apply(ctx, catalogueObject, w)
	switch {
	case err == nil:
		return true, nil
	case errors.Is(err, client.ErrUnknown):
	case errors.Is(err, client.ErrMismatch), errors.Is(err, client.ErrExists), errors.Is(err, client.ErrNotFound):
		return false, nil
	}
	return fail(err)
}

// Create creates a bucket. Name, Owner and Settings come from b. Of concurrent calls, one succeeds, and the others
// return ErrBucketExists once the bucket can be used. It returns ErrBusy if a removal of the bucket may yet commit.
func (s *Store) Create(ctx context.Context, b Bucket) error {
	_, err := s.cfg.Pool.Namespace(b.Name)
	if err == nil && b.Name == "" {
		err = client.ErrName
	}
	for err == nil {
		var r *record
		if r, err = s.record(ctx, b.Name); err != nil {
			break
		}
		if r != nil {
			if err = s.finishOne(ctx, r); err == nil && r.State == removing {
				return ErrBusy
			} else if err == nil {
				return ErrBucketExists
			}
		} else if err = s.tryCreate(ctx, b); err == nil {
			return nil
		}
		if errors.Is(err, ErrNoBucket) || errors.Is(err, ErrBucketExists) { // the record has changed, so look again
			err = nil
		}
	}
	return fmt.Errorf("create the bucket %q: %w", b.Name, err)
}

// tryCreate is like Create, but returns ErrBucketExists if the name has a record in any state.
func (s *Store) tryCreate(ctx context.Context, b Bucket) (err error) {
	if b.DataPool, err = s.newDataPool(ctx); err != nil {
		return err
	}
	b.Created, b.Shards = time.Now().UTC(), s.cfg.Shards
	err = s.edit(ctx, b.Name, func(old *record) (*record, error) {
		if old != nil {
			return nil, ErrBucketExists
		}
		return &record{Bucket: b, State: creating}, nil
	})
	if err != nil {
		return err
	}
	return s.finishOne(ctx, &record{Bucket: b, State: creating})
}

// Change updates a bucket atomically. It may call f several times. Once Change has returned, every gateway obeys the
// new configuration in requests that start later and in index updates that commit later. If other gateways are running,
// that takes a little over a second.
func (s *Store) Change(ctx context.Context, name string, f func(*Bucket) error) error {
	var b *space
	err := s.Annotate(ctx, name, func(now *Bucket) (err error) {
		if b, err = s.spaceOf(now); err != nil {
			return err
		}
		return f(now)
	})
	if err != nil {
		return err
	}
	changed := time.Now()
	// A removal in progress was authorized under the old configuration, so it has to start over.
	_, removed, err := b.index.CallOff(ctx)
	if removed {
		return ErrNoBucket
	}
	if err == nil {
		err = b.index.Fence(ctx)
	}
	if err == nil {
		err = s.awaitCaches(ctx, changed)
	}
	if err != nil {
		return fmt.Errorf("the bucket %s has changed, but writes in flight may not obey that: %w: %w",
			name, client.ErrUnknown, err)
	}
	return nil
}

// Annotate is like Change, but does not wait for other gateways. It is for settings that no request depends on.
func (s *Store) Annotate(ctx context.Context, name string, f func(*Bucket) error) error {
	return s.edit(ctx, name, func(old *record) (*record, error) {
		if old == nil || old.State == creating || old.Sealed {
			return nil, ErrNoBucket
		}
		if err := decisionsOf(ctx).check("", &old.Bucket); err != nil {
			return nil, err
		}
		if _, err := verify(ctx, "", nil); err != nil {
			return nil, err
		}
		now := *old
		err := f(&now.Bucket)
		now.Name, now.Created, now.Shards, now.DataPool = old.Name, old.Created, old.Shards, old.DataPool
		return &now, err
	})
}

// checkRecord returns ErrNoBucket unless r is the record of this bucket, rather than of another with its name.
func (b *space) checkRecord(r *record) error {
	if r == nil || !r.Created.Equal(b.Created) {
		return ErrNoBucket
	}
	return nil
}

// errSame aborts an edit that would be a no-op.
var errSame = errors.New("the bucket has this state")

// editRecord lets f change the state of the bucket's record. It returns ErrNoBucket if the bucket is gone.
func (b *space) editRecord(ctx context.Context, f func(*record) error) error {
	err := b.store.edit(ctx, b.Name, func(r *record) (*record, error) {
		if err := b.checkRecord(r); err != nil {
			return nil, err
		}
		was := *r
		if err := f(r); err != nil || r.State != was.State || r.Sealed != was.Sealed {
			return r, err
		}
		return nil, errSame
	})
	if errors.Is(err, errSame) {
		return nil
	}
	return err
}

// finishOne takes a bucket out of its transitional state, if any. It returns ErrNoBucket if the bucket is then gone. It
// is safe while another gateway is still working on the bucket.
func (s *Store) finishOne(ctx context.Context, r *record) error {
	if r.State == "" {
		return nil
	}
	b, err := s.spaceOf(&r.Bucket)
	if err != nil {
		return err
	}
	if r.State == removing {
		removed, err := b.resume(ctx)
		if err == nil && removed {
			return ErrNoBucket
		}
		return err
	}
	if err := b.index.Create(ctx); err != nil {
		return err
	}
	return b.editRecord(ctx, func(r *record) error {
		if r.State == creating {
			r.State = ""
		}
		return nil
	})
}

// finish settles the creations and removals of buckets that may have been interrupted.
func (s *Store) finish(ctx context.Context) error {
	for row, err := range s.cfg.Pool.Omap(ctx, catalogueObject, "") {
		if errors.Is(err, client.ErrNotFound) {
			return nil
		}
		var r *record
		if err == nil {
			r, err = parseRecord(row.Key, row.Value)
		}
		if err == nil && r.State != "" { // the listing may be old by now
			if r, err = s.record(ctx, row.Key); r != nil {
				err = s.finishOne(ctx, r)
			}
		}
		if err != nil && !errors.Is(err, ErrNoBucket) {
			return err
		}
	}
	return nil
}
