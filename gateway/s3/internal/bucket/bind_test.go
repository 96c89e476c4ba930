package bucket

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/net/auth"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// service is a pool of buckets with a data pool, and their archives.
type service struct {
	*testing.T
	pool, data client.Pool
	archives   [2]bytes.Buffer
	stored     []string // the data objects in the archive
}

// newService fills the bucket "b", and exports both pools. If older is set, they are as release 0.4 leaves them.
func newService(t *testing.T, pool, data client.Pool, older bool) *service {
	v := &service{T: t, pool: pool, data: data}
	s := v.open(pool, data.Name())
	want(t, "create", s.Create(t.Context(), Bucket{Name: "b"}), nil)
	put(t, s, "large", large("one"))
	upload(t, s, "parts", "two")
	waitClean(t, s)
	beginWithPart(t, s)
	want(t, "close", s.Close(), nil)
	if older {
		want(t, "remove the binding", pool.RemoveOmap(t.Context(), runsObject, rowBound+data.Name()), nil)
	}
	for i, p := range []client.Pool{pool, data} {
		_, err := p.Export(t.Context(), &v.archives[i], client.ArchiveOptions{})
		want(t, "export", err, nil)
	}
	v.stored = stored(t, data)
	return v
}

func (v *service) open(pool client.Pool, dataPool string) *Store {
	v.Helper()
	s, err := open(v.Context(), Config{Pool: pool, DataPool: dataPool, Shards: 2, Grace: time.Millisecond}, quick)
	if err != nil {
		v.Fatal(err)
	}
	v.Cleanup(func() { s.stop(); s.work.Wait() })
	return s
}

// restore imports the pool of buckets and, if there is a second pool, the data pool.
func (v *service) restore(pools ...client.Pool) {
	v.Helper()
	for i, p := range pools {
		_, err := p.Import(v.Context(), bytes.NewReader(v.archives[i].Bytes()), client.ImportOptions{})
		want(v.T, "import", err, nil)
	}
}

// empty reads the objects through a Store, removes them with their bucket, and closes the Store.
func (v *service) empty(s *Store) {
	v.Helper()
	if got := get(v.T, s, "large", "") + get(v.T, s, "parts", ""); got != large("one")+"two" {
		v.Errorf("the objects have %.200q", got)
	}
	for _, key := range []string{"large", "parts"} {
		_, err := s.Delete(v.Context(), "b", key, "", Conditions{})
		want(v.T, "delete", err, nil)
	}
	want(v.T, "remove the bucket", s.Remove(v.Context(), "b"), nil)
	want(v.T, "close", s.Close(), nil)
	_, err := Restore(v.Context(), s.cfg.Pool, RestoreOptions{DropUnreferenced: true})
	want(v.T, "drop unreferenced data", err, nil)
}

// has checks the data objects in a pool.
func (v *service) has(pool client.Pool, names []string) {
	v.Helper()
	if got := stored(v.T, pool); !slices.Equal(got, names) {
		v.Errorf("the pool %s has %q, want %q", pool.Name(), got, names)
	}
}

// TestCopies uses and removes copies of a bucket, which must free their own data and never touch the original's.
func TestCopies(t *testing.T) {
	testenv.Long(t, "starts several clusters, and copies pools")
	t.Parallel()
	for _, older := range []bool{false, true} {
		t.Run(fmt.Sprint("older=", older), func(t *testing.T) {
			ctx, cluster := t.Context(), zephtest.Start(t, 1, 1)
			standing := cluster.Pool("standing")
			v := newService(t, cluster.Pool("s3"), cluster.Pool("data"), older)
			rename := func(from, to string) { cluster.Command(nil, "pool rename", client.Args{"name": from, "to": to}) }

			// The pool of this copy is older than the original, and its gateway is given the original's data pool.
			v.restore(standing)
			if err := Bind(ctx, standing, "data", "data", false); err == nil {
				t.Error("a copy was bound to the original's data pool")
			}
			v.empty(v.open(standing, "data"))
			v.has(v.data, v.stored)
			want(t, "remove the copy", standing.Client().RemovePool(ctx, "standing"), nil)

			alone := cluster.Pool("alone")
			v.restore(alone)
			s := v.open(alone, "data")
			_, err := s.Put(ctx, "b", Object{Key: "new"}, strings.NewReader(large("new")), Conditions{}, nil)
			want(t, "put into a copy without its own data pool", err, ErrNotOwned)
			want(t, "create a bucket in the original's data pool", s.Create(ctx, Bucket{Name: "c"}), ErrNotOwned)
			v.empty(s)
			v.has(v.data, v.stored)

			drill, drillData := cluster.Pool("drill"), cluster.Pool("drill-data")
			v.restore(drill)
			want(t, "bind an empty pool", Bind(ctx, drill, "data", "drill-data", false), ErrUnproven)
			v.restore(drill, drillData)
			v.empty(v.open(drill, "drill-data"))
			v.has(drillData, nil)
			v.has(v.data, v.stored)
			if f, err := ReadFormat(ctx, drill); !slices.Contains(f.Used, FeatureBoundPools) {
				t.Errorf("older gateways can start on the copy: %v, %v", f.Used, err)
			}

			// The original binds its pool despite the copies, and keeps it when another pool takes the name.
			want(t, "close", v.open(v.pool, "").Close(), nil)
			swapped, swappedData := cluster.Pool("swapped"), cluster.Pool("swapped-data")
			v.restore(swapped, swappedData)
			if err := Bind(ctx, swapped, "data", "data", true); err == nil {
				t.Error("a copy was bound to the original's data pool")
			}
			rename("data", "renamed")
			rename("swapped-data", "data")
			v.empty(v.open(swapped, ""))
			v.has(swappedData, nil)
			v.has(v.data, v.stored)
			want(t, "remove the copy", alone.Client().RemovePool(ctx, "alone"), nil)
			v.empty(v.open(v.pool, ""))
			v.has(v.data, nil)

			// In a new cluster, the original's ids belong to other pools.
			next := zephtest.Start(t, 1, 1)
			data, pool, bystander := next.Pool("data"), next.Pool("s3"), next.Pool("bystander")
			v.restore(pool, bystander)
			v.restore(pool, data)
			if r, err := Restore(ctx, pool, RestoreOptions{}); err != nil || r.Missing > 0 || r.Warnings != nil {
				t.Errorf("Restore returned %+v, %v", r, err)
			}
			v.empty(v.open(pool, ""))
			v.has(data, nil)
			v.has(bystander, v.stored)
		})
	}
}

