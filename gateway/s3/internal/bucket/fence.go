package bucket

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"zeph/gateway/s3/internal/index"
)

// Two mechanisms keep a gateway from acting on a bucket configuration that has been replaced (docs/design/s3.md).
//
// Requests start from a cached configuration, so Change waits until the caches of all other gateways have expired.
//
// A write can commit any time after its request started. Each index shard therefore records a digest of the
// configuration under which it was last written, its stamp, and Change clears all stamps. A write that does not find
// its own digest in the shard reads the configuration again. The write is conditional on the shard's version, so this
// does not depend on clocks.

const (
	bucketLifetime = time.Second            // how long a gateway caches a bucket's record
	cacheMargin    = 100 * time.Millisecond // allows for clocks that run at different rates
)

// Recheck decides whether the decisions that a caller made for a write still hold, now that the bucket's configuration
// has changed. key is the key to be written, or empty for a change to the bucket itself. If Recheck returns an error,
// nothing is written and the Store's method returns that error. It must not modify the buckets, or write to the Store.
type Recheck func(key string, was, now *Bucket) error

// WithDecisions returns a context for a caller that makes decisions, such as authorizing a request, from the
// configuration of buckets. With this context, Store.Bucket returns each bucket as it was first read. The Store's other
// methods fail with ErrNoBucket if that bucket has been removed, even if a new one has its name, and they write under
// a different configuration only if recheck accepts it. recheck runs on the goroutine that called the method.
//
// The Store itself applies the versioning state and default retention that are in force when a write commits.
func WithDecisions(ctx context.Context, recheck Recheck) context.Context {
	return context.WithValue(ctx, decisionsKey{}, &decisions{recheck: recheck})
}

type decisionsKey struct{}

// Verify decides whether a caller may still write a key, on grounds other than the bucket's configuration. It is called
// before each attempt to write, with a nil changed. If it returns an error, nothing is written.
//
// If the decision depends on the key's current version, Verify also returns holds, which the index update calls with that
// version, or with a zero Object if there is none. If holds returns false, Verify is called again with that version as
// changed. Verify runs on the goroutine that called the Store's method, and holds on another.
type Verify func(key string, changed *Object) (holds func(Object) bool, err error)

// WithVerify returns a context whose writes depend on verify.
func WithVerify(ctx context.Context, verify Verify) context.Context {
	return context.WithValue(ctx, verifyKey{}, verify)
}

type verifyKey struct{}

// verify calls the context's Verify, if it has one.
func verify(ctx context.Context, key string, changed *Object) (holds func(Object) bool, err error) {
	if v, ok := ctx.Value(verifyKey{}).(Verify); ok {
		return v(key, changed)
	}
	return nil, nil
}

// superseded aborts an index update that relied on an outdated state of the key's current version.
type superseded struct{ now Object }

func (e *superseded) Error() string { return "the object has changed" }

// decisions holds the buckets on which a caller has based its decisions. A nil *decisions stands for a caller that
// makes none, and is valid for all methods.
type decisions struct {
	recheck Recheck

	mu      sync.Mutex
	buckets []*Bucket // a request uses at most two
}

func decisionsOf(ctx context.Context) *decisions {
	d, _ := ctx.Value(decisionsKey{}).(*decisions)
	return d
}

// basis returns a bucket as the caller first read it, or nil if it has not read the bucket.
func (d *decisions) basis(name string) *Bucket {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if i := slices.IndexFunc(d.buckets, func(b *Bucket) bool { return b.Name == name }); i >= 0 {
		return d.buckets[i]
	}
	return nil
}

// pin records that the caller has read a bucket. It returns the first such bucket with that name.
func (d *decisions) pin(b *Bucket) *Bucket {
	if d == nil {
		return b
	}
	d.mu.Lock()
	d.buckets = append(d.buckets, b)
	d.mu.Unlock()
	return d.basis(b.Name)
}

// check returns an error unless the caller's decisions hold for a bucket's current configuration.
func (d *decisions) check(key string, now *Bucket) error {
	switch was := d.basis(now.Name); {
	case was == nil || was.stamp == now.stamp:
		return nil
	case !was.Created.Equal(now.Created):
		return ErrNoBucket
	default:
		return d.recheck(key, was, now)
	}
}

// reconfigured aborts an index update that relied on an outdated configuration.
type reconfigured struct{ now *Bucket }

func (e *reconfigured) Error() string { return fmt.Sprintf("the bucket %s has changed", e.now.Name) }

// checkStamp makes an index update conditional on the bucket's identity and configuration. It returns ErrNoBucket or
// *reconfigured if they are no longer those of b.
func (b *space) checkStamp(ctx context.Context, rows *index.Rows) error {
	// Consult the cache even if the shard has b's stamp, because a change that was interrupted, or made by an older
	// gateway, leaves the stamps in place.
	now, err := b.store.cached(ctx, b.Name)
	if err == nil && now.stamp != rows.Stamp() {
		now, err = b.store.uncached(ctx, b.Name)
	}
	if err != nil {
		return err
	}
	if !now.Created.Equal(b.Created) || now.sealed { // a slow Create may have restored a shard without its seal
		return ErrNoBucket
	}
	rows.SetStamp(now.stamp)
	if now.stamp != b.stamp {
		return &reconfigured{now}
	}
	return nil
}

// latest returns the bucket's current configuration, or ErrNoBucket if the bucket has been removed. A reader calls it
// after reading the index, to make sure that the index was not that of a new bucket with the same name.
func (b *space) latest(ctx context.Context) (*Bucket, error) {
	now, err := b.store.cached(ctx, b.Name)
	if err == nil && !now.Created.Equal(b.Created) {
		return nil, ErrNoBucket
	}
	return now, err
}

// awaitCaches waits until no other gateway still caches a record that was replaced at the given time. A gateway that
// registers after this check reads the new record.
func (s *Store) awaitCaches(ctx context.Context, replaced time.Time) error {
	running, older, err := s.otherGateways(ctx)
	s.warnOlder(older)
	if err == nil && running == 0 {
		return nil
	}
	select {
	case <-time.After(bucketLifetime + cacheMargin - time.Since(replaced)):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// otherGateways returns how many other gateways may be running, and how many of them do not check stamps.
func (s *Store) otherGateways(ctx context.Context) (running, older int, err error) {
	runs, err := s.run.others(ctx)
	for _, r := range runs {
		if r.Ended || r.Dead {
			continue
		}
		running++
		if r.Revision < revision {
			older++
		}
	}
	return running, older, err
}

// warnOlder logs a warning if there are gateways that a configuration change cannot fence.
func (s *Store) warnOlder(count int) {
	if count > 0 {
		s.cfg.Log.Warn("a gateway of an older release is running, or stopped less than 3 minutes ago; "+
			"it cannot be fenced, so it may destroy or expose objects after a change to a bucket's versioning, locks, "+
			"access or lifecycle; upgrade or stop it", "gateways", count)
	}
}

// warnBeats is the number of heartbeat intervals after which the warning about older gateways is repeated.
const warnBeats = 30

// watchOlder warns about older gateways for as long as any is running, until ctx is done.
func (s *Store) watchOlder(ctx context.Context) {
	for beats := 0; ctx.Err() == nil; { // the number of checks in a row that have found one
		if _, older, err := s.otherGateways(ctx); older > 0 {
			if beats%warnBeats == 0 {
				s.warnOlder(older)
			}
			beats++
		} else if err == nil {
			beats = 0
		}
		select {
		case <-time.After(s.run.times.beat):
		case <-ctx.Done():
		}
	}
}
