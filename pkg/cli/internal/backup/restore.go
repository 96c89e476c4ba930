package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"zeph/internal/s3backup"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// RestoreOptions configures Restore. The zero value restores all pools, and no credentials.
type RestoreOptions struct {
	Pool        string // if set, only this pool, and its data pools if it holds buckets
	As          string // the new name of Pool, from which the names of its data pools are derived
	Overwrite   bool   // replace the objects of Pool that differ
	Credentials bool   // also restore users and S3 access keys
	Yes         bool   // confirm that erasure coding locks out older clients
}

// Restored is the result of Restore.
type Restored struct {
	Generation string        `json:"generation"`
	Pools      []*PoolResult `json:"pools"`
	Users      int           `json:"users"`
	AccessKeys int           `json:"access_keys"`
	Complete   bool          `json:"complete"`
}

// PoolResult says what Restore has done with a pool.
type PoolResult struct {
	Pool    string `json:"pool"`
	Source  string `json:"source_pool"`
	Objects int    `json:"objects"` // the number that were written
	Bytes   uint64 `json:"bytes"`
	Present int    `json:"already_there"`
	Failed  int    `json:"failed"`
	// NotCompared is set for the pools of buckets that an earlier restore has finished. They may have changed since.
	NotCompared bool `json:"not_compared,omitempty"`
}

// restore is one call of Restore.
type restore struct {
	*Cluster
	RestoreOptions
	g *Generation

	targets  []*target
	services []*target // the targets that hold buckets
	users    []status.AuthEntity

	result Restored
	losses []error // failures after which the restore continues
}

// Restore restores a generation. If it is interrupted, repeat it. After corruption it restores all that it can, and
// returns an error. The result is nil if nothing was changed.
func (c *Cluster) Restore(ctx context.Context, g *Generation, opt RestoreOptions) (*Restored, error) {
	r := &restore{Cluster: c, RestoreOptions: opt, g: g, result: Restored{Generation: g.Name, Pools: []*PoolResult{}}}
	if err := r.plan(ctx); err != nil {
		return nil, err
	}
	if !opt.Credentials && opt.Pool == "" {
		c.Report.Note("users and S3 access keys are left out; to restore them, add --credentials before the restore has finished")
	}
	for _, step := range []func(context.Context) error{r.createPools, r.importPools, r.loadBuckets, r.addCredentials, r.finish} {
		if err := step(ctx); err != nil {
			return &r.result, fmt.Errorf("%w; repeat the command to continue", errors.Join(append(r.losses, err)...))
		}
	}
	r.result.Complete = len(r.losses) == 0
	return &r.result, errors.Join(r.losses...)
}

// createPools creates or marks every pool before any is filled, so that unsuitable settings fail early.
func (r *restore) createPools(ctx context.Context) (err error) {
	for _, t := range r.targets {
		switch t.state {
		case absent:
			if err = r.createPool(ctx, t.Pool, t.to, markRunning+r.g.ID, r.Yes); err == nil {
				t.handle, err = r.Cluster.Pool(ctx, t.to)
			}
		case empty:
			r.Report.Note("pool %s exists and is empty, so it keeps its type, size, pg_num and rule", t.to)
			err = r.setPool(ctx, t.to, "application", markRunning+r.g.ID)
		}
		if err != nil {
			return fmt.Errorf("create pool %s: %w", t.to, err)
		}
	}
	return nil
}

func (r *restore) importPools(ctx context.Context) error {
	for _, t := range r.targets {
		result := &PoolResult{Pool: t.to, Source: t.Name}
		r.result.Pools = append(r.result.Pools, result)
		if t.state == complete {
			if result.NotCompared = len(t.service) > 0; !result.NotCompared {
				result.Present = t.Objects
			}
			continue
		}
		// The pools of an S3 service are new, and differ from their archives only where an earlier attempt has adapted
		// them.
		opt := client.ImportOptions{Overwrite: r.Overwrite, SkipExisting: len(t.service) > 0}
		report, differs := reportFailures(r.Report), false
		opt.Done = func(err error) error {
			differs = differs || errors.Is(err, client.ErrExists)
			return report(err)
		}
		if t.S3 != nil {
			opt.Exclude = func(namespace, name string) bool { return namespace == "" && slices.Contains(t.S3.Withheld, name) }
		}
		err := r.importArchive(ctx, t, "restoring", opt, result)
		switch {
		case err == nil:
		case ctx.Err() != nil, errors.Is(err, client.ErrTimeout), errors.Is(err, client.ErrUnknown), errors.Is(err, client.ErrFull):
			return fmt.Errorf("pool %s: %w", t.to, err)
		case t.state == existing && !r.Overwrite && differs:
			r.losses = append(r.losses, fmt.Errorf("pool %s: %w; --overwrite replaces the ones that differ", t.to, err))
		default:
			r.losses = append(r.losses, fmt.Errorf("pool %s: %w", t.to, err))
		}
	}
	return nil
}

