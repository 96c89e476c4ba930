package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"zeph/internal/core/restoremark"
	"zeph/internal/text/shell"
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

	Partial        bool // restore what is possible, although files are corrupt or the objects do not fit
	PauseLifecycle bool // pause the buckets' lifecycle rules even if the buckets keep their pool's name

	RiskStaleObjects bool // see client.ArchiveOptions
}

// Restored is the result of Restore.
type Restored struct {
	Generation string        `json:"generation"`
	Pools      []*PoolResult `json:"pools"`
	Users      int           `json:"users"`
	AccessKeys int           `json:"access_keys"`
	Complete   bool          `json:"complete"`

	KeptUsers []string `json:"kept_users,omitempty"` // users that this cluster had already, with other keys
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
	// Paused is the number of the pool's buckets whose lifecycle rules wait for the operator.
	Paused int `json:"paused_lifecycles,omitempty"`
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
	losses []error // objects that could not be restored, after which the restore continues
	// rejected has what the cluster or the generation rules out, such as a user's caps. Repeating the restore would not
	// help, so these do not keep its pools marked.
	rejected []error
}

// Restore restores a generation. If it is interrupted, repeat it. After corruption it restores all that it can, and
// returns an error. The result is nil if nothing was changed.
func (c *Cluster) Restore(ctx context.Context, g *Generation, opt RestoreOptions) (*Restored, error) {
	r := c.newRestore(g, opt)
	err := r.plan(ctx)
	if err == nil && r.needsIntactFiles() {
		if other := r.alternative(); other == nil {
			err = r.checkArchiveSizes()
		} else if err = r.verifyFirst(ctx, other); err == nil {
			r = c.newRestore(g, opt) // that may have taken hours
			err = r.plan(ctx)
		}
	}
	if err != nil {
		return nil, err
	}
	if !opt.Credentials && opt.Pool == "" {
		c.Report.Note("users and S3 access keys are left out; to restore them, add --credentials before the restore has finished")
	}
	r.noteOmissions()
	for _, step := range []func(context.Context) error{
		r.createPools, r.claimBuckets, r.importPools, r.countPools, r.loadBuckets, r.addCredentials, r.finish,
	} {
		if err := step(ctx); err != nil {
			err = errors.Join(slices.Concat(r.losses, r.rejected, []error{err})...)
			if errors.Is(err, errForeign) {
				return &r.result, err
			}
			return &r.result, fmt.Errorf("%w; repeat the command to continue, or give up with zeph backup abandon", err)
		}
	}
	err = errors.Join(slices.Concat(r.losses, r.rejected)...)
	r.result.Complete = err == nil
	return &r.result, err
}

func (c *Cluster) newRestore(g *Generation, opt RestoreOptions) *restore {
	return &restore{Cluster: c, RestoreOptions: opt, g: g, result: Restored{Generation: g.Name, Pools: []*PoolResult{}}}
}

// noteOmissions reports the objects and pools that the restore cannot bring back.
func (r *restore) noteOmissions() {
	for _, t := range r.targets {
		if r.g.HasPartOf(t.Name) {
			r.noteUnsaved(t)
		}
	}
	if r.Pool != "" {
		return
	}
	for _, o := range r.g.Omitted {
		if o.Excluded {
			r.Report.Note("pool %s is not restored, because %s", o.Pool, o.Reason)
		} else if !r.g.HasPartOf(o.Pool) {
			r.rejected = append(r.rejected, fmt.Errorf("pool %s was left out of this generation; restore it "+
				"from another one with --pool %s", o.Pool, shell.Quote(o.Pool)))
		}
	}
}

// plainPools returns the targets that hold no buckets.
func (r *restore) plainPools() []*target {
	return slices.DeleteFunc(slices.Clone(r.targets), func(t *target) bool { return t.S3 != nil })
}