// TestReplacedOriginal removes a pool in order to import it again. Its data pool must wait for that import, rather than
// fall to another copy.
func TestReplacedOriginal(t *testing.T) {
	testenv.Long(t, "starts a cluster with several pools")
	t.Parallel()
	for _, older := range []bool{false, true} {
		cluster := zephtest.Start(t, 1, 1)
		v, drill := newService(t, cluster.Pool("s3"), cluster.Pool("data"), older), cluster.Pool("drill")
		v.restore(drill)
		want(t, "remove the original", drill.Client().RemovePool(t.Context(), "s3"), nil)
		v.empty(v.open(drill, "data"))
		v.has(v.data, v.stored)
		want(t, "remove the copy", drill.Client().RemovePool(t.Context(), "drill"), nil)
		again := cluster.Pool("s3")
		v.restore(again)
		if older { // the archive does not say which pool was the original
			want(t, "bind", Bind(t.Context(), again, "data", "data", false), nil)
		}
		v.empty(v.open(again, ""))
		v.has(v.data, nil)
	}
}

// TestSharedDataPool checks that two pools can keep buckets of one name in one data pool.
func TestSharedDataPool(t *testing.T) {
	testenv.Long(t, "starts a cluster with several pools")
	t.Parallel()
	cluster := zephtest.Start(t, 1, 1)
	data := cluster.Pool("data")
	first := newService(t, cluster.Pool("first"), data, true)
	second := first.open(cluster.Pool("second"), "data")
	want(t, "create", second.Create(t.Context(), Bucket{Name: "b"}), nil)
	o := put(t, second, "large", large("second"))
	b, err := second.space(t.Context(), "b")
	want(t, "open the bucket", err, nil)
	inFlight, err := b.storeData(t.Context(), "other", strings.NewReader("not referenced yet"), 0, nil)
	want(t, "store", err, nil)
	first.empty(first.open(first.pool, ""))
	first.has(data, []string{o.Data, inFlight.name})

	want(t, "close", second.Close(), nil)
	_, err = Restore(t.Context(), first.pool, RestoreOptions{DropUnreferenced: true})
	want(t, "drop unreferenced data while both pools are idle", err, nil)
	first.has(data, []string{o.Data})
}

// TestBindWithFewCaps upgrades a gateway that cannot read the other pools, and so cannot prove that it is the original.
func TestBindWithFewCaps(t *testing.T) {
	testenv.Long(t, "starts a cluster with several pools")
	t.Parallel()
	ctx, cluster := t.Context(), zephtest.Start(t, 1, 1, zephtest.Auth())
	cluster.Pool("other")
	v := newService(t, cluster.Pool("s3"), cluster.Pool("data"), true)
	key, file := auth.NewKey(), *cluster.File()
	var e status.AuthEntity
	cluster.Command(&e, "auth get-or-create", client.Args{
		"name": "client.s3", "key": key.Text(), "mon": "allow r", "osd": "allow rw pool=s3, allow rw pool=data",
	})
	public, err := auth.ParseClusterPublic(e.Cluster)
	want(t, "parse the cluster's key", err, nil)
	file.Keys.Ring = &auth.Keyring{Entries: []auth.Entry{{Name: e.Entity, Key: key, Cluster: []auth.ClusterPublic{public}}}}
	c, err := client.Open(ctx, func(o *client.OpenOptions) {
		o.Name, o.Cluster, o.Transport = "s3", &file, cluster.Transport()
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	pool, err := c.Pool(ctx, "s3")
	want(t, "open the pool", err, nil)

	s := v.open(pool, "data")
	put(t, s, "large", large("replaced"))
	o := put(t, s, "large", large("new"))
	wait(t, "the removal of the gateway's own garbage", func() bool { return len(stored(t, v.data)) == len(v.stored)+1 })
	v.has(v.data, slices.Sorted(slices.Values(append(v.stored, o.Data))))
	want(t, "bind with the gateway's caps", Bind(ctx, pool, "data", "data", false), ErrUnproven)
	want(t, "bind as the administrator", Bind(ctx, v.pool, "data", "data", false), nil)
	waitClean(t, s)
}

// testMissingPartList checks that garbage collection does not take a missing part list for a deleted object.
func testMissingPartList(t *testing.T, s *Store) {
	ctx := t.Context()
	s.stop()
	s.work.Wait()
	o := upload(t, s, "a", "kept")
	b, err := s.space(ctx, "b")
	want(t, "open the bucket", err, nil)
	want(t, "lose the list", b.pool.Remove(ctx, o.Data), nil)
	before := stored(t, s.cfg.Pool)
	if err := b.sweep(ctx, func(*garbage) bool { return true }); err == nil || !slices.Equal(stored(t, s.cfg.Pool), before) {
		t.Errorf("the sweep returned %v, and left %q of %q", err, stored(t, s.cfg.Pool), before)
	}
}
