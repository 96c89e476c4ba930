package bucket

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"zeph/gateway/s3/internal/index"
	"zeph/pkg/client"
)

// garbage is data scheduled for removal. It is recorded in the index, so it is still found after a crash.
type garbage struct {
	Data   string    `json:"data"`
	Listed bool      `json:"listed,omitempty"` // Data is a part list, and the parts' data is removed too
	Upload bool      `json:"upload,omitempty"` // Data is an upload object, and its parts are removed too
	Needed string    `json:"needed,omitempty"` // for an upload, the name of the part list whose parts must be kept
	After  time.Time `json:"after"`            // by the cluster's time
	// Unstarted is set if Data names a multipart upload's tracking object that was never added to the index, in which
	// case the upload has no parts.
	Unstarted bool `json:"unstarted,omitempty"`
	// ID of the gateway incarnation (run) that is responsible for the removal; another gateway takes over if it dies
	Run string `json:"run"`
}

// cleaner removes garbage, including data left behind by gateway incarnations (runs) that have died.
type cleaner struct {
	store *Store
	wake  chan struct{} // signaled when the due map changes

	mu    sync.Mutex
	due   map[string]time.Time // when each bucket's next garbage becomes removable, by the monotonic clock
	alive map[string]sighting  // the other gateway incarnations that are believed to be alive, by run ID
}

// sighting is the latest heartbeat entry that this gateway has read for another gateway incarnation (run).
type sighting struct {
	row   runRow
	since time.Time // when this entry was first read
}

func newCleaner(s *Store) *cleaner {
	return &cleaner{store: s, wake: make(chan struct{}, 1), due: map[string]time.Time{}, alive: map[string]sighting{}}
}

