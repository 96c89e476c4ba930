package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/backup/s3backup"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
)

// errForeign means that an S3 pool's buckets are not the generation's, which repeating the restore cannot change.
var errForeign = errors.New("a gateway has changed the buckets since the restore started")

// foreign returns an errForeign with the ways out.
func foreign(s *target, evidence string) error {
	return fmt.Errorf("pool %s: %w: %s; remove the pool and its data pools and repeat the command, or keep them with "+
		"zeph backup abandon, and restore beside them with --pool %s --as NAME",
		s.to, errForeign, evidence, s.selectedBy())
}

// hasBuckets reports whether a pool's catalog has an entry.
func hasBuckets(ctx context.Context, p client.Pool) (bool, error) {
	for _, err := range p.Omap(ctx, s3backup.Catalog, "") {
		return err == nil, unlessNotFound(err)
	}
	return false, nil
}

// hasOnlyBookkeeping reports whether a gateway has started on a pool, but has no buckets or data there.
func hasOnlyBookkeeping(ctx context.Context, p client.Pool) (bool, error) {
	names := []string{s3backup.Object, s3backup.Catalog, s3backup.AccessKeys, s3backup.EncryptionKeys}
	for info, err := range p.List(ctx, client.ListOptions{AllNamespaces: true, Limit: len(names) + 1}) {
		if err != nil || info.Namespace != "" || !slices.Contains(names, info.Name) {
			return false, err
		}
	}
	attrs, err := p.Xattrs(ctx, s3backup.Object)
	_, isS3 := attrs[s3backup.AttrFormat]
	_, wasRestored := attrs[s3backup.AttrRestored]
	if err != nil || !isS3 || wasRestored {
		return false, unlessNotFound(err)
	}
	has, err := hasBuckets(ctx, p)
	return !has && err == nil, err
}

// importRecord returns the value of s3backup.AttrImported for an S3 pool.
func (r *restore) importRecord(s *target) string { return fmt.Sprint(r.g.ID, " ", s.handle.ID()) }

func (r *restore) wasImported(ctx context.Context, s *target) (bool, error) {
	record, err := s.handle.GetXattr(ctx, s3backup.Object, s3backup.AttrImported)
	return string(record) == r.importRecord(s), unlessNotFound(err)
}

// gatewayLife is how long after a backup's start the entries of its gateways can make them look alive.
const gatewayLife = 4 * time.Minute

