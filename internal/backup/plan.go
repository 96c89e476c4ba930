package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"zeph/internal/backup/s3backup"
	"zeph/internal/core/restoremark"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// state is what a restore finds under the name of a pool.
type state int

const (
	absent   state = iota
	empty          // the restore takes it over, and keeps its type, size, pg_num and rule
	running        // it has this restore's marker
	failed         // it has the marker that this restore leaves after losses
	loaded         // release 0.5 has finished its buckets, and left the marker; they may have been in use since
	existing       // the operator has selected it by name, so the restore adds the objects that are missing
	complete       // it has every object, or holds buckets that an earlier restore has finished; it is left alone
)

// target is a pool that is being restored.
type target struct {
	*Pool
	to      string
	state   state
	handle  client.Pool // unset while the pool is absent
	service []*target   // the S3 pools whose buckets it holds, possibly including itself
	corrupt []string    // the suffixes of its S3 files that cannot be used
	lossy   bool        // its import has ended without some objects

	hasArchive bool // this or an earlier attempt has started to import it
}

func (t *target) isNew() bool     { return t.state == absent || t.state == empty }
func (t *target) isFilled() bool  { return t.state == loaded || t.state == complete }
func (t *target) isRenamed() bool { return t.to != t.Name }

// selectedBy returns the pool that --pool must name in order to restore t.
func (t *target) selectedBy() string {
	if len(t.service) > 0 {
		return shell.Quote(t.service[0].Name)
	}
	return shell.Quote(t.Name)
}

// mark returns the marker that a pool has while it is being filled.
func (r *restore) mark(t *target) restoremark.Mark {
	m := restoremark.Mark{Generation: r.g.ID, Waits: len(t.service) > 0}
	if t.isRenamed() {
		m.Source = t.ID
	}
	return m
}

// owns reports whether a marker is from an earlier attempt to restore the same pool of the same generation.
func (r *restore) owns(t *target, m restoremark.Mark) bool {
	// Release 0.5 did not record the source of a copy. Its marker can also stand for the pool that had the copy's name.
	isOldCopy := m.Source == 0 && !m.Waits && r.g.poolNamed(t.to) == nil
	return m.Generation == r.g.ID && (m.Source == r.mark(t).Source || isOldCopy)
}

// selectPools returns the pools that the options select, with their new names.
func (r *restore) selectPools() error {
	pools, names := r.g.Pools, map[osdmap.PoolID]string{}
	if r.Pool != "" {
		p := r.g.poolNamed(r.Pool)
		if o := r.g.omission(r.Pool); o != nil && p == nil {
			return fmt.Errorf("%s has no pool %s, because %s; name another generation", r.g.Path, r.Pool, o.Reason)
		} else if p == nil {
			return fmt.Errorf("%s has no pool %s; zeph backup ls %s lists its pools",
				r.g.Path, r.Pool, shell.Quote(r.g.Path))
		}
		pools = r.g.withData(p)
		for _, q := range pools {
			if rest, ok := strings.CutPrefix(q.Name, p.Name); ok && r.As != "" {
				names[q.ID] = r.As + rest
			} else if r.As != "" {
				names[q.ID] = r.As + "-" + q.Name
			}
		}
	}
	for _, p := range pools {
		t := &target{Pool: p, to: cmp.Or(names[p.ID], p.Name)}
		if slices.ContainsFunc(r.targets, func(o *target) bool { return o.to == t.to }) {
			return fmt.Errorf("two pools would be named %s; restore all pools into a new cluster", t.to)
		}
		r.targets = append(r.targets, t)
		if p.S3 != nil {
			r.services = append(r.services, t)
		}
	}
	for _, t := range r.targets {
		t.service = slices.DeleteFunc(slices.Clone(r.services), func(s *target) bool { return s != t && !s.hasData(t.Pool) })
	}
	return nil
}

// withData returns p and its data pools, or nothing if p is nil.
func (m *Manifest) withData(p *Pool) []*Pool {
	return slices.DeleteFunc(slices.Clone(m.Pools), func(q *Pool) bool { return p == nil || (q != p && !p.hasData(q)) })
}

// hasData reports whether q is a data pool of p's buckets.
func (p *Pool) hasData(q *Pool) bool {
	return p.S3 != nil && slices.Contains(slices.Collect(maps.Values(p.S3.DataPools)), q.ID)
}

// plan decides what to do with each pool. It changes nothing.
func (r *restore) plan(ctx context.Context) error {
	if err := r.selectPools(); err != nil {
		return err
	}
	for _, s := range r.services {
		if r.Overwrite {
			return errors.New("--overwrite does not apply to S3 buckets; restore them beside the original with --as NAME")
		}
		for _, suffix := range s3Files {
			switch err := r.g.matches(r.g.measure(ctx, s.stem()+suffix, io.Discard)); {
			case ctx.Err() != nil:
				return context.Cause(ctx)
			case err != nil && suffix == s3backup.KeysFile:
				return fmt.Errorf("%w; --pool restores the other pools", err)
			case err != nil:
				s.corrupt = append(s.corrupt, suffix)
				r.losses = append(r.losses, fmt.Errorf("%w; keys that changed during the backup may have no data", err))
			}
		}
		if err := r.runGateway(ctx, nil, "check-master-key", r.g.file(s.stem())); err != nil {
			return fmt.Errorf("pool %s: %w", s.Name, err)
		}
	}
	l, err := r.readLayout(ctx)
	if err != nil {
		return err
	}
	if err := r.checkRoom(l); err != nil { // before any read, which would time out in a pool without enough OSDs
		return err
	}
	for _, t := range slices.Concat(r.services, r.targets) { // a data pool's state depends on its S3 pool's
		if err := r.inspect(ctx, l, t); err != nil {
			return err
		}
	}
	for _, t := range r.targets {
		if err := r.checkStillRestored(ctx, t); err != nil {
			return err
		}
	}
	if err := r.checkPools(ctx, l); err != nil {
		return err
	}
	if r.Credentials {
		if err := r.planCredentials(ctx, l); err != nil {
			return err
		}
	}
	return r.planBuckets(ctx)
}

