package bucket

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"zeph/internal/backup/s3pools"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// A bucket may keep its data objects and part lists in a separate data pool, such as an erasure-coded one, under a
// namespace named after the bucket. Everything that needs an omap stays in the Store's own pool: the bucket catalogue,
// the index with its inline data, and the objects that track multipart uploads.
//
// A bucket refers to its data pool by a label, which is normally the name that the pool had at the time. A name proves
// nothing after a rename or an import, so a binding ties the label to the ids of both pools. See docs/design/s3.md.

// Key prefixes of entries in runsObject. They are separate because older gateways overwrite the first kind.
const (
	rowPool  = "pool/"               // every label ever used, so that a sweep finds the data of a removed bucket
	rowBound = s3pools.BindingPrefix // the label's binding
)

// ErrNotOwned is returned instead of changing a data pool that may belong to another pool's buckets.
var ErrNotOwned = errors.New("the data pool may belong to another copy of these buckets")

// binding ties a label to the ids of the pool with the buckets and of the data pool.
type binding = s3pools.Binding

// tenure is what a pool's gateways may do in a data pool.
type tenure int

const (
	borrowed tenure = iota // this pool is a copy, so they only read
	unproven               // this pool may be the original, so they also write, but remove only what they wrote
	owned
)

// resolve returns the data pool that a label stands for in the pool home. Its ID is 0 if there is none.
func resolve(b binding, m *osdmap.Map, home osdmap.PoolID, label string) (osdmap.Pool, tenure) {
	p, byID := b.Resolve(m, home, label)
	switch {
	case byID && b.Home == home:
		return p, owned
	case byID && b.Unproven, b == (binding{}):
		return p, unproven
	}
	return p, borrowed
}

// link is a label and what it stands for at the moment.
type link struct {
	label   string
	binding binding
	tenure  tenure
	pool    client.Pool // the zero value if the pool does not exist
	read    time.Time

	// idleAt is a version of runsObject at which no gateway was running. If it is set, the binding is replaced only if
	// no gateway has started since.
	idleAt client.Version
}

// readLink resolves a label of the pool home.
func readLink(ctx context.Context, home client.Pool, label string) (l link, err error) {
	l.label, l.read = label, time.Now()
	if l.binding, err = s3pools.ReadBinding(ctx, home, label); err != nil {
		return l, err
	}
	for _, fresh := range []bool{false, true} { // only a current map shows that a pool does not exist
		m, err := home.Client().Map(ctx, client.MapOptions{Fresh: fresh})
		if err != nil {
			return l, err
		}
		var p osdmap.Pool
		if p, l.tenure = resolve(l.binding, m, home.ID(), label); p.ID != 0 && (fresh || l.binding.Pool <= m.PoolMax()) {
			l.pool, err = openPool(ctx, home.Client(), &p)
			return l, err
		}
	}
	return l, nil
}

// openPool returns a handle to a pool of the osdmap.
func openPool(ctx context.Context, c *client.Client, p *osdmap.Pool) (client.Pool, error) {
	pool, err := c.Pool(ctx, p.Name)
	replaced := err == nil && pool.ID() != p.ID
	if errors.Is(err, client.ErrNoPool) || replaced {
		return client.Pool{}, fmt.Errorf("the pool %s has just been renamed or removed; try again", p.Name)
	}
	return pool, err
}

// readLinks resolves all labels of the pool home.
func readLinks(ctx context.Context, home client.Pool) (all []link, err error) {
	for row, err := range home.Omap(ctx, runsObject, rowPool) {
		if err != nil {
			return nil, unlessNotFound(err)
		}
		label, ok := strings.CutPrefix(row.Key, rowPool)
		if !ok {
			break
		}
		l, err := readLink(ctx, home, label)
		if err != nil {
			return nil, err
		}
		all = append(all, l)
	}
	return all, nil
}

// link is like readLink, but uses a cache. An owned pool is cached for longer, because Bind replaces it only while no
// gateway is running, which it cannot tell from a long pause.
func (s *Store) link(ctx context.Context, label string) (link, error) {
	if cached, ok := s.links.Load(label); ok {
		l := cached.(link)
		m, err := s.cfg.Pool.Client().Map(ctx, client.MapOptions{})
		if err != nil {
			return l, err
		}
		_, exists := m.Pool(l.pool.ID())
		stillOwned := exists && l.tenure == owned && age(l.read) < s.run.times.dead/2
		if stillOwned || age(l.read) < bucketLifetime {
			return l, nil
		}
	}
	l, err := readLink(ctx, s.cfg.Pool, label)
	if err == nil {
		s.links.Store(label, l)
	}
	return l, err
}

