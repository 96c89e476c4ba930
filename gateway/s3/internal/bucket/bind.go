package bucket

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"time"

	"zeph/gateway/s3/internal/index"
	"zeph/internal/backup/s3pools"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// A label has no valid binding if an older release recorded it, if the pool is a copy, or if its data pool was removed.
// This file binds such labels, on one rule: no other pool with the same buckets may use the data pool.

// DataPool describes a data pool of a pool's buckets.
type DataPool struct {
	Label   string `json:"label"` // the name by which buckets refer to it; see Bucket.DataPool
	Pool    string `json:"pool"`  // its current name; empty if it does not exist
	Owned   bool   `json:"owned"` // the label is bound to it; otherwise gateways keep the data of deleted objects
	Buckets int    `json:"buckets"`
}

// DataPools returns the data pools that the buckets of a pool have ever used.
func DataPools(ctx context.Context, pool client.Pool) ([]DataPool, error) {
	links, err := readLinks(ctx, pool)
	if err != nil {
		return nil, err
	}
	buckets, err := allBuckets(ctx, pool)
	all := []DataPool{}
	for _, l := range links {
		d := DataPool{Label: l.label, Pool: l.pool.Name(), Owned: l.tenure == owned}
		for i := range buckets {
			if buckets[i].DataPool == l.label {
				d.Buckets++
			}
		}
		all = append(all, d)
	}
	return all, err
}

func allBuckets(ctx context.Context, pool client.Pool) ([]Bucket, error) {
	return (&Store{cfg: Config{Pool: pool}}).Buckets(ctx, "", "", math.MaxInt)
}

// ErrUnproven is returned by Bind if it cannot show that the data pool belongs to the buckets.
var ErrUnproven = errors.New("it is not certain to belong to these buckets")

// Bind makes dataPool the data pool of the buckets that refer to label, and lets their gateways remove data from it. It
// fails if that pool is bound to another copy of the buckets. Unless force is set, it returns ErrUnproven if another
// copy may be using the pool, or if the pool does not have all of the buckets' data.
func Bind(ctx context.Context, pool client.Pool, label, dataPool string, force bool) error {
	return BindWith(ctx, pool, label, dataPool, BindOptions{Force: force})
}

// BindOptions are the options of BindWith.
type BindOptions struct {
	Force    bool              // see Bind
	Progress func(checked int) // called after each version that is checked, never concurrently; may be nil
}

// BindWith is like Bind, with more options.
func BindWith(ctx context.Context, pool client.Pool, label, dataPool string, opt BindOptions) error {
	s := newStore(Config{Pool: pool}, defaultTimes)
	if _, err := ReadFormat(ctx, pool); err != nil {
		return err
	}
	links, err := readLinks(ctx, pool)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(links, func(l link) bool { return l.label == label })
	if i < 0 {
		return fmt.Errorf("no data pool has the label %s; to list them: zeph-s3 data-pools --pool %s", label, shell.Quote(pool.Name()))
	}
	l := links[i]
	target, err := pool.Client().Pool(ctx, dataPool)
	switch {
	case err != nil:
		return err
	case target.ID() == pool.ID():
		return fmt.Errorf("the pool %s cannot be its own data pool", dataPool)
	case target.ID() == l.pool.ID() && l.tenure == owned:
		if l.binding.PoolName == target.Name() {
			return nil
		}
		return s.writeBinding(ctx, l, pool.ID(), target) // records the new name, which ends the warning of Store.swaps
	case target.ID() != l.pool.ID() && l.pool.ID() != 0 && l.tenure != borrowed: // gateways write to the other pool
		runs, err := pool.Stat(ctx, runsObject)
		if err == nil {
			err = checkIdle(ctx, pool)
		}
		if err != nil {
			return err
		}
		l.idleAt = runs.Version
	}
	e, err := s.examine(ctx, l, target)
	if err != nil {
		return err
	}
	if e.owner != "" {
		return fmt.Errorf("it belongs to the pool %s, which has the same buckets; import a copy of it and bind that", e.owner)
	}
	if !opt.Force {
		incomplete := s.checkComplete(ctx, l, target, opt.Progress)
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := e.doubt(incomplete); err != nil {
			return fmt.Errorf("%w: %w", ErrUnproven, err)
		}
	}
	return s.writeBinding(ctx, l, pool.ID(), target)
}

