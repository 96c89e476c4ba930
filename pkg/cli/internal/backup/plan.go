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

	"zeph/internal/s3backup"
	"zeph/internal/shell"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Until a restore has finished, each pool that it fills has a marker as its application: a prefix and the generation's
// id. Creating a pool sets the marker atomically, so a repeated restore can prove that the pool is its own.
const (
	markRunning = "restoring:"
	// markFailed is set if the restore reached its end without some objects. The operator may use the pool anyway.
	markFailed = "restored-in-part:"
)

// state is what a restore finds under the name of a pool.
type state int

const (
	absent   state = iota
	empty          // the restore takes it over, and keeps its type, size, pg_num and rule
	running        // it has markRunning
	failed         // it has markFailed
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
}

// selectPools returns the pools that the options select, with their new names.
func (r *restore) selectPools() error {
	pools, names := r.g.Pools, map[osdmap.PoolID]string{}
	if r.Pool != "" {
		p := find(pools, func(p *Pool) bool { return p.Name == r.Pool })
		if p == nil {
			return fmt.Errorf("%s has no pool %s; zeph backup ls %s lists its pools", r.g.Path, r.Pool, shell.Quote(r.g.Path))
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
	for _, t := range slices.Concat(r.services, r.targets) { // a data pool's state depends on its S3 pool's
		if err := r.inspect(ctx, t, l.pool(t.to)); err != nil {
			return err
		}
	}
	for _, t := range r.targets {
		if err := r.checkStillRestored(ctx, t); err != nil {
			return err
		}
	}
	if r.Credentials {
		return r.planCredentials(ctx, l)
	}
	return nil
}

// inspect sets a target's state.
func (r *restore) inspect(ctx context.Context, t *target, now status.Pool) (err error) {
	if now.Name == "" || t.state != absent {
		return nil
	}
	if t.handle, err = r.Cluster.Pool(ctx, t.to); err != nil {
		return err
	}
	isEmpty, err := isEmpty(ctx, t.handle)
	if err != nil {
		return err
	}
	occupied := fmt.Errorf("pool %s is not empty; restore into a new cluster, or beside it with --pool %s --as NAME",
		t.to, shell.Quote(append(t.service, t)[0].Name))
	switch {
	case now.Application == markRunning+r.g.ID:
		t.state = running
	case now.Application == markFailed+r.g.ID:
		t.state = failed
	case r.Pool != "" && len(t.service) == 0 && !strings.HasPrefix(now.Application, markRunning):
		t.state = existing
	case isEmpty:
		t.state = empty
	case strings.HasPrefix(now.Application, markRunning):
		return fmt.Errorf("pool %s holds an unfinished restore of the generation with the id %s; finish that, or remove the pool",
			t.to, strings.TrimPrefix(now.Application, markRunning))
	case len(t.service) == 0:
		t.state = complete
		if !r.hasAll(ctx, t) {
			return cmp.Or(ctx.Err(), fmt.Errorf("%w; --pool %s alone adds the objects that are missing", occupied, shell.Quote(t.Name)))
		}
	case t.service[0].state == absent && t.S3 == nil:
		return occupied
	default:
		if ok, err := r.wasRestored(ctx, t.service[0], t); !ok {
			return cmp.Or(err, occupied)
		}
		t.state = complete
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
		if s.state != complete {
			continue
		}
		ok := t.state != absent && (t.state != empty || t.Objects == 0)
		if ok {
			ok, err = r.wasRestored(ctx, s, t)
		}
		if !ok {
			return cmp.Or(err, fmt.Errorf("pool %s was restored earlier, but its data pool %s has been removed or emptied since; "+
				"remove both and repeat the command, or restore beside them with --pool %s --as NAME", s.to, t.to, shell.Quote(s.Name)))
		}
	}
	return nil
}

func isEmpty(ctx context.Context, p client.Pool) (bool, error) {
	for _, err := range p.List(ctx, client.ListOptions{AllNamespaces: true, Limit: 1}) {
		return false, err
	}
	return true, nil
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
	err := r.importArchive(ctx, t, "comparing", client.ImportOptions{ArchiveOptions: client.ArchiveOptions{Exclude: isMissing}}, new(PoolResult))
	return err == nil && ctx.Err() == nil
}

// planCredentials returns an error unless the cluster has never been in use, or has all of the credentials already.
func (r *restore) planCredentials(ctx context.Context, l *layout) (err error) {
	if r.users, err = r.g.users(ctx); err != nil {
		return err
	}
	now, err := r.readUsers(ctx)
	if err != nil {
		return err
	}
	sign, err := r.signOfUse(ctx, l, now)
	if err != nil || sign == "" {
		return err
	}
	r.Credentials = false
	isMissing := func(e status.AuthEntity) bool { return !isInitial(e.Entity) && !hasUser(now, e) }
	needsRestore := func(t *target) bool { return t.state == absent || (t.state == empty && t.Objects > 0) }
	hasAll := !slices.ContainsFunc(r.users, isMissing) && !slices.ContainsFunc(r.targets, needsRestore)
	for _, s := range r.services {
		hasAll = hasAll && r.runGateway(ctx, nil, "load-access-keys", r.g.file(s.stem()), "--pool="+s.to, "--check") == nil
	}
	if !hasAll {
		return fmt.Errorf("--credentials could bring back keys that were revoked, because this cluster is in use: %s; "+
			"nothing was changed; omit the flag, and add the users and S3 keys that are still valid", sign)
	}
	return nil
}

// signOfUse says why a cluster does not look new, or returns "".
func (r *restore) signOfUse(ctx context.Context, l *layout, users []status.AuthEntity) (string, error) {
	if cluster, err := r.identify(ctx); err != nil || cluster == r.g.ClusterID {
		return "it is the one that was backed up", err
	}
	resumed := false
	for _, p := range l.Pools.Pools {
		if p.Application == markRunning+r.g.ID {
			resumed = true
			continue
		}
		handle, err := r.Cluster.Pool(ctx, p.Name)
		if err != nil {
			return "", err
		}
		if ok, err := isEmpty(ctx, handle); !ok {
			return "pool " + p.Name + " has objects", err
		}
	}
	var self status.Identity
	if err := ask(ctx, r.Client, "auth whoami", nil, &self); err != nil {
		return "", err
	}
	for _, e := range users {
		isOperator := e.Entity == self.Entity && find(r.users, func(o status.AuthEntity) bool { return o.Entity == e.Entity }).Entity == ""
		if !isInitial(e.Entity) && !isOperator && !(resumed && hasUser(r.users, e)) {
			return "it has the user " + e.Entity, nil
		}
	}
	return "", nil
}