// bindCommand returns the command that binds a label.
func (s *Store) bindCommand(label string) string {
	return fmt.Sprintf("zeph-s3 data-pools bind --pool %s %s=POOL", shell.Quote(s.cfg.Pool.Name()), shell.Quote(label))
}

// notOwned returns an ErrNotOwned that names the next step.
func (s *Store) notOwned(label string) error {
	return fmt.Errorf("%w; to name their own: %s", ErrNotOwned, s.bindCommand(label))
}

// newDataPool returns the label of the data pool for a new bucket, or "" for the Store's own pool.
func (s *Store) newDataPool(ctx context.Context) (string, error) {
	pool, err := s.configuredPool(ctx)
	if err != nil || pool.ID() == s.cfg.Pool.ID() {
		return "", err
	}
	if err := s.Require(ctx, FeatureDataPools); err != nil {
		return "", err
	}
	for {
		links, err := readLinks(ctx, s.cfg.Pool)
		if err != nil {
			return "", err
		}
		label := pool.Name()
		for _, l := range links {
			if l.pool.ID() == pool.ID() && l.tenure == borrowed && s.settle(ctx, l) != nil {
				return "", s.notOwned(l.label)
			}
			if l.pool.ID() == pool.ID() {
				return l.label, nil
			}
			if l.label == label { // no pool's name has a slash, so an older gateway cannot mistake this label
				label = fmt.Sprintf("%s/%d", label, pool.ID())
			}
		}
		err = s.writeBinding(ctx, link{label: label}, s.cfg.Pool.ID(), pool)
		if !errors.Is(err, errRebound) {
			return label, err
		}
	}
}

// configuredPool returns the pool that Config.DataPool names, or the Store's own pool.
func (s *Store) configuredPool(ctx context.Context) (client.Pool, error) {
	if s.cfg.DataPool == "" || s.cfg.DataPool == s.cfg.Pool.Name() {
		return s.cfg.Pool, nil
	}
	return s.cfg.Pool.Client().Pool(ctx, s.cfg.DataPool)
}

// dataPoolFor returns the namespace that holds the bucket's data objects, or ErrNotOwned unless the Store has at least
// the given tenure there. The pool is looked up only when it is needed, so a bucket whose data pool has been removed
// can still be listed, emptied and removed.
func (b *space) dataPoolFor(ctx context.Context, least tenure) (client.Pool, error) {
	if b.DataPool == "" {
		return b.pool, nil
	}
	l, err := b.store.link(ctx, b.DataPool)
	switch {
	case err != nil:
	case l.pool.ID() == 0:
		err = client.ErrNoPool
	case l.tenure < least:
		err = b.store.notOwned(l.label)
	default:
		return l.pool.Namespace(b.Name)
	}
	return client.Pool{}, fmt.Errorf("data pool %s of the bucket %s: %w", b.DataPool, b.Name, err)
}

// dataPool returns the namespace that holds the bucket's data objects, for reading.
func (b *space) dataPool(ctx context.Context) (client.Pool, error) {
	return b.dataPoolFor(ctx, borrowed)
}

// removeData removes one of the bucket's data objects if it exists. It returns ErrNotOwned if the object may belong to
// another copy of the bucket.
func (b *space) removeData(ctx context.Context, name string) error {
	if name == "" {
		return nil
	}
	least := owned
	if id, _ := b.store.run.now(); strings.HasPrefix(name, id+"-") {
		least = unproven
	}
	pool, err := b.dataPoolFor(ctx, least)
	if err == nil {
		err = removeData(ctx, pool, name)
	}
	if errors.Is(err, client.ErrNoPool) {
		return nil // the data was removed with its pool
	}
	return err
}

// poolOf returns the namespace that holds a data object or, if upload is set, the object that tracks an upload.
func (b *space) poolOf(ctx context.Context, upload bool) (client.Pool, error) {
	if upload {
		return b.pool, nil
	}
	return b.dataPool(ctx)
}

// grace returns how long replaced data is kept. It is 0 while the data pool is full, so that deletes free space.
func (b *space) grace() time.Duration {
	if b.DataPool != "" {
		if pool, err := b.dataPool(context.Background()); err == nil && pool.IsFull() {
			return 0
		}
	}
	return b.store.cfg.Grace
}

// allPools returns the Store's own pool, followed by the data pools that it owns.
func (s *Store) allPools(ctx context.Context) ([]client.Pool, error) {
	links, err := readLinks(ctx, s.cfg.Pool)
	all, seen := []client.Pool{s.cfg.Pool}, map[osdmap.PoolID]bool{}
	for _, l := range links {
		if l.tenure == owned && !seen[l.pool.ID()] {
			all, seen[l.pool.ID()] = append(all, l.pool), true
		}
	}
	return all, err
}