// evidence is what the cluster shows about a candidate for a label's data pool.
type evidence struct {
	sampled bool         // the label's buckets reference data
	found   bool         // the candidate has some of it, which identifies the pool because data names are unique
	written osdmap.Epoch // when that data was written
	copied  bool         // the Store's pool did not write that data

	owner  string // a pool with the same buckets that is bound to the candidate
	writer bool   // a pool with the same buckets uses the candidate, and has no record of being a copy
	rival  error  // names a pool that may own the data; nil if there is none
	unread error  // names a pool that could not be checked; nil if there is none
}

// doubt returns all reasons not to bind the candidate, or nil. incomplete is the result of checkComplete.
func (e *evidence) doubt(incomplete error) error {
	if incomplete == nil && e.sampled && !e.found {
		incomplete = errors.New("their data is not in it")
	}
	shared := cmp.Or(e.rival, e.unread)
	if incomplete != nil && shared != nil {
		return fmt.Errorf("%w, and %w", shared, incomplete)
	}
	return cmp.Or(incomplete, shared)
}

// examine gathers the evidence about a candidate.
func (s *Store) examine(ctx context.Context, l link, candidate client.Pool) (e evidence, err error) {
	mine, err := allBuckets(ctx, s.cfg.Pool)
	if err != nil {
		return e, err
	}
	created := map[string]time.Time{}
	for i := range mine {
		created[mine[i].Name] = mine[i].Created
		if mine[i].DataPool == l.label && !e.found {
			if err := s.sample(ctx, &mine[i], candidate, &e); err != nil {
				return e, err
			}
		}
	}
	m, err := s.cfg.Pool.Client().Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return e, err
	}
	isLater := func(id osdmap.PoolID) bool { p, _ := m.Pool(id); return e.found && p.Created > e.written }
	e.copied = l.tenure == borrowed || isLater(s.cfg.Pool.ID())
	var users []user
	users, e.unread = s.usersOf(ctx, candidate)
	if home, ok := m.Pool(l.binding.Home); ok && e.unread != nil && home.ID != s.cfg.Pool.ID() &&
		l.binding.Cluster == s3pools.ClusterOf(m) && l.binding.Pool == candidate.ID() {
		e.owner = home.Name // the copied binding shows that without access to the original
	}
	for _, u := range users {
		theirs, err := allBuckets(ctx, u.pool)
		if err != nil {
			return e, err
		}
		related := slices.ContainsFunc(theirs, func(b Bucket) bool { return b.Created.Equal(created[b.Name]) })
		isCopy := u.tenure == borrowed || (u.tenure == unproven && isLater(u.pool.ID()))
		onlySharesPool := e.found && !related
		isOurCopy := isCopy && !e.copied
		if onlySharesPool || isOurCopy {
			continue
		}
		e.rival = fmt.Errorf("the pool %s uses it too", u.pool.Name())
		isOriginal := related && !isCopy
		e.writer = e.writer || isOriginal
		if related && u.tenure == owned {
			e.owner = u.pool.Name()
		}
	}
	return e, nil
}

// Limits on sample, for each bucket and kind of version.
const (
	sampleRows    = 1000 // index entries read
	sampleObjects = 16   // data objects looked for
)

// sample looks for some of a bucket's data in a candidate.
func (s *Store) sample(ctx context.Context, bucket *Bucket, candidate client.Pool, e *evidence) error {
	b, err := s.spaceOf(bucket)
	if err == nil {
		candidate, err = candidate.Namespace(b.Name)
	}
	if err != nil {
		return err
	}
	for _, kind := range []byte{kindCurrent, kindOlder} {
		rows, objects := 0, 0
		for row, err := range b.index.Scan(ctx, kind, "", index.Position{}).Rows() {
			if rows++; rows > sampleRows || objects == sampleObjects || errors.Is(err, index.ErrRemoved) {
				break
			}
			var o Object
			if err == nil {
				o, err = parseObject(row)
			}
			if err == nil && o.Data != "" {
				var info client.Info
				objects, e.sampled = objects+1, true
				if info, err = candidate.Stat(ctx, o.Data); err == nil {
					e.found, e.written = true, info.Version.Epoch
					return nil
				}
			}
			if err = unlessNotFound(err); err != nil {
				return err
			}
		}
	}
	return nil
}

