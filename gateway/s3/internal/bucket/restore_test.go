package bucket

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// openVersioned opens a Store whose bucket "b" is versioned.
func openVersioned(t *testing.T, cfg Config) *Store {
	t.Helper()
	cfg.Shards, cfg.Grace = 2, time.Millisecond
	s, err := open(t.Context(), cfg, quick)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.stop(); s.work.Wait() })
	if _, err := s.Bucket(t.Context(), "b"); err != nil {
		want(t, "create", s.Create(t.Context(), Bucket{Name: "b", Versioning: Enabled}), nil)
	}
	return s
}

// sweepRun sweeps the data that a Store has written, as if it had died, and returns how much of it was unreferenced.
func sweepRun(t *testing.T, s *Store) int {
	t.Helper()
	id, _ := s.run.now()
	found := make(chan client.Info, 100)
	all := func(client.Info) bool { return true }
	want(t, "sweep", (&sweeper{store: s}).sweepAll(t.Context(), s.cfg.Pool, id+"-", all, func(i client.Info) { found <- i }), nil)
	return len(found)
}

// TestSweepNeedsProof leaves a pool in states that a copy or a partial restore can produce. None of them proves that
// the data is unreferenced.
func TestSweepNeedsProof(t *testing.T) {
	t.Parallel()
	cluster := zephtest.Start(t, 1, 1)
	for name, spoil := range map[string]func(ctx context.Context, s *Store, b client.Pool, old Object) error{
		"newer-data": func(ctx context.Context, s *Store, _ client.Pool, old Object) error {
			b, err := s.space(ctx, "b")
			if err != nil {
				return err
			}
			old.Modified = old.Modified.Add(-2 * unnamedFor)
			return b.change(ctx, "a", func(v *versions) error { return v.set(kindOlder, old.Version, old) })
		},
		"no-key": func(ctx context.Context, _ *Store, b client.Pool, old Object) error {
			return b.RemoveXattr(ctx, old.Data, attrKey)
		},
		"no-catalogue": func(ctx context.Context, s *Store, _ client.Pool, _ Object) error {
			return s.cfg.Pool.Remove(ctx, catalogueObject)
		},
		"no-record": func(ctx context.Context, s *Store, _ client.Pool, _ Object) error {
			return s.cfg.Pool.RemoveOmap(ctx, catalogueObject, "b")
		},
		"no-index": func(ctx context.Context, _ *Store, b client.Pool, _ Object) error {
			if err := b.Remove(ctx, "index.0of2"); err != nil {
				return err
			}
			return b.Remove(ctx, "index.1of2")
		},
	} {
		pool := cluster.Pool(name)
		t.Run(name, func(t *testing.T) {
			s := openVersioned(t, Config{Pool: pool})
			old := put(t, s, "a", large("first"))
			upload(t, s, "a", "second")
			put(t, s, "a", large("third"))
			waitClean(t, s)
			b, _ := pool.Namespace("b")
			want(t, "spoil", spoil(t.Context(), s, b, old), nil)
			s.catalogue.forget("b")
			if n := sweepRun(t, s); n > 0 {
				t.Errorf("the sweep removes %d objects", n)
			}
		})
	}
}

// TestRestore rolls back a bucket with a data pool, with and without a snapshot of that pool.
func TestRestore(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		cluster, ctx := zephtest.Start(t, 1, 1), t.Context()
		pool, data := cluster.Pool("s3"), cluster.Pool("data")
		s := openVersioned(t, Config{Pool: pool, DataPool: "data"})
		versions := []Object{put(t, s, "a", "inline"), put(t, s, "a", large("two")), upload(t, s, "a", "three")}
		u, err := s.Begin(ctx, "b", Object{Key: "u"})
		want(t, "begin", err, nil)
		_, err = s.PutPart(ctx, "b", "u", u.ID, Part{Number: 1}, strings.NewReader("part"), nil)
		want(t, "part", err, nil)
		waitClean(t, s)
		for _, at := range []struct {
			pool client.Pool
			name string
		}{{pool, "both"}, {data, "both"}, {pool, "index"}} {
			_, err := at.pool.CreateSnap(ctx, at.name, client.SnapOptions{})
			want(t, "snapshot", err, nil)
		}
		for _, o := range versions {
			_, err := s.Delete(ctx, "b", "a", o.Version, Conditions{})
			want(t, "delete", err, nil)
		}
		want(t, "abort", s.Abort(ctx, "b", "u", u.ID), nil)
		put(t, s, "later", large("later"))
		want(t, "a later key", pool.SetOmap(ctx, "keys", map[string][]byte{"later": nil}), nil)
		other, _ := pool.Namespace("other")
		_, err = other.Put(ctx, "file", strings.NewReader("of another application"), client.PutOptions{})
		want(t, "put", err, nil)
		waitClean(t, s)
		_, err = Restore(ctx, pool, RestoreOptions{Snap: "both"})
		want(t, "restore under a gateway", err, ErrRunning)
		want(t, "close", s.Close(), nil)

		for _, step := range []struct {
			opt           RestoreOptions
			counts, reads string
		}{
			{RestoreOptions{Snap: "index"}, "3 missing, 1 unreferenced", ""},
			{RestoreOptions{DropMissing: true}, "3 missing, 1 unreferenced", "inline, no version, no version"},
			{RestoreOptions{Snap: "both", DropUnreferenced: true}, "0 missing, 1 unreferenced", "inline, two, three"},
			{RestoreOptions{}, "0 missing, 0 unreferenced", "inline, two, three"},
		} {
			r, err := Restore(ctx, pool, step.opt)
			if got := fmt.Sprintf("%d missing, %d unreferenced", r.Missing, r.Unreferenced); err != nil || got != step.counts {
				t.Fatalf("%+v: %s, %v; want %s", step.opt, got, err, step.counts)
			}
			if step.reads == "" {
				continue
			}
			s := openVersioned(t, Config{Pool: pool})
			var reads []string
			for _, o := range versions {
				reads = append(reads, strings.TrimSpace(strings.Replace(get(t, s, "a", o.Version), ErrNoVersion.Error(), "no version", 1)))
			}
			if got := strings.Join(reads, ", "); got != step.reads {
				t.Errorf("%+v: the versions are %s, want %s", step.opt, got, step.reads)
			}
			if r.Unreferenced == 0 {
				waitClean(t, s)
			}
			want(t, "close", s.Close(), nil)
		}
		_, err = pool.GetOmap(ctx, "keys", "later")
		want(t, "the later key", err, nil)
		_, err = other.Stat(ctx, "file")
		want(t, "an object outside the buckets", err, nil)
	})
}

// TestSweepOfManyVersions checks that the sweep still finds a leftover among the versions of a key.
func TestSweepOfManyVersions(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		s := openVersioned(t, Config{Pool: zephtest.Start(t, 1, 1).Pool("s3")})
		for range 30 {
			put(t, s, "a", large("kept"))
		}
		b, err := s.space(t.Context(), "b")
		want(t, "open the bucket", err, nil)
		_, err = b.storeData(t.Context(), "a", bytes.NewReader([]byte("left")), 0, nil)
		want(t, "store", err, nil)
		if n := sweepRun(t, s); n != 1 {
			t.Errorf("the sweep finds %d objects, want 1", n)
		}
		waitClean(t, s)
	})
}
