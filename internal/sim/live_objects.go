package sim

import (
	"errors"
	"fmt"
	"iter"
	"slices"

	"zeph/internal/core/osd"
	"zeph/internal/view/browse"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// LivePool gives access to the objects of a pool in a live run. It reads the OSDs' stores directly, because sending
// requests would change the run. Like a real client, however, it cannot read an object whose PG is not serving I/O. A
// LivePool is valid only until the simulation advances.
type LivePool struct {
	Map  *osdmap.Map // the newest map
	Pool osdmap.Pool

	c      *Cluster
	writes *writeLog
}

// Pool looks up a pool by name.
func (l *Live) Pool(name string) (*LivePool, error) {
	m := l.run.c.state().Map()
	pool, ok := m.PoolNamed(name)
	if !ok {
		return nil, fmt.Errorf("there is no pool %q", name)
	}
	return &LivePool{m, pool, l.run.c, &l.run.clients.writes}, nil
}

func (p *LivePool) key(name string) store.Key {
	return store.Key{Pool: p.Pool.ID, Hash: placement.Object{Name: name}.Hash(&p.Pool), Name: name}
}

// serving returns the running OSDs in a PG's acting set, primary first, or an error if the PG is not serving clients.
func (p *LivePool) serving(id osdmap.PGID) ([]*Node, error) {
	primary := p.c.mapping(id).ActingPrimary
	if core := p.c.osdCore(primary); core != nil {
		n := p.c.osds[primary]
		if pg := replicaOf(core, id); pg != nil && pg.Ready(n.Time()) && !n.paused && !n.hung {
			return slices.DeleteFunc(p.c.actingNodes(id), func(n *Node) bool { return !n.Up() }), nil
		}
	}
	return nil, fmt.Errorf("pg %v is not serving clients (%s): try again when it is active", id, p.c.shownState(id, "down"))
}

// holders returns the serving OSDs that have the current state of an object, which excludes those that have yet to
// recover it.
func (p *LivePool) holders(key store.Key) ([]*Node, error) {
	id := p.Pool.PGOf(key.Hash)
	nodes, err := p.serving(id)
	if err != nil {
		return nil, err
	}
	nodes = slices.DeleteFunc(nodes, func(n *Node) bool {
		core, _ := n.Core().(*osd.Core)
		if core == nil {
			return true
		}
		pg := replicaOf(core, id)
		return pg == nil || pg.Lacks(key)
	})
	if len(nodes) == 0 {
		return nil, fmt.Errorf("pg %v has yet to recover %q", id, key.Name)
	}
	return nodes, nil
}

// Stat describes an object. It returns nil if the object does not exist.
func (p *LivePool) Stat(name string) (*browse.StoredObject, error) {
	key := p.key(name)
	nodes, err := p.holders(key)
	if err != nil {
		return nil, err
	}
	for _, n := range nodes {
		switch info, err := n.Store().Stat(key); {
		case errors.Is(err, store.ErrNotFound):
			return nil, nil
		case err == nil:
			return &browse.StoredObject{Name: name, Size: info.Size, Version: wire.PGVersion(info.Version).String()}, nil
		}
	}
	return &browse.StoredObject{Name: name, Corrupt: true}, nil
}

// Get returns an object's content from the first intact replica.
func (p *LivePool) Get(name string) (data []byte, err error) {
	key := p.key(name)
	nodes, err := p.holders(key)
	for _, n := range nodes {
		if data, _, err = n.Store().Read([]byte{}, key, 0, ^uint64(0)); err == nil || errors.Is(err, store.ErrNotFound) {
			break
		}
	}
	return data, err
}

// List iterates over the objects in hash order, starting after the given name unless it is empty. It yields a
// browse.BlockedPG in place of the objects that cannot be read.
func (p *LivePool) List(after string) iter.Seq2[browse.StoredObject, error] {
	return func(yield func(browse.StoredObject, error) bool) {
		from := store.Key{Pool: p.Pool.ID}
		if after != "" {
			from = p.key(after).Next()
		}
		for from.Pool == p.Pool.ID {
			blocked := browse.BlockedPG(p.Pool.PGOf(from.Hash).String())
			keys, next, err := p.keysFrom(from)
			if err != nil && !yield(browse.StoredObject{}, blocked) {
				return
			}
			for _, key := range keys {
				switch o, err := p.Stat(key.Name); {
				case err != nil && !yield(browse.StoredObject{}, blocked):
					return
				case o != nil && !yield(*o, nil):
					return
				}
			}
			from = next
		}
	}
}

// keysFrom returns the union of the keys on the serving replicas, starting at from and ending with the PG that contains
// from. It also returns the key at which the next PG starts.
func (p *LivePool) keysFrom(from store.Key) (keys []store.Key, next store.Key, err error) {
	id := p.Pool.PGOf(from.Hash)
	_, next = store.SpanOf(id, p.Pool.PGNum).Bounds()
	nodes, err := p.serving(id)
	for _, n := range nodes {
		for at, more := from, true; more; {
			var items []store.Item
			items, more, _ = n.Store().List(at, next, 0) // if this disk has failed, the other replicas have the keys
			for _, item := range items {
				keys, at = append(keys, item.Key), item.Key.Next()
			}
		}
	}
	slices.SortFunc(keys, store.Key.Compare)
	return slices.Compact(keys), next, err
}
