package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"zeph/gateway/s3/internal/index"
	"zeph/internal/backup/s3backup"
	"zeph/internal/backup/s3pools"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
)

// RestoreOptions configures Restore.
type RestoreOptions struct {
	// Snap is the snapshot to roll the buckets back to. It is empty if the pool has been imported or rolled back
	// already. If a data pool has a snapshot of this name, missing data is restored from it.
	Snap string

	DropMissing      bool // remove the versions and uploads whose data is missing
	DropUnreferenced bool // remove the data that no bucket of this pool references

	Progress func(Restored) // called after each step with the counts so far, never concurrently; may be nil
}

// Restored is the result of Restore.
type Restored struct {
	RolledBack int `json:"rolled_back"` // objects of the cluster that differed from the snapshot
	Buckets    int `json:"buckets"`
	Versions   int `json:"versions"` // object versions and uploads that were checked

	Missing int `json:"missing"` // how many of them have lost data
	// The first MaxShownMissing of those.
	SomeMissing []MissingVersion `json:"some_missing,omitempty"`

	Unreferenced      int    `json:"unreferenced"` // data objects that no bucket references
	UnreferencedBytes uint64 `json:"unreferenced_bytes"`

	Warnings []string `json:"warnings,omitempty"` // the pools that were left as they are, and why
}

// MaxShownMissing is the limit on the length of Restored.SomeMissing.
const MaxShownMissing = 1000

// MissingVersion is an object version or an upload whose data is missing.
type MissingVersion struct {
	Bucket  string `json:"bucket"`
	Key     string `json:"key"`
	Version string `json:"version,omitempty"` // empty for the null version
	Upload  string `json:"upload,omitempty"`  // set for an upload in progress
}

// Restore makes the buckets of a pool usable after the pool and its data pools have been restored, or restores them
// from a snapshot. It checks that the data of every version exists, and looks for data that no version references.
// No gateway may be running. If Restore is interrupted, repeat it.
//
// Of the pool's default namespace, it rolls back only the catalogue. The access keys, the encryption keys and the
// storage format stay as they are, because rolling them back would revive removed credentials.
func Restore(ctx context.Context, pool client.Pool, opt RestoreOptions) (Restored, error) {
	r := &restore{opt: opt, store: newStore(Config{Pool: pool}, defaultTimes)}
	r.store.cfg.Grace = 0 // nothing is reading
	idle := func(ctx context.Context) error { return checkIdle(ctx, pool) }
	for _, step := range []func(context.Context) error{idle, r.rollBack, r.bind, r.checkBuckets, idle, r.sweep} {
		if err := step(ctx); err != nil {
			return r.result, err
		}
	}
	slices.SortFunc(r.result.SomeMissing, func(a, b MissingVersion) int {
		return cmp.Or(strings.Compare(a.Bucket, b.Bucket), strings.Compare(a.Key, b.Key), strings.Compare(a.Version, b.Version))
	})
	return r.result, nil
}

// restore is one call of Restore.
type restore struct {
	opt   RestoreOptions
	store *Store

	mu     sync.Mutex
	result Restored
}

// count updates the result and reports the progress.
func (r *restore) count(update func(*Restored)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	update(&r.result)
	if r.opt.Progress != nil {
		r.opt.Progress(r.result)
	}
}

// checkIdle returns an error unless the pool holds buckets in a known format, and no gateway is serving them.
func checkIdle(ctx context.Context, pool client.Pool) error {
	if f, err := ReadFormat(ctx, pool); err != nil {
		return err
	} else if !f.exists {
		return fmt.Errorf("the pool %s holds no buckets; import it first: zeph pool import FILE %s",
			pool.Name(), shell.Quote(pool.Name()))
	}
	running, err := Gateways(ctx, pool)
	if err == nil && len(running) > 0 {
		err = fmt.Errorf("%w; stop all gateways of the pool %s", ErrRunning, pool.Name())
	}
	return err
}

// ErrRunning is returned by Restore if the buckets may be in use.
var ErrRunning = s3backup.ErrRunning

