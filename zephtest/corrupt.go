package zephtest

import (
	"zeph/pkg/client"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Corrupt corrupts the data of an object in a pool's default namespace on every OSD, so that reading it fails with
// client.ErrDamaged. Snapshots that share the data lose it too. It reports whether the object had any data, and cannot
// be used with the option Disk.
func (c *Cluster) Corrupt(pool client.Pool, name string) bool {
	c.t.Helper()
	if c.opts.disk {
		c.t.Fatal("zephtest: Corrupt needs in-memory stores")
	}
	holdsData := func(k store.Key) bool {
		if chunk, ok := wire.PieceOf(k.Namespace, k.Name); ok {
			return chunk.Namespace == "" && chunk.Object == name
		}
		return k.Namespace == "" && k.Name == name
	}
	found := false
	for _, st := range c.stores {
		n, err := st.corrupt(store.Key{Pool: pool.ID()}, store.Key{Pool: pool.ID() + 1}, holdsData)
		c.check(err)
		found = found || n > 0
	}
	return found
}

// corrupt corrupts the first block of each selected object with from <= key < to, and returns their number.
func (l *locked) corrupt(from, to store.Key, selects func(store.Key) bool) (n int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for more := true; more && err == nil; {
		var items []store.Item
		items, more, err = l.st.List(from, to, 0)
		for _, item := range items {
			if selects(item.Key) && l.st.Damage(item.Key, 0, 1) {
				n++
			}
			from = item.Key.Next()
		}
	}
	return n, err
}
