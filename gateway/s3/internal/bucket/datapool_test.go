package bucket

import (
	"strings"
	"testing"

	"zeph/pkg/client"
	"zeph/zephtest"
)

// testDataPool checks that a bucket keeps the erasure-coded data pool that it was created with, and that it can
// still be removed after that pool is gone.
func testDataPool(t *testing.T) {
	ctx, cluster := t.Context(), zephtest.Start(t, 1, 3)
	pool, data := cluster.Pool("index"), cluster.ErasurePool("data", 2, 1)
	first, err := Open(ctx, Config{Pool: pool, DataPool: "data", Shards: 2})
	want(t, "open", err, nil)
	want(t, "create", first.Create(ctx, Bucket{Name: "b"}), nil)
	want(t, "close", first.Close(), nil)
	if got, err := pool.GetXattr(ctx, runsObject, attrFormat); string(got) != "1+data-pools" {
		t.Errorf("the format is %q, %v", got, err)
	}

	s := openQuick(t, pool)
	defer s.Close()
	want(t, "change", s.Change(ctx, "b", func(b *Bucket) error { b.DataPool = ""; return nil }), nil)
	put(t, s, "large", large("one"))
	upload(t, s, "parts", "two")
	if got := get(t, s, "large", "") + get(t, s, "parts", ""); got != large("one")+"two" {
		t.Errorf("the objects have %d bytes", len(got))
	}
	// What remains is the large object, the part and the part list.
	wait(t, "the end of the upload", func() bool { return len(stored(t, pool)) == 0 && len(stored(t, data)) == 3 })

	want(t, "remove the data pool", pool.Client().RemovePool(ctx, "data"), nil)
	_, err = s.Put(ctx, "b", Object{Key: "large"}, strings.NewReader(large("two")), Conditions{}, nil)
	want(t, "put without the data pool", err, client.ErrNoPool)
	for _, key := range []string{"large", "parts"} {
		_, err := s.Delete(ctx, "b", key, "", Conditions{})
		want(t, "delete without the data pool", err, nil)
	}
	want(t, "remove the bucket", s.Remove(ctx, "b"), nil)
}