// rollBack restores the catalogue, the indexes and the data from the snapshot, and leaves other objects alone.
func (r *restore) rollBack(ctx context.Context) error {
	if r.opt.Snap == "" {
		return nil
	}
	pool := r.store.cfg.Pool
	snap, err := pool.Snap(ctx, r.opt.Snap)
	if err != nil {
		return err
	}
	if err := r.store.checkExclusive(ctx, pool); err != nil {
		return fmt.Errorf("a rollback of the pool %s could remove the data of other buckets: %w", pool.Name(), err)
	}
	for info, err := range snap.List(ctx, client.ListOptions{AllNamespaces: true}) {
		if info.Lost || err != nil { // find that out before anything has changed
			return fmt.Errorf("the snapshot %s cannot be restored completely: %w", r.opt.Snap, err)
		}
	}
	// The first pass restores what the snapshot contains, and the second removes the rest.
	for _, from := range []client.Pool{snap, pool} {
		team, ctx := errgroup.WithContext(ctx)
		team.SetLimit(cleanParallel)
		for info, err := range from.List(ctx, client.ListOptions{AllNamespaces: true}) {
			if err != nil {
				return cmp.Or(team.Wait(), err)
			}
			isCatalogue := info.Namespace == "" && info.Name == catalogueObject
			if isData(info) || isShard(info) || isCatalogue {
				team.Go(func() error { return r.rollBackObject(ctx, snap, info) })
			}
		}
		if err := team.Wait(); err != nil {
			return err
		}
	}
	return nil
}

func (r *restore) rollBackObject(ctx context.Context, snap client.Pool, info client.Info) error {
	pool, err := r.store.cfg.Pool.Namespace(info.Namespace)
	if err != nil {
		return err
	}
	if differs, err := pool.Differs(ctx, info.Name, snap); !differs {
		return err
	}
	if _, err = pool.Rollback(ctx, info.Name, snap, client.PutOptions{}); err == nil {
		r.count(func(c *Restored) { c.RolledBack++ })
	}
	return err
}

// bind binds the data pools that it can, and warns about the others.
func (r *restore) bind(ctx context.Context) error {
	unbound, err := r.store.settleAll(ctx)
	for _, why := range unbound {
		r.result.Warnings = append(r.result.Warnings, why.Error())
	}
	return err
}

// eachBucket calls f for every bucket.
func (r *restore) eachBucket(ctx context.Context, f func(*space) error) error {
	all, err := r.store.Buckets(ctx, "", "", math.MaxInt)
	if err != nil {
		return err
	}
	for i := range all {
		b, err := r.store.spaceOf(&all[i])
		if err == nil {
			err = f(b)
		}
		if err != nil {
			return fmt.Errorf("bucket %s: %w", all[i].Name, err)
		}
	}
	return nil
}

// checkBuckets looks for the data of every version and upload.
func (r *restore) checkBuckets(ctx context.Context) error {
	if err := r.store.finish(ctx); err != nil { // a bucket that was being removed has only part of its index
		return err
	}
	return r.eachBucket(ctx, func(b *space) error {
		c := &dataCheck{restore: r, b: b}
		var err error
		least := borrowed
		if r.opt.Snap != "" || r.opt.DropMissing { // neither may act on the state of the original's data pool
			least = unproven
		}
		if c.pool, err = b.dataPoolFor(ctx, least); errors.Is(err, client.ErrNoPool) {
			c.noPool, err = fmt.Errorf("%w; create and import that pool first, and if it has another name: %s",
				err, r.store.bindCommand(b.DataPool)), nil
		} else if err == nil && r.opt.Snap != "" && b.DataPool != "" {
			c.snap, err = c.pool.Snap(ctx, r.opt.Snap)
			c.hasSnap = err == nil
		}
		if err != nil && !errors.Is(err, client.ErrNoSnap) {
			return err
		}
		// Noncurrent versions come first, because dropping a current version promotes one of them.
		for _, kind := range []byte{kindOlder, kindCurrent, kindUpload} {
			if err := c.checkAll(ctx, kind); err != nil {
				return err
			}
		}
		r.count(func(c *Restored) { c.Buckets++ })
		return nil
	})
}

// dataCheck looks for the data of one bucket.
type dataCheck struct {
	*restore
	b       *space
	pool    client.Pool // holds the bucket's data
	snap    client.Pool // the snapshot of that pool, if hasSnap is set
	hasSnap bool
	noPool  error // set if the data pool does not exist, which matters only to entries that have data
}

// checkAll checks the index entries of one kind.
func (c *dataCheck) checkAll(ctx context.Context, kind byte) error {
	team, ctx := errgroup.WithContext(ctx)
	team.SetLimit(cleanParallel)
	for row, err := range c.b.index.Scan(ctx, kind, "", index.Position{}).Rows() {
		if errors.Is(err, index.ErrRemoved) {
			err = fmt.Errorf("part of its index is missing; repeat the import or the rollback: %w", err)
		}
		if err != nil {
			return cmp.Or(team.Wait(), err)
		}
		team.Go(func() error { return c.check(ctx, row) })
	}
	return team.Wait()
}