// expect records that a bucket has garbage that becomes removable at the given time.
func (c *cleaner) expect(bucket string, at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if old, ok := c.due[bucket]; ok && !at.Before(old) {
		return
	}
	c.due[bucket] = at
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// monotonic converts the cluster's time to the monotonic clock, which is never stepped.
func (c *cleaner) monotonic(at time.Time) time.Time {
	left := at.Sub(c.store.Times().Cluster())
	return time.Now().Add(left)
}

// next returns a bucket whose garbage can be removed now. If there is none, it returns how long to wait before trying
// again.
func (c *cleaner) next() (bucket string, wait time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	wait = c.store.run.times.beat
	for bucket, at := range c.due {
		left := time.Until(at)
		if left <= 0 {
			delete(c.due, bucket)
			return bucket, 0
		}
		wait = min(wait, left)
	}
	return "", wait
}

// run removes garbage until the context is done.
func (c *cleaner) run(ctx context.Context) {
	var watched time.Time
	for ctx.Err() == nil {
		if time.Since(watched) >= c.store.run.times.beat {
			watched = time.Now()
			if err := c.watch(ctx); err != nil && ctx.Err() == nil {
				c.store.cfg.Log.Warn("cannot take over what another gateway has left behind; it is tried again", "err", err)
			}
		}
		bucket, wait := c.next()
		if bucket == "" {
			timer := time.NewTimer(wait)
			select {
			case <-timer.C:
			case <-c.wake:
			case <-ctx.Done():
			}
			timer.Stop()
			continue
		}
		if err := c.clean(ctx, bucket); err != nil {
			c.expect(bucket, time.Now().Add(c.store.run.times.beat))
			if ctx.Err() == nil {
				c.store.cfg.Log.Warn("cannot remove data that were replaced; it is tried again", "bucket", bucket, "err", err)
			}
		}
	}
}

// cleanParallel is how many data objects the cleaner removes concurrently.
const cleanParallel = 8

// misdated is how far beyond the grace period a garbage entry's time must be to show that a wrong clock wrote it. Such
// garbage is due, because it would otherwise stay until that time.
const misdated = 24 * time.Hour

// clean removes a bucket's garbage that is due.
func (c *cleaner) clean(ctx context.Context, bucket string) error {
	b, err := c.store.space(ctx, bucket)
	if errors.Is(err, ErrNoBucket) {
		return nil // the bucket is gone, and so is its garbage
	}
	if err != nil {
		return err
	}
	var next time.Time
	now := c.store.Times().Cluster()
	err = b.sweep(ctx, func(g *garbage) bool {
		if g.After.Sub(now) > c.store.cfg.Grace+misdated {
			g.After = now
		}
		switch {
		case c.isAlive(g.Run): // the gateway responsible for this garbage is alive and will remove it
			return false
		case !g.After.After(now) && !c.store.readers.has(g.Data):
			return true
		case next.IsZero() || g.After.Before(next):
			next = g.After
		}
		return false
	})
	if errors.Is(err, index.ErrRemoved) || errors.Is(err, ErrNoBucket) {
		return nil
	}
	if errors.Is(err, ErrNotOwned) { // checkLinks reports this; look again in case the data pool has been bound
		c.expect(bucket, time.Now().Add(max(c.store.cfg.Grace, c.store.run.times.beat)))
		err = nil
	}
	if !next.IsZero() {
		// Delay the next sweep so that more garbage accumulates, because each sweep reads all of the bucket's garbage
		// entries.
		c.expect(bucket, maxTime(c.monotonic(next), time.Now().Add(c.store.cfg.Grace/4)))
	}
	return err
}

func maxTime(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// removers removes garbage concurrently.
type removers struct {
	group errgroup.Group
	kept  atomic.Pointer[error] // an ErrNotOwned
}

func newRemovers() *removers {
	r := &removers{}
	r.group.SetLimit(cleanParallel)
	return r
}

func (r *removers) start(remove func() error) {
	r.group.Go(func() error {
		err := remove()
		if errors.Is(err, ErrNotOwned) {
			r.kept.Store(&err)
			return nil
		}
		return err
	})
}

// wait returns the first error, which is ErrNotOwned only if nothing else has failed.
func (r *removers) wait() error {
	err := r.group.Wait()
	if kept := r.kept.Load(); err == nil && kept != nil {
		return *kept
	}
	return err
}

// sweep removes each of the bucket's garbage entries for which due returns true. It returns ErrNotOwned if it had to
// keep some.
func (b *space) sweep(ctx context.Context, due func(*garbage) bool) error {
	team := newRemovers()
	for row, err := range b.index.Scan(ctx, kindGarbage, "", index.Position{}).Rows() {
		var g garbage
		if err == nil {
			err = json.Unmarshal(row.Value, &g)
		}
		if err != nil {
			return errors.Join(err, team.group.Wait())
		}
		if due(&g) {
			team.start(func() error { return b.remove(ctx, row, &g) })
		}
	}
	return team.wait()
}

// isAlive reports whether the given ID belongs to another gateway incarnation (run) that is believed to be alive.
func (c *cleaner) isAlive(id string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, ok := c.alive[id]
	return ok
}

// remove deletes garbage data and then its index entry.
func (b *space) remove(ctx context.Context, row index.Row, g *garbage) error {
	if err := b.removeGarbage(ctx, g); err != nil {
		return fmt.Errorf("remove the data %s of %s/%s: %w", g.Data, b.Name, row.Key, err)
	}
	return b.change(ctx, row.Key, func(v *versions) error {
		v.rows.Set(kindGarbage, row.Sub, nil)
		return nil
	})
}

func (b *space) removeGarbage(ctx context.Context, g *garbage) error {
	if g.Upload {
		return b.removeUpload(ctx, g)
	}
	if g.Unstarted {
		return removeData(ctx, b.pool, g.Data)
	}
	if g.Listed {
		parts, err := b.parts(ctx, g.Data)
		if errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrNoPool) {
			return nil // a gateway removed the data but exited before deleting the garbage entry, or the pool is gone
		}
		if err != nil {
			return err
		}
		for _, p := range parts {
			if err := b.removeData(ctx, p.Data); err != nil {
				return err
			}
		}
	}
	return b.removeData(ctx, g.Data)
}

// removeData removes a data object if it exists.
func removeData(ctx context.Context, pool client.Pool, name string) error {
	if name == "" {
		return nil
	}
	if err := pool.Remove(ctx, name); err != nil && !errors.Is(err, client.ErrNotFound) {
		return err
	}
	return nil
}

// removeUpload deletes the Zeph object that tracks a completed or aborted upload, along with the data of any parts that
// the final S3 object does not use.
func (b *space) removeUpload(ctx context.Context, g *garbage) error {
	_, err := b.pool.Apply(ctx, g.Data, new(client.Write).Exists().SetXattr(attrState, []byte(uploadEnded)))
	if errors.Is(err, client.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	needed := map[string]bool{}
	if g.Needed != "" {
		parts, err := b.parts(ctx, g.Needed)
		if errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrNoPool) {
			// The object has been deleted together with its parts, or the list is yet to be restored. Without the list,
			// only the index can tell which it is.
			err = b.checkDeleted(ctx, g)
		}
		if err != nil {
			return err
		}
		for _, p := range parts {
			needed[p.Data] = true
		}
	}
	for row, err := range b.pool.Omap(ctx, g.Data, "") {
		if errors.Is(err, client.ErrNotFound) {
			return nil // another request has already removed the upload and all of its parts
		}
		if err != nil {
			return err
		}
		name, found := string(row.Value), strings.HasPrefix(row.Key, foundRow)
		if !found {
			var p Part
			if err := json.Unmarshal(row.Value, &p); err != nil {
				return err
			}
			name = p.Data
		}
		if !needed[name] {
			if err := b.removeData(ctx, name); err != nil {
				return err
			}
		}
	}
	return removeData(ctx, b.pool, g.Data)
}

// checkDeleted returns an error if the version that a completed upload produced still exists.
func (b *space) checkDeleted(ctx context.Context, upload *garbage) error {
	key, err := b.pool.GetXattr(ctx, upload.Data, attrKey)
	if err != nil {
		return unlessNotFound(err) // another request has already removed the upload
	}
	refs, err := (&sweeper{}).referencesOf(ctx, b, string(key))
	if err == nil && refs.data[upload.Needed] {
		return fmt.Errorf("the list of parts %s is missing; restore it, or delete the object", upload.Needed)
	}
	return err
}
