package pg

import (
	"bytes"
	"iter"
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Recovery copies small objects in bundles, which take one read, one message and one transaction each (10.8). Bundles
// cover only the common case. An object that is large, corrupt or in any unexpected state is left to the code for
// single objects, and so is every retry.

// Limits of a bundle, and of each object in it.
const (
	bundleObjects = wire.MaxBundled
	bundledBytes  = 16 << 10 // data and attributes
	bundledAttrs  = 8
)

// bundleRead is the result of reading objects for a bundle.
type bundleRead struct {
	objects []wire.PGBundled
	data    []byte
	left    []int // indexes of the requested objects that have to be copied individually
}

// readBundle reads objects at the given versions, and passes the result to the callback.
func (h *host) readBundle(wanted []wire.PGBundled, then func(*bundleRead)) {
	pool := h.cfg.PG.Pool
	h.read(func(r store.Reader) any {
		got := &bundleRead{objects: make([]wire.PGBundled, 0, len(wanted))}
		var err error
		for i, o := range wanted {
			added := false
			// Stop at the first error. Either the runtime retries the whole read, or the rest is copied individually.
			if err == nil {
				added, err = got.add(r, keyIn(pool, o.Object), o)
			}
			if !added {
				got.left = append(got.left, i)
			}
		}
		return got
	}, func(res any) { then(res.(*bundleRead)) })
}

// add reads an object and adds it to the bundle, unless it is too large or has another version.
func (g *bundleRead) add(r store.Reader, k store.Key, o wire.PGBundled) (added bool, err error) {
	attrs, info, err := r.Attrs(k)
	size := info.Size
	for _, a := range attrs {
		o.Attrs, size = append(o.Attrs, wire.Pair{Name: a.Name, Value: a.Value}), size+uint64(len(a.Name)+len(a.Value))
	}
	if err != nil || info.OmapRows > 0 || size > bundledBytes || len(attrs) > bundledAttrs {
		return false, err
	}
	data, again, err := store.ReadOnce(r, g.data, k, 0, info.Size)
	if err != nil {
		return false, err
	}
	if wire.PGVersion(info.Version) != o.Version || again != info {
		g.data = data[:len(g.data)] // the read may have replaced the buffer
		return false, nil
	}
	o.Size, o.Modified = info.Size, info.Modified
	g.objects, g.data = append(g.objects, o), data
	return true, nil
}

// unbundle iterates over the objects of a validated bundle, and their data.
func unbundle(b *wire.PGBundle, bulk []byte) iter.Seq2[*wire.PGBundled, []byte] {
	return func(yield func(*wire.PGBundled, []byte) bool) {
		for i, at := 0, uint64(0); i < len(b.Objects); i++ {
			o := &b.Objects[i]
			if at += o.Size; !yield(o, bulk[at-o.Size:at]) {
				return
			}
		}
	}
}

// pushOf returns the message to which an object in a bundle is equivalent.
func pushOf(b *wire.PGBundle, o *wire.PGBundled) *wire.PGPush {
	return &wire.PGPush{
		PGHead: b.PGHead, Object: o.Object, Version: o.Version, Batch: o.Batch, Go: o.Go, Size: o.Size,
		Modified: o.Modified, Attrs: o.Attrs, Last: true, Pulled: b.Step == wire.BundlePulled,
	}
}

// addBundled is like addPart, for an object in a bundle.
func addBundled(t *store.Txn, k store.Key, o *wire.PGBundled, data []byte) {
	t.Remove(k)
	addAttrs(t, k, o.Attrs)
	if addData(t, k, 0, data) < o.Size {
		t.Truncate(k, o.Size)
	}
	t.SetVersion(k, store.Version(o.Version), o.Modified)
}

// bundleTxn returns a transaction that stores a bundle's objects. If isExpected rejects one of them, or the store is
// too full, it passes each object to single instead, and returns nil.
func (c *localReplica) bundleTxn(b *wire.PGBundle, bulk []byte, isExpected func(store.Key, *wire.PGBundled) bool,
	single func(*wire.PGPush, []byte)) *store.Txn {
	t, expected := c.cfg.Txns.getLarge(), true
	recovered := make([]wire.PGVersion, 0, bundleObjects)
	for o, data := range unbundle(b, bulk) {
		k := c.host.keyOf(o.Object)
		expected = expected && isExpected(k, o)
		addBundled(t, k, o, data)
		c.addDeduplication(t, k)
		if o.Batch == 0 {
			recovered = append(recovered, o.Version)
		}
	}
	slices.SortFunc(recovered, wire.PGVersion.Compare) // the store changes rows faster in key order
	for _, v := range recovered {
		c.deleteMissingRow(t, v)
	}
	if expected && !c.host.isTooFullFor(t.Growth(), false) {
		return t
	}
	c.cfg.Txns.put(t)
	for o, data := range unbundle(b, bulk) {
		single(pushOf(b, o), bytes.Clone(data)) // a copy, because single recycles its buffer
	}
	return nil
}