// inspect sets a target's state.
func (r *restore) inspect(ctx context.Context, l *layout, t *target) (err error) {
	now := l.pool(t.to)
	if now.Name == "" || t.state != absent {
		return nil
	}
	if t.handle, err = r.Cluster.Pool(ctx, t.to); err != nil {
		return err
	}
	isUnused, err := isEmpty(ctx, t.handle)
	if err == nil && !isUnused && t.S3 != nil {
		isUnused, err = hasOnlyBookkeeping(ctx, t.handle)
	}
	if err != nil {
		return err
	}
	occupied := fmt.Errorf("pool %s is not empty; restore into a new cluster, or beside it with --pool %s --as NAME",
		t.to, t.selectedBy())
	if t.isRenamed() {
		occupied = fmt.Errorf("pool %s exists, and is not a copy of pool %s of this generation; choose another name "+
			"with --as, or remove that pool; zeph pool import merges an archive into a pool", t.to, t.Name)
	}
	mark, isMarked := restoremark.Parse(now.Application)
	isOriginal := !t.isRenamed() || (l.cluster() == r.g.ClusterID && now.ID == t.ID)
	isSelected := r.Pool != "" && len(t.service) == 0
	switch {
	case isMarked && r.owns(t, mark):
		return r.inspectMarked(ctx, t, mark)
	case isSelected && isOriginal && (!isMarked || mark.Failed):
		t.state = existing
	case isUnused:
		t.state = empty
	case isMarked:
		return fmt.Errorf("pool %s holds another restore, of the generation with the id %s; finish that, "+
			"or to start over: zeph pool rm %s %[3]s", t.to, mark.Generation, shell.Quote(t.to))
	case t.isRenamed() && len(t.service) == 0:
		return r.inspectCopy(ctx, t, occupied)
	case len(t.service) == 0:
		t.state = complete
		if !r.hasAll(ctx, t) {
			err := fmt.Errorf("%w; --pool %s alone adds the objects that are missing", occupied, t.selectedBy())
			return cmp.Or(ctx.Err(), err)
		}
	case t.service[0].state == absent && t.S3 == nil:
		return occupied
	default:
		if ok, err := r.wasRestored(ctx, t.service[0], t); !ok {
			return cmp.Or(err, occupied)
		}
		if source, err := r.recordedSource(ctx, t); err != nil || (source != "" && source != r.source(t)) {
			return cmp.Or(err, occupied)
		}
		t.state = complete
	}
	return nil
}

// inspectMarked sets the state of a target that has this restore's marker.
func (r *restore) inspectMarked(ctx context.Context, t *target, mark restoremark.Mark) error {
	t.state, t.hasArchive = running, true
	if mark.Failed {
		t.state = failed
		return nil
	}
	gatewaysWereFree := len(t.service) > 0 && !mark.Waits
	if !gatewaysWereFree || t.service[0].state == absent {
		return nil
	}
	ok, err := r.wasRestored(ctx, t.service[0], t)
	if ok {
		t.state = loaded
	}
	return err
}

// inspectCopy sets the state of a target whose new name belongs to a pool with objects. It returns occupied unless that
// pool is an earlier copy of the same source.
func (r *restore) inspectCopy(ctx context.Context, t *target, occupied error) error {
	source, err := r.recordedSource(ctx, t)
	if err != nil {
		return err
	}
	if source == r.source(t) {
		t.state = existing
		return nil
	}
	// Without that record, only a pool that equals the archive is known to be a copy.
	objects, err := countObjects(ctx, t.handle, t.Objects+1)
	if err != nil || objects != t.Objects || !r.hasAll(ctx, t) {
		return cmp.Or(err, ctx.Err(), occupied)
	}
	t.state = complete
	return nil
}

// source identifies a target's pool among the pools of all generations.
func (r *restore) source(t *target) string { return fmt.Sprintf("%s/%d", r.g.ID, t.ID) }

// recordedSource returns the source that the monitors have recorded for a pool, or "".
func (r *restore) recordedSource(ctx context.Context, t *target) (string, error) {
	record, err := r.copyRecord(ctx, t.to, t.handle.ID())
	return record.Source, err
}

func isEmpty(ctx context.Context, p client.Pool) (bool, error) {
	for _, err := range p.List(ctx, client.ListOptions{AllNamespaces: true, Limit: 1}) {
		return false, err
	}
	return true, nil
}

// countObjects returns the number of readable objects in a pool, up to a limit.
func countObjects(ctx context.Context, p client.Pool, limit int) (n int, err error) {
	for _, err := range p.List(ctx, client.ListOptions{AllNamespaces: true}) {
		if errors.Is(err, client.ErrDamaged) {
			continue
		}
		if err != nil || n >= limit {
			return n, err
		}
		n++
	}
	return n, nil
}

// hasAll reports whether a pool has every object of its archive already, as it does after a restore.
func (r *restore) hasAll(ctx context.Context, t *target) bool {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	isMissing := func(namespace, name string) bool {
		p, err := t.handle.Namespace(namespace)
		if err == nil {
			_, err = p.Stat(ctx, name)
		}
		if err != nil {
			stop()
		}
		return err != nil
	}
	opt := client.ImportOptions{ArchiveOptions: client.ArchiveOptions{Exclude: isMissing}}
	err := r.importArchive(ctx, t, "comparing", opt, new(PoolResult))
	return err == nil && ctx.Err() == nil
}