// user is another pool whose buckets have data in a given pool.
type user struct {
	pool   client.Pool
	tenure tenure
}

// usersOf returns the other pools whose buckets have data in a pool. If it cannot check some pool, it returns the users
// that it has found, and an error.
func (s *Store) usersOf(ctx context.Context, data client.Pool) (users []user, unread error) {
	m, err := data.Client().Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return nil, err
	}
	for p := range m.Pools() {
		if p.ID == s.cfg.Pool.ID() || p.Type != osdmap.Replicated {
			continue
		}
		other, err := openPool(ctx, data.Client(), &p)
		if err == nil {
			_, err = other.GetXattr(ctx, runsObject, attrFormat)
		}
		var links []link
		if err == nil {
			links, err = readLinks(ctx, other)
			links = append(links, link{pool: other, tenure: owned})
		}
		if err = unlessNotFound(err); err != nil {
			unread = fmt.Errorf("cannot check whether the pool %s uses it too: %w", p.Name, err)
		}
		for _, l := range links {
			if l.pool.ID() == data.ID() {
				users = append(users, user{other, l.tenure})
			}
		}
	}
	return users, unread
}

// knownUsersOf is like usersOf. For the Store's own pool, it ignores the pools that the client may not read, so that a
// client with caps for only that pool can restore it.
func (s *Store) knownUsersOf(ctx context.Context, pool client.Pool) ([]user, error) {
	users, unread := s.usersOf(ctx, pool)
	if pool.ID() == s.cfg.Pool.ID() && errors.Is(unread, fs.ErrPermission) {
		return users, nil
	}
	return users, unread
}

// checkExclusive returns an error unless all S3 data in a pool belongs to this Store's buckets.
func (s *Store) checkExclusive(ctx context.Context, pool client.Pool) error {
	users, err := s.knownUsersOf(ctx, pool)
	if len(users) > 0 {
		return fmt.Errorf("the buckets of the pool %s use it too", users[0].pool.Name())
	}
	return err
}

// settle binds a label that is not owned, if the evidence allows that. Otherwise it returns the reason.
func (s *Store) settle(ctx context.Context, l link) error {
	var e evidence
	err := error(client.ErrNoPool)
	if l.pool.ID() != 0 {
		e, err = s.examine(ctx, l, l.pool)
	}
	// Unless this looks like the original, prefer a copy of the data in a pool that the operator has named.
	if e.copied || !e.found || e.rival != nil {
		for _, name := range []string{s.cfg.DataPool, l.label} {
			if name == "" || name == l.pool.Name() || name == s.cfg.Pool.Name() {
				continue
			}
			other, err := s.cfg.Pool.Client().Pool(ctx, name)
			if err != nil {
				continue
			}
			o, err := s.examine(ctx, l, other)
			if err != nil || !o.found || o.rival != nil {
				continue
			}
			switch risk := s.checkSwitch(ctx, l, other); {
			case errors.Is(risk, errOutOfTime) && l.tenure == borrowed: // settleLarge decides
				return risk
			case risk != nil: // a stale copy would hide objects
			case o.unread == nil:
				return s.writeBinding(ctx, l, s.cfg.Pool.ID(), other)
			case name != l.label && (l.tenure == borrowed || l.pool.ID() == 0): // it may have an owner, so only read it
				return cmp.Or(s.writeBinding(ctx, l, 0, other), o.unread)
			}
		}
	}
	belongsToRival := e.owner != "" || (e.copied && e.writer)
	switch {
	case err != nil:
		return err
	case e.rival == nil && e.unread == nil && s.mayInherit(ctx, l, &e):
		return s.writeBinding(ctx, l, s.cfg.Pool.ID(), l.pool)
	case l.tenure == unproven && belongsToRival:
		err = s.writeBinding(ctx, l, 0, l.pool)
	case l.binding == (binding{}) && e.copied: // record it, because deletes and new writes erase this evidence
		err = s.putBinding(ctx, l, binding{Unproven: true}, l.pool)
	}
	return cmp.Or(err, e.rival, e.unread, errors.New("it may belong to another pool with these buckets"))
}