// createPools creates or marks every pool before any is filled. S3 pools come first, or a gateway might create them.
func (r *restore) createPools(ctx context.Context) (err error) {
	for _, t := range slices.Concat(r.services, r.plainPools()) {
		switch t.state {
		case absent:
			if err = r.createPool(ctx, t.Pool, t.to, r.mark(t).String(), r.Yes); err == nil {
				t.handle, err = r.Cluster.Pool(ctx, t.to)
			}
		case empty:
			r.Report.Note("pool %s exists and is empty, so it keeps its type, size, pg_num and rule", t.to)
			err = r.setPool(ctx, t.to, "application", r.mark(t).String())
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
		if !t.isFilled() {
			if err := r.importPool(ctx, t, result); err != nil {
				return fmt.Errorf("pool %s: %w", t.to, err)
			}
		} else if len(t.service) > 0 {
			result.NotCompared = true
		} else {
			result.Present = t.Objects
		}
	}
	return nil
}

func (r *restore) importPool(ctx context.Context, t *target, result *PoolResult) error {
	// An earlier attempt may have adapted the pools of an S3 service. planBuckets has shown that they are its own.
	opt := client.ImportOptions{Overwrite: r.Overwrite, SkipExisting: len(t.service) > 0 && !t.isNew()}
	report, differs := reportFailures(r.Report), false
	opt.Done = func(err error) error {
		differs = differs || errors.Is(err, client.ErrExists)
		return report(err)
	}
	if t.S3 != nil {
		opt.Exclude = func(namespace, name string) bool {
			return namespace == "" && slices.Contains(t.S3.Withheld, name)
		}
	}
	t.hasArchive = true
	err := r.importArchive(ctx, t, "restoring", opt, result)
	switch {
	case err == nil:
		if found := result.Objects + result.Present; found < t.expected() {
			r.lose(t, fmt.Errorf("its archive has %d objects, but the manifest lists %d", found, t.Objects))
		}
	case ctx.Err() != nil:
		return err
	case errors.Is(err, client.ErrTimeout), errors.Is(err, client.ErrUnknown), errors.Is(err, client.ErrFull):
		return fmt.Errorf("%w; fix what zeph health detail shows", err)
	case differs && len(t.service) > 0:
		return errors.New("something else has written to it during the restore; stop all gateways of the pool")
	case differs && t.state == existing && !r.Overwrite:
		r.lose(t, fmt.Errorf("%w; --overwrite replaces the ones that differ", err))
	case differs && !r.Overwrite:
		r.lose(t, fmt.Errorf("%w; to keep the ones that differ: zeph backup abandon %s", err, shell.Quote(t.to)))
	default:
		r.lose(t, err)
	}
	return nil
}

// lose records that a pool is missing objects.
func (r *restore) lose(t *target, err error) {
	t.lossy = true
	r.losses = append(r.losses, fmt.Errorf("pool %s: %w", t.to, err))
}

// expected returns how many objects a pool has at least after its import.
func (p *Pool) expected() int {
	if p.S3 != nil {
		return p.Objects - len(p.S3.Withheld)
	}
	return p.Objects
}

// countPools compares the pools with the manifest once all are filled. It leaves out a pool that is in use, whose
// clients may remove objects.
func (r *restore) countPools(ctx context.Context) error {
	for _, t := range r.targets {
		if t.isFilled() || t.state == existing || t.lossy {
			continue
		}
		found, err := countObjects(ctx, t.handle, t.expected())
		if err != nil {
			return fmt.Errorf("pool %s: %w", t.to, err)
		}
		if found < t.expected() {
			return fmt.Errorf("pool %s has %d objects, but the manifest lists %d; stop the clients that remove them",
				t.to, found, t.Objects)
		}
	}
	return nil
}

func (r *restore) importArchive(
	ctx context.Context, t *target, verb string, opt client.ImportOptions, result *PoolResult,
) error {
	opt.RiskStaleObjects = r.RiskStaleObjects
	progress := counter(r.Report.Step(verb+" pool "+t.to, r.g.archiveSize(t.Pool)))
	return r.g.matches(r.g.read(ctx, t.Archive(), progress, func(in io.Reader) error {
		res, err := t.handle.Import(ctx, in, opt)
		result.Objects, result.Bytes = res.Objects, res.Bytes
		result.Present, result.Failed = res.Identical+res.Skipped, res.Failed
		return err
	}))
}

// finish applies the remaining settings, and then replaces the markers.
func (r *restore) finish(ctx context.Context) error {
	l, err := r.readLayout(ctx)
	if err != nil {
		return err
	}
	// S3 pools come last, because gateways start to use them and their data pools as soon as the marker is gone.
	for _, t := range slices.Concat(r.plainPools(), r.services) {
		if t.state == existing || t.state == complete {
			continue
		}
		if err := r.finishPool(ctx, l, t); err != nil {
			return fmt.Errorf("pool %s: %w", t.to, err)
		}
	}
	return nil
}

func (r *restore) finishPool(ctx context.Context, l *layout, t *target) error {
	now := l.pool(t.to)
	if now.ID != t.handle.ID() {
		return errors.New("it was renamed or removed during the restore")
	}
	for _, err := range r.applySettings(ctx, l, t.Pool, now) {
		if !errors.Is(err, client.ErrDenied) {
			return err
		}
		r.rejected = append(r.rejected, fmt.Errorf("pool %s is restored without one of its settings: %w", t.to, err))
	}
	if room := l.roomFor(t.Pool, t.to); room.found < int(now.Size) {
		r.Report.Note("pool %s has only %d of its %d replicas or shards, because %s",
			t.to, room.found, now.Size, room.limit)
	}
	if t.isRenamed() {
		if err := r.recordCopy(ctx, l, t); err != nil {
			return err
		}
	}
	application := t.Application
	if _, isMarker := restoremark.Parse(application); isMarker { // the original's own restore had losses
		application = ""
	}
	if len(r.losses) > 0 {
		mark := r.mark(t)
		mark.Failed = true
		application = mark.String()
	}
	return r.setPool(ctx, t.to, "application", application)
}
