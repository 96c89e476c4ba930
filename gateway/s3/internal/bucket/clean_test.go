package bucket

import (
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/gateway/s3/internal/index"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// quick is the heartbeat timing for tests.
var quick = times{beat: 50 * time.Millisecond, dead: 500 * time.Millisecond}

// openQuick opens a Store on a pool, with a very short grace period before replaced data is garbage collected.
func openQuick(t *testing.T, pool client.Pool) *Store {
	t.Helper()
	return openFor(t, pool, time.Millisecond)
}

// openFor opens a Store on a pool, with the given grace period before replaced data is garbage collected.
func openFor(t *testing.T, pool client.Pool, grace time.Duration) *Store {
	t.Helper()
	s, err := open(t.Context(), Config{Pool: pool, Shards: 2, Grace: grace, Log: slog.New(slog.NewTextHandler(t.Output(), nil))}, quick)
	if err != nil {
		t.Fatal(err)
	}
	s.minPart = testPart
	return s
}

// testPart is the smallest size of a part in tests.
const testPart = 100 << 10

// stored returns the Zeph objects in the namespace of bucket "b", except for the index.
func stored(t *testing.T, pool client.Pool) (names []string) {
	t.Helper()
	pool, err := pool.Namespace("b")
	if err != nil {
		t.Fatal(err)
	}
	for info, err := range pool.List(t.Context(), client.ListOptions{}) {
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(info.Name, "index.") {
			names = append(names, info.Name)
		}
	}
	slices.Sort(names)
	return names
}

// needed returns the names of the Zeph objects that are referenced by the index of bucket "b".
func needed(t *testing.T, s *Store) (names []string) {
	t.Helper()
	b, err := s.space(t.Context(), "b")
	if err != nil {
		t.Fatal(err)
	}
	for _, kind := range []byte{kindCurrent, kindOlder, kindUpload, kindGarbage} {
		for row, err := range b.index.Scan(t.Context(), kind, "", index.Position{}).Rows() {
			if err != nil {
				t.Fatal(err)
			}
			if kind == kindGarbage {
				names = append(names, "garbage "+string(row.Value))
				continue
			}
			o, err := parseObject(row)
			var parts []Part
			if kind == kindUpload {
				names = append(names, b.partData(t, &o)...)
			} else if o.Parts > 0 {
				parts, err = b.parts(t.Context(), o.Data)
			}
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range parts {
				names = append(names, p.Data)
			}
			if o.Data != "" {
				names = append(names, o.Data)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// partData returns the names of the Zeph objects that hold the parts of a multipart upload.
func (b *space) partData(t *testing.T, upload *Object) (names []string) {
	t.Helper()
	for row, err := range b.pool.Omap(t.Context(), upload.Data, "") {
		var p Part
		if err == nil && strings.HasPrefix(row.Key, foundRow) {
			p.Data = string(row.Value)
		} else if err == nil {
			err = json.Unmarshal(row.Value, &p)
		}
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, p.Data)
	}
	return names
}

// wait waits until a condition is met.
func wait(t *testing.T, what string, met func() bool) {
	t.Helper()
	for end := time.Now().Add(testenv.Patience); !met(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("waited for %s in vain", what)
		}
	}
}

// waitClean waits until the cluster stores exactly what the index references, and there is no garbage.
func waitClean(t *testing.T, s *Store) {
	t.Helper()
	var has, wants []string
	t.Cleanup(func() {
		if !slices.Equal(has, wants) {
			t.Errorf("the cluster has the data\n%s\nand the rows name\n%s", strings.Join(has, "\n"), strings.Join(wants, "\n"))
		}
	})
	wait(t, "the removal of garbage", func() bool {
		pools, err := s.allPools(t.Context())
		want(t, "list the pools", err, nil)
		has, wants = nil, needed(t, s)
		for _, pool := range pools {
			has = append(has, stored(t, pool)...)
		}
		slices.Sort(has)
		return slices.Equal(has, wants)
	})
	checkBodies(t, s)
}

// upload stores an object as a multipart upload with one part.
func upload(t *testing.T, s *Store, key, body string) Object {
	t.Helper()
	ctx := t.Context()
	u, err := s.Begin(ctx, "b", Object{Key: key})
	if err != nil {
		t.Fatal(err)
	}
	var last Part
	for _, text := range []string{"replaced", "unused", body} {
		number := 1
		if text == "unused" {
			number = 2
		}
		if last, err = s.PutPart(ctx, "b", key, u.ID, Part{Number: number}, strings.NewReader(text), nil); err != nil {
			t.Fatal(err)
		}
	}
	o, err := s.Complete(ctx, "b", key, u.ID, []Part{last}, Conditions{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return o
}

// testGarbage checks that unreferenced data is removed, and that other data is kept.
func testGarbage(t *testing.T, s *Store) {
	pool, ctx := s.cfg.Pool, t.Context()
	s.shardInline = 0 // disable inlining, because inline objects leave no garbage
	put(t, s, "a", "one")
	put(t, s, "a", "two")
	upload(t, s, "b", "one")
	upload(t, s, "b", "two")
	upload(t, s, "gone", "x")
	_, err := s.Delete(ctx, "b", "gone", "", Conditions{})
	want(t, "delete", err, nil)
	u, err := s.Begin(ctx, "b", Object{Key: "aborted"})
	want(t, "begin", err, nil)
	_, err = s.PutPart(ctx, "b", "aborted", u.ID, Part{Number: 1}, strings.NewReader("x"), nil)
	want(t, "put a part", err, nil)
	want(t, "abort", s.Abort(ctx, "b", "aborted", u.ID), nil)
	waitClean(t, s)
	if got := get(t, s, "a", "") + get(t, s, "b", ""); got != "twotwo" {
		t.Errorf("the objects have %q", got)
	}

	// An object's data is not garbage collected while a read is in progress.
	o := put(t, s, "a", "slowly")
	r, err := s.Read(ctx, "b", o, 0, o.Size)
	want(t, "read", err, nil)
	put(t, s, "a", "three")
	other := put(t, s, "c", "replaced")
	put(t, s, "c", "new")
	wait(t, "a replaced object to go", func() bool { return !slices.Contains(stored(t, pool), other.Data) })
	if !slices.Contains(stored(t, pool), o.Data) {
		t.Error("data were removed while they were read")
	}
	want(t, "close the reader", r.Close(), nil)
	waitClean(t, s)
	_, err = s.Delete(ctx, "b", "c", "", Conditions{})
	want(t, "delete", err, nil)

	// A removed bucket leaves nothing behind, even if garbage is pending.
	slow := openFor(t, pool, time.Hour)
	want(t, "remove a bucket with objects", slow.Remove(ctx, "b"), ErrNotEmpty)
	for _, key := range []string{"a", "b"} {
		_, err := slow.Delete(ctx, "b", key, "", Conditions{})
		want(t, "delete", err, nil)
	}
	_, err = slow.Begin(ctx, "b", Object{Key: "begun"})
	want(t, "begin", err, nil)
	want(t, "remove", slow.Remove(ctx, "b"), nil)
	if left := stored(t, pool); len(left) > 0 {
		t.Errorf("the removed bucket has left %q", left)
	}
	want(t, "close", slow.Close(), nil)

	// If a gateway exits with garbage still pending, another gateway collects that garbage.
	slow = openFor(t, pool, time.Second)
	want(t, "create", slow.Create(ctx, Bucket{Name: "b"}), nil)
	put(t, slow, "a", large("one"))
	put(t, slow, "a", large("two"))
	want(t, "close", slow.Close(), nil)
	waitClean(t, s)

	// Finally, no gateway incarnation remains registered.
	want(t, "close", s.Close(), nil)
	want(t, "set another format", pool.SetXattr(ctx, runsObject, attrFormat, []byte("2")), nil)
	if _, err := Open(ctx, Config{Pool: pool}); err == nil || !strings.Contains(err.Error(), "newer release") {
		t.Errorf("opening buckets of another format returned %v", err)
	}
	want(t, "set the format", pool.SetXattr(ctx, runsObject, attrFormat, []byte(format)), nil)
	wait(t, "the end of all runs", func() bool {
		next := openQuick(t, pool)
		time.Sleep(2 * quick.beat)
		want(t, "close", next.Close(), nil)
		for _, err := range pool.Omap(ctx, runsObject, "") {
			want(t, "list the runs", err, nil)
			return false
		}
		return true
	})
}

// testFull deletes objects from a pool that has reached its quota. Their data must be freed without waiting for the
// grace period, and puts to the full pool must fail rather than block.
func testFull(t *testing.T, cluster *zephtest.Cluster) {
	pool := cluster.Pool("full")
	s := openFor(t, pool, time.Hour)
	ctx := t.Context()
	want(t, "create", s.Create(ctx, Bucket{Name: "b"}), nil)
	for _, key := range []string{"a", "b"} {
		put(t, s, key, large("x"))
	}
	put(t, s, "inline", "x")
	quota := func(bytes string, full bool) {
		t.Helper()
		cluster.Command(nil, "pool quota", client.Args{"name": "full", "bytes": bytes})
		for deadline := time.Now().Add(testenv.Patience); pool.IsFull() != full; time.Sleep(time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("the pool with a quota of %s bytes does not become full=%v", bytes, full)
			}
		}
	}
	quota("1000", true)
	err := s.Edit(ctx, "b", "a", "", func(o *Object) error { o.Tags = map[string]string{"x": "y"}; return nil })
	want(t, "a change in a full pool", err, client.ErrFull)
	_, err = s.Delete(ctx, "b", "a", "", Conditions{})
	want(t, "delete in a full pool", err, nil)
	_, err = s.Put(ctx, "b", Object{Key: "c"}, strings.NewReader("x"), Conditions{}, nil)
	want(t, "an inline put in a full pool", err, client.ErrFull)
	_, err = s.Put(ctx, "b", Object{Key: "c"}, strings.NewReader(large("x")), Conditions{}, nil)
	if !errors.Is(err, client.ErrFull) || errors.Is(err, client.ErrTimeout) {
		t.Errorf("a large put in a full pool returned %v, want ErrFull without a timeout", err)
	}
	_, err = s.Delete(ctx, "b", "inline", "", Conditions{})
	want(t, "delete an inline object in a full pool", err, nil)
	if names := stored(t, pool); len(names) != 1 {
		t.Errorf("the pool has the data %q after a delete", names)
	}
	quota("1000000", false)
	put(t, s, "c", "x")
	want(t, "close", s.Close(), nil)
}