// check checks one index entry, and drops it if it has lost data and the options allow that.
func (c *dataCheck) check(ctx context.Context, row index.Row) error {
	o, err := parseObject(row)
	if err != nil {
		return err
	}
	lost := MissingVersion{Bucket: c.b.Name, Key: o.Key, Version: o.Version}
	var parts []Part
	switch {
	case row.Kind == kindUpload:
		lost.Upload = row.Sub
		parts, err = c.b.partsAfter(ctx, &Upload{ID: row.Sub, Object: o}, 0, maxParts)
	case o.Parts > 0:
		if err = c.find(ctx, o.Data); err == nil {
			parts, err = c.b.parts(ctx, o.Data)
		}
	default:
		err = c.find(ctx, o.Data)
	}
	for i := 0; i < len(parts) && err == nil; i++ {
		err = c.find(ctx, parts[i].Data)
	}
	missing := errors.Is(err, client.ErrNotFound) || errors.Is(err, ErrNoUpload)
	if err != nil && !missing {
		return fmt.Errorf("%q: %w", o.Key, err)
	}
	c.count(func(c *Restored) {
		c.Versions++
		if !missing {
			return
		}
		if c.Missing++; c.Missing <= MaxShownMissing {
			c.SomeMissing = append(c.SomeMissing, lost)
		}
	})
	if !missing || !c.opt.DropMissing {
		return nil
	}
	if lost.Upload != "" {
		return c.b.abort(ctx, o.Key, lost.Upload)
	}
	return c.b.change(ctx, o.Key, func(v *versions) error {
		found, place, err := v.find(cmp.Or(o.Version, nullVersion))
		if err != nil {
			return err
		}
		unlocked := *found // a lock cannot protect data that is gone
		unlocked.Extra = withoutExtra(found.Extra, ExtraHold, ExtraRetention)
		return v.remove(&unlocked, place)
	})
}

// find returns client.ErrNotFound unless a data object exists, or can be restored from the data pool's snapshot. Data
// objects never change, so one that exists needs no rollback.
func (c *dataCheck) find(ctx context.Context, data string) error {
	if data == "" {
		return nil
	}
	if c.noPool != nil {
		return c.noPool
	}
	_, err := c.pool.Stat(ctx, data)
	if errors.Is(err, client.ErrNotFound) && c.hasSnap {
		if _, err = c.pool.Rollback(ctx, data, c.snap, client.PutOptions{}); err == nil {
			c.count(func(c *Restored) { c.RolledBack++ })
		}
	}
	return err
}

func isData(info client.Info) bool { return info.Namespace != "" && s3pools.IsDataName(info.Name) }

func isShard(info client.Info) bool { return info.Namespace != "" && index.IsShard(info.Name) }

// sweep finds unreferenced data, and removes the garbage that the indexes list, because the gateways that would have
// removed it are gone.
func (r *restore) sweep(ctx context.Context) error {
	pools, err := r.store.allPools(ctx)
	if err != nil {
		return err
	}
	w := &sweeper{store: r.store, dry: !r.opt.DropUnreferenced}
	for _, pool := range pools {
		isMine, err := r.unusedByOthers(ctx, pool)
		if err != nil {
			r.result.Warnings = append(r.result.Warnings,
				fmt.Sprintf("did not look for unreferenced data in the pool %s: %v", pool.Name(), err))
			continue
		}
		err = w.sweepAll(ctx, pool, "", isMine, func(info client.Info) {
			r.count(func(c *Restored) {
				c.Unreferenced, c.UnreferencedBytes = c.Unreferenced+1, c.UnreferencedBytes+info.Size
			})
		})
		if err != nil {
			return err
		}
	}
	if r.result.Missing > 0 && !r.opt.DropMissing {
		return nil // a part list may be among the missing data, and garbage collection would take that as proof
	}
	return r.eachBucket(ctx, func(b *space) error {
		if err := b.sweep(ctx, func(*garbage) bool { return true }); !errors.Is(err, ErrNotOwned) { // bind has warned
			return err
		}
		return nil
	})
}

// unusedByOthers returns a function that selects the data objects in a pool that the buckets of no other pool reference.
// It fails unless all such pools are known and idle, because a running gateway stores data before it references it.
func (r *restore) unusedByOthers(ctx context.Context, pool client.Pool) (func(client.Info) bool, error) {
	users, err := r.store.knownUsersOf(ctx, pool)
	if err != nil {
		return nil, fmt.Errorf("%w; repeat the command once it can read all pools", err)
	}
	var others []*sweeper
	for _, u := range users {
		if err := checkIdle(ctx, u.pool); err != nil {
			return nil, fmt.Errorf("other buckets use it too, and %w, and repeat the command", err)
		}
		others = append(others, &sweeper{store: newStore(Config{Pool: u.pool}, defaultTimes), dry: true})
	}
	return func(info client.Info) bool {
		return isData(info) && !slices.ContainsFunc(others, func(w *sweeper) bool {
			unreferenced, err := w.sweep(ctx, pool, info)
			return !unreferenced || err != nil || checkIdle(ctx, w.store.cfg.Pool) != nil
		})
	}, nil
}