// checkIdle returns an error if a gateway may be serving an S3 pool. A pool with the original's id, in a cluster with
// the original's fsid, cannot tell the gateways in the archive from its own, so checkIdle waits for their entries to
// expire.
func (r *restore) checkIdle(ctx context.Context, s *target) error {
	cluster, err := r.identify(ctx)
	if err != nil {
		return err
	}
	looksLikeOriginal := cluster.FSID == r.g.FSID && s.handle.ID() == s.ID && s.hasArchive
	for attempt := 0; ; attempt++ {
		err := r.runGateway(ctx, nil, "check-idle", "", "--pool="+s.to)
		isRunning := errors.Is(err, s3backup.ErrRunning)
		if !isRunning || !looksLikeOriginal || time.Since(r.g.Started).Abs() > gatewayLife {
			return err
		}
		if attempt == 0 {
			r.Report.Note("pool %s: waiting up to 3 minutes for the original's gateways to count as stopped", s.to)
		}
		select {
		case <-time.After(5 * time.Second):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// planBuckets returns an error if an S3 pool that the restore would fill is being served, or has other buckets.
func (r *restore) planBuckets(ctx context.Context) error {
	for _, s := range r.services {
		if s.state == absent || s.isFilled() {
			continue
		}
		if err := r.checkIdle(ctx, s); err != nil {
			return err
		}
		if err := r.compareCatalog(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// compareCatalog returns an error unless the buckets in an S3 pool, if it has any, are the archive's buckets.
func (r *restore) compareCatalog(ctx context.Context, s *target) error {
	if imported, err := r.wasImported(ctx, s); imported || err != nil {
		return err
	}
	if has, err := hasBuckets(ctx, s.handle); !has {
		return err
	}
	// The catalog exists, so this import only compares. It stops there, and passes over corruption elsewhere.
	var result PoolResult
	var opt client.ImportOptions
	opt.Exclude = func(namespace, name string) bool { return namespace != "" || name != s3backup.Catalog }
	opt.Done = func(err error) error {
		if err == nil || errors.Is(err, client.ErrExists) {
			return cmp.Or(err, errors.New("compared"))
		}
		return nil
	}
	switch err := r.importArchive(ctx, s, "comparing", opt, &result); {
	case result.Present > 0:
		return nil
	case err == nil, errors.Is(err, client.ErrExists):
		return foreign(s, "its list of buckets is not the generation's")
	default:
		return fmt.Errorf("pool %s: compare its list of buckets with the generation's: %w", s.to, err)
	}
}

// claimBuckets removes what a gateway without buckets has left in a marked S3 pool, because the import would keep that
// in place of the generation's objects.
func (r *restore) claimBuckets(ctx context.Context) error {
	for _, s := range r.services {
		if s.state != empty && s.state != running {
			continue
		}
		if err := r.removeBookkeeping(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

func (r *restore) removeBookkeeping(ctx context.Context, s *target) error {
	if imported, err := r.wasImported(ctx, s); imported || err != nil {
		return err
	}
	versions := map[string]client.Version{}
	for _, name := range []string{s3backup.Object, s3backup.Catalog, s3backup.EncryptionKeys} {
		if info, err := s.handle.Stat(ctx, name); err == nil {
			versions[name] = info.Version
		} else if !errors.Is(err, client.ErrNotFound) {
			return err
		}
	}
	if len(versions) == 0 {
		return nil
	}
	if err := r.checkIdle(ctx, s); err != nil {
		return err
	}
	switch has, err := hasBuckets(ctx, s.handle); {
	case err != nil:
		return err
	case has && s.state == empty:
		return foreign(s, "it had none")
	case has: // planBuckets has compared them
		delete(versions, s3backup.Catalog)
		delete(versions, s3backup.EncryptionKeys)
	}
	for name, version := range versions {
		if _, err := s.handle.Apply(ctx, name, new(client.Write).IsVersion(version).Remove()); err != nil {
			return err
		}
	}
	return nil
}

// loadBuckets makes the buckets of each imported S3 pool usable.
func (r *restore) loadBuckets(ctx context.Context) error {
	for _, s := range r.services {
		if s.isFilled() {
			continue
		}
		for _, step := range []func(context.Context, *target) error{r.compareBuckets, r.pauseLifecycle, r.load} {
			if err := step(ctx, s); err != nil {
				return err
			}
		}
	}
	return nil
}

// compareBuckets compares the buckets of an S3 pool with the manifest, and records that they are the generation's.
func (r *restore) compareBuckets(ctx context.Context, s *target) error {
	if err := r.checkIdle(ctx, s); err != nil {
		return err
	}
	adapted, err := r.wasImported(ctx, s)
	if err != nil {
		return err
	}
	// Loading removes the versions that changed during the backup, and the buckets that were being removed.
	changes := s.S3.Overwritten + s.S3.Deleted
	least := s3backup.Counted{Buckets: s.S3.Buckets, Versions: s.S3.Versions}
	switch {
	case adapted && changes == 0:
		least.Buckets = 0
	case adapted:
		return nil
	case !s.isNew(): // release 0.5 has no record of having started to load
		least.Versions -= changes
	}
	if !s.lossy && !r.g.HasPartOf(s.Name) { // an index shard may be missing
		r.Report.Step("counting the objects in the buckets of pool "+s.to, 0)
		var got s3backup.Counted
		if err := r.runGateway(ctx, &got, "count", "", "--pool="+s.to); err != nil {
			return fmt.Errorf("pool %s: %w", s.to, err)
		}
		if got.Buckets < least.Buckets || got.Versions < least.Versions {
			return foreign(s, fmt.Sprintf("it has %d buckets with %d versions, but the manifest lists %d with %d",
				got.Buckets, got.Versions, s.S3.Buckets, s.S3.Versions))
		}
	}
	// Without a catalog, a gateway may yet create other buckets, which a later attempt must notice.
	if has, err := hasBuckets(ctx, s.handle); !has {
		return err
	}
	record := new(client.Write).Exists().SetXattr(s3backup.AttrImported, []byte(r.importRecord(s)))
	_, err = s.handle.Apply(ctx, s3backup.Object, record)
	return unlessNotFound(err)
}

// pauseLifecycle keeps the rules of a copy from deleting what the operator has restored it for.
func (r *restore) pauseLifecycle(ctx context.Context, s *target) error {
	if !s.isRenamed() && !r.PauseLifecycle {
		return nil
	}
	result := find(r.result.Pools, func(p *PoolResult) bool { return p.Pool == s.to })
	if err := r.runGateway(ctx, &result.Paused, "pause-lifecycle", "", "--pool="+s.to); err != nil {
		return fmt.Errorf("pool %s: %w", s.to, err)
	}
	return nil
}

// load has the gateway bind an S3 pool to its new data pools, apply the changes, and read every object.
func (r *restore) load(ctx context.Context, s *target) error {
	flags := []string{"--pool=" + s.to}
	for _, suffix := range s.corrupt {
		flags = append(flags, "--corrupt="+suffix)
	}
	if r.g.HasPartOf(s.Name) && !s.lossy {
		flags = append(flags, "--incomplete")
	}
	// Unreferenced data was written during the backup, unless a part of the index is lost or another pool has it.
	exclusive := len(r.losses) == 0 && !r.g.HasPartOf(s.Name)
	for label, id := range s.S3.DataPools {
		t := find(r.targets, func(t *target) bool { return t.ID == id })
		if t == nil {
			return fmt.Errorf("the manifest has no data pool %s", label)
		}
		shared := len(t.service) > 1
		exclusive = exclusive && !shared
		if !shared || !slices.Contains(s.S3.Borrowed, label) {
			flags = append(flags, "--bind="+t.to+"/"+label)
		}
	}
	r.Report.Step("checking the buckets of pool "+s.to, 0)
	var loaded s3backup.Loaded
	flags = append(flags, fmt.Sprint("--drop-unreferenced=", exclusive))
	err := r.runGateway(ctx, &loaded, "load", r.g.file(s.stem()), flags...)
	for _, loss := range loaded.Losses {
		r.lose(s, errors.New(loss))
	}
	if err == nil && len(r.losses) == 0 {
		err = r.recordRestored(ctx, s)
	}
	retryable := err != nil && len(r.losses) == 0 // the generation is intact, so another attempt can succeed
	if retryable || ctx.Err() != nil {
		return fmt.Errorf("pool %s: %w", s.to, cmp.Or(err, ctx.Err()))
	} else if err != nil {
		r.lose(s, err)
	}
	return nil
}

// recordRestored records in the S3 pool s that it is restored, and from which generation into which pools.
func (r *restore) recordRestored(ctx context.Context, s *target) error {
	record := r.g.ID
	for _, t := range r.targets {
		if slices.Contains(t.service, s) {
			record += fmt.Sprint(" ", t.handle.ID())
		}
	}
	return s.handle.SetXattr(ctx, s3backup.Object, s3backup.AttrRestored, []byte(record))
}

// wasRestored reports whether the record in the S3 pool s names this generation and the pool t.
func (r *restore) wasRestored(ctx context.Context, s, t *target) (bool, error) {
	record, err := s.handle.GetXattr(ctx, s3backup.Object, s3backup.AttrRestored)
	if errors.Is(err, client.ErrNotFound) {
		return false, nil
	}
	pools, ok := strings.CutPrefix(string(record), r.g.ID+" ")
	return ok && slices.Contains(strings.Fields(pools), fmt.Sprint(t.handle.ID())), err
}

// checkStillRestored returns an error if t is a data pool that buckets have lost since their restore finished.
// Importing it is not enough, and their index may have changed since, so the saved changes cannot be applied again.
func (r *restore) checkStillRestored(ctx context.Context, t *target) (err error) {
	for _, s := range t.service {
		if !s.isFilled() {
			continue
		}
		ok := t.state != absent && (t.state != empty || t.Objects == 0)
		if ok {
			ok, err = r.wasRestored(ctx, s, t)
		}
		if !ok {
			return cmp.Or(err, fmt.Errorf("pool %s was restored earlier, but its data pool %s has been removed or "+
				"emptied since; remove both and repeat the command, or restore beside them with --pool %s --as NAME",
				s.to, t.to, shell.Quote(s.Name)))
		}
	}
	return nil
}