func (r *restore) importArchive(ctx context.Context, t *target, verb string, opt client.ImportOptions, result *PoolResult) error {
	size := find(r.g.Files, func(f File) bool { return f.Name == t.Archive() }).Size
	progress := counter(r.Report.Step(verb+" pool "+t.to, size))
	return r.g.matches(r.g.read(ctx, t.Archive(), progress, func(in io.Reader) error {
		res, err := t.handle.Import(ctx, in, opt)
		result.Objects, result.Bytes, result.Present, result.Failed = res.Objects, res.Bytes, res.Identical+res.Skipped, res.Failed
		return err
	}))
}

// loadBuckets has the gateway bind each S3 pool to its new data pools, apply the changes, and read every object.
func (r *restore) loadBuckets(ctx context.Context) error {
	for _, s := range r.services {
		if s.state == complete {
			continue
		}
		args := []string{"load", r.g.file(s.stem()), "--pool=" + s.to}
		for _, suffix := range s.corrupt {
			args = append(args, "--corrupt="+suffix)
		}
		// Unreferenced data was written during the backup, unless a part of the index is lost or another pool has it.
		exclusive := len(r.losses) == 0
		for label, id := range s.S3.DataPools {
			t := find(r.targets, func(t *target) bool { return t.ID == id })
			if t == nil {
				return fmt.Errorf("the manifest has no data pool %s", label)
			}
			shared := len(t.service) > 1
			exclusive = exclusive && !shared
			if !shared || !slices.Contains(s.S3.Borrowed, label) {
				args = append(args, "--bind="+t.to+"/"+label)
			}
		}
		r.Report.Step("checking the buckets of pool "+s.to, 0)
		var loaded s3backup.Loaded
		err := r.runGateway(ctx, &loaded, append(args, fmt.Sprint("--drop-unreferenced=", exclusive))...)
		for _, loss := range loaded.Losses {
			r.losses = append(r.losses, fmt.Errorf("pool %s: %s", s.to, loss))
		}
		if err == nil && len(r.losses) == 0 {
			err = r.recordRestored(ctx, s)
		}
		retryable := err != nil && len(r.losses) == 0 // the generation is intact, so another attempt can succeed
		if retryable || ctx.Err() != nil {
			return fmt.Errorf("pool %s: %w", s.to, cmp.Or(err, ctx.Err()))
		} else if err != nil {
			r.losses = append(r.losses, fmt.Errorf("pool %s: %w", s.to, err))
		}
	}
	return nil
}

func (r *restore) addCredentials(ctx context.Context) error {
	if !r.Credentials {
		return nil
	}
	for _, s := range r.services {
		if err := r.runGateway(ctx, nil, "load-access-keys", r.g.file(s.stem()), "--pool="+s.to); err != nil {
			return fmt.Errorf("pool %s: %w", s.to, err)
		}
		r.result.AccessKeys += s.S3.AccessKeys
	}
	var errs []error
	for _, e := range r.users {
		if err := r.addUser(ctx, e); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", e.Entity, err))
		} else if !isInitial(e.Entity) {
			r.result.Users++
		}
	}
	return errors.Join(errs...)
}

// finish applies the remaining settings, and then replaces the markers.
func (r *restore) finish(ctx context.Context) error {
	l, err := r.readLayout(ctx)
	if err != nil {
		return err
	}
	// S3 pools come last, because a backup cannot save one while it leaves out a data pool that is still marked.
	others := slices.DeleteFunc(slices.Clone(r.targets), func(t *target) bool { return t.S3 != nil })
	for _, t := range append(others, r.services...) {
		if t.state == existing || t.state == complete {
			continue
		}
		application := t.Application
		if len(r.losses) > 0 {
			application = markFailed + r.g.ID
		}
		if now := l.pool(t.to); now.ID != t.handle.ID() {
			err = errors.New("it was renamed or removed during the restore")
		} else if err = r.applySettings(ctx, t.Pool, now); err == nil {
			err = r.setPool(ctx, t.to, "application", application)
		}
		if err != nil {
			return fmt.Errorf("pool %s: %w", t.to, err)
		}
	}
	return nil
}
