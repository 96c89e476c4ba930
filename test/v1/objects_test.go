package v1

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"zeph/pkg/client"
)

// object is the expected state of an object.
type object struct {
	data   []byte
	xattrs map[string][]byte
	omap   map[string][]byte
}

// objects are a pool's expected objects, by name.
type objects map[string]object

// fill stores objects of all sizes, and removes some.
func (o objects) fill(t *testing.T, pool client.Pool) {
	t.Helper()
	for i := range 30 {
		o.put(t, pool, fmt.Sprint("small ", i), i*i*40)
	}
	for i := range 3 {
		o.put(t, pool, fmt.Sprint("striped ", i), 13<<20+i)
	}
	for i := range 10 {
		name := fmt.Sprint("small ", i)
		must(t, pool.Remove(t.Context(), name))
		delete(o, name)
	}
}

// put stores an object with random data of the given size.
func (o objects) put(t *testing.T, pool client.Pool, name string, size int) {
	t.Helper()
	data := make([]byte, size)
	rand.NewChaCha8([32]byte{byte(size), byte(size >> 8)}).Read(data)
	o.store(t, pool, name, objectWith(data))
}

// objectWith returns an object with an xattr and an omap that are derived from the size of its data.
func objectWith(data []byte) object {
	size := len(data)
	now := object{data: data, xattrs: map[string][]byte{"size": fmt.Append(nil, size)}, omap: map[string][]byte{}}
	for i := range size % 7 {
		now.omap[fmt.Sprint("row ", i)] = fmt.Append(nil, size, i)
	}
	return now
}

func (o objects) store(t *testing.T, pool client.Pool, name string, now object) {
	t.Helper()
	if old := o[name].omap; old != nil { // a put leaves the omap as it is
		maps.Copy(now.omap, old)
	}
	_, err := pool.Put(t.Context(), name, bytes.NewReader(now.data), client.PutOptions{Xattrs: now.xattrs})
	if err == nil && len(now.omap) > 0 {
		err = pool.SetOmap(t.Context(), name, now.omap)
	}
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	o[name] = now
}

// storeAll stores each of the given objects.
func (o objects) storeAll(t *testing.T, pool client.Pool, all objects) {
	t.Helper()
	for name, now := range all {
		o.store(t, pool, name, now)
	}
}

// check compares all objects of a pool with their expected state.
func (o objects) check(t *testing.T, pool client.Pool) {
	t.Helper()
	var names []string
	for info, err := range pool.List(t.Context(), client.ListOptions{}) {
		must(t, err)
		names = append(names, info.Name)
	}
	slices.Sort(names)
	if want := slices.Sorted(maps.Keys(o)); !slices.Equal(names, want) {
		t.Errorf("the pool has %q, want %q", names, want)
	}
	for name, want := range o {
		data, _, err := pool.Get(t.Context(), name)
		xattrs, xattrErr := pool.Xattrs(t.Context(), name)
		omap := make(map[string][]byte)
		for row, err := range pool.Omap(t.Context(), name, "") {
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			omap[row.Key] = row.Value
		}
		if err := errors.Join(err, xattrErr); err != nil || !bytes.Equal(data, want.data) {
			t.Errorf("%s: %d bytes of %d, %v", name, len(data), len(want.data), err)
		}
		if !maps.EqualFunc(xattrs, want.xattrs, bytes.Equal) || !maps.EqualFunc(omap, want.omap, bytes.Equal) {
			t.Errorf("%s: attributes %q, omap %q", name, xattrs, omap)
		}
	}
}