// mayInherit reports whether a label may be bound to a pool that no other pool uses. That pool may be waiting for the
// import of its original, so it goes only to a pool with the original's name or id. Older releases record neither, so
// there the pool must have the buckets' data, and must not have had it before this pool existed.
func (s *Store) mayInherit(ctx context.Context, l link, e *evidence) bool {
	if l.binding == (binding{}) {
		hasOwnData := e.found && !e.copied
		return !e.sampled || hasOwnData
	}
	m, err := s.cfg.Pool.Client().Map(ctx, client.MapOptions{})
	if err != nil {
		return false
	}
	sameName := l.binding.Name == s.cfg.Pool.Name()
	sameID := l.binding.Cluster == s3pools.ClusterOf(m) && l.binding.Home == s.cfg.Pool.ID()
	return sameName || sameID
}

// settleAll calls settle for each label that needs it. It returns a warning for each data pool that buckets use but
// still do not own.
func (s *Store) settleAll(ctx context.Context) (warnings []error, err error) {
	links, err := readLinks(ctx, s.cfg.Pool)
	for _, l := range links {
		if l.tenure == owned {
			continue
		}
		why := s.settle(ctx, l)
		if why == nil || errors.Is(why, errRebound) {
			continue
		}
		all, err := allBuckets(ctx, s.cfg.Pool)
		if err != nil || slices.ContainsFunc(all, func(b Bucket) bool { return b.DataPool == l.label }) {
			warnings = append(warnings, fmt.Errorf("the data pool %s is not bound, so no data is removed from it: %w; "+
				"to name the buckets' own data pool: %s", l.label, why, s.bindCommand(l.label)))
		}
	}
	return warnings, err
}

// settleTimeout limits checkLinks, so that an unavailable pool does not keep a gateway from starting.
const settleTimeout = 20 * time.Second

// checkLinks calls settleAll, and logs its warnings.
func (s *Store) checkLinks(ctx context.Context) {
	limited, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	warnings, _ := s.settleAll(limited) // the heartbeat reports an unavailable pool
	for _, w := range warnings {
		if ctx.Err() == nil {
			s.cfg.Log.Warn("the data of deleted objects is kept", "err", w)
		}
	}
}

// errRebound is returned by writeBinding if the label's binding is no longer the one that was examined.
var errRebound = errors.New("another process has just bound the data pool; try again")

// writeBinding replaces the binding of a label. home is the Store's pool, or 0 to record that this pool is a copy.
func (s *Store) writeBinding(ctx context.Context, l link, home osdmap.PoolID, data client.Pool) error {
	next := binding{Home: home}
	if home != 0 {
		next.Name = s.cfg.Pool.Name()
	}
	return s.putBinding(ctx, l, next, data)
}

// putBinding completes a binding with the cluster and the data pool, and stores it.
func (s *Store) putBinding(ctx context.Context, l link, next binding, data client.Pool) error {
	pool := s.cfg.Pool
	defer s.links.Delete(l.label)
	m, err := pool.Client().Map(ctx, client.MapOptions{})
	if err != nil {
		return err
	}
	next.Cluster, next.Pool, next.PoolName = s3pools.ClusterOf(m), data.ID(), data.Name()
	value, _ := json.Marshal(next) // cannot fail
	for {
		info, err := pool.Stat(ctx, runsObject)
		if err != nil {
			return err
		}
		if now, err := s3pools.ReadBinding(ctx, pool, l.label); err != nil || now != l.binding {
			return cmp.Or(err, errRebound)
		}
		if l.idleAt != (client.Version{}) && l.idleAt != info.Version {
			return errors.New("a gateway has started meanwhile; stop all gateways, and try again")
		}
		w := new(client.Write).IsVersion(info.Version).SetOmap(rowPool+l.label, nil).SetOmap(rowBound+l.label, value)
		// An older gateway would follow the label to another pool. Enable cannot lock it out, because a copy lists the
		// original's gateways as running.
		if data.Name() != l.label {
			f, err := ReadFormat(ctx, pool)
			if err != nil {
				return err
			}
			w.SetXattr(attrFormat, []byte(formatOf(append(f.Used, FeatureBoundPools))))
		}
		if _, err = pool.Apply(ctx, runsObject, w); errors.Is(err, client.ErrUnknown) || !errors.Is(err, client.ErrMismatch) {
			return err
		}
	}
}
