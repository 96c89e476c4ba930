package bucket

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
)

// beginWithPart starts an upload to the bucket "b", and returns a function that checks that its part is still there.
func beginWithPart(t *testing.T, s *Store) (check func()) {
	t.Helper()
	u, err := s.Begin(t.Context(), "b", Object{Key: "upload"})
	if err != nil {
		t.Fatal(err)
	}
	p, err := s.PutPart(t.Context(), "b", u.Key, u.ID, Part{Number: 1}, strings.NewReader("part"), nil)
	want(t, "put a part", err, nil)
	return func() {
		t.Helper()
		_, err := s.Complete(t.Context(), "b", u.Key, u.ID, []Part{p}, Conditions{}, nil)
		if got := get(t, s, u.Key, ""); err != nil || got != "part" {
			t.Fatalf("the upload yields %q, %v", got, err)
		}
		_, err = s.Delete(t.Context(), "b", u.Key, "", Conditions{})
		want(t, "delete", err, nil)
	}
}

// testSlowRemoval runs each step of a removal after another gateway has completed it, and the name has been reused.
func testSlowRemoval(t *testing.T, s *Store) {
	ctx := t.Context()
	old, err := s.space(ctx, "b")
	want(t, "open the bucket", err, nil)
	removal, err := old.seal(ctx)
	want(t, "seal", err, nil)
	listed, err := s.record(ctx, "b")
	want(t, "read the record", err, nil)
	_, err = s.Begin(ctx, "b", Object{Key: "late"})
	want(t, "begin in a sealed bucket", err, ErrNoBucket)
	want(t, "change a sealed bucket", s.Change(ctx, "b", func(*Bucket) error { return nil }), ErrNoBucket)
	time.Sleep(time.Second) // the creation time tells the two buckets apart, and virtual time has stood still
	want(t, "create the bucket during its removal", s.Create(ctx, Bucket{Name: "b"}), nil)

	check := beginWithPart(t, s)
	want(t, "a starting gateway", s.finishOne(ctx, listed), ErrNoBucket)
	_, err = old.seal(ctx)
	want(t, "seal", err, ErrNoBucket)
	want(t, "remove the uploads", old.removeLeftovers(ctx), ErrNoBucket)
	want(t, "remove the index", old.index.Remove(ctx, removal), nil)
	want(t, "destroy", old.destroy(ctx, removal), nil)
	check()
}

// testRejectedRemoval checks that a removal that does not commit changes nothing.
func testRejectedRemoval(t *testing.T, s *Store) {
	ctx := t.Context()
	check := beginWithPart(t, s)
	// The record changes when the removal starts, so the recheck runs between that step and the commit.
	var arrives sync.Once
	removing := WithDecisions(ctx, func(string, *Bucket, *Bucket) error {
		arrives.Do(func() { put(t, s, "late", "x") })
		return nil
	})
	want(t, "remove a bucket that gets an object", s.Remove(removing, "b"), ErrNotEmpty)
	check()
	if r, err := s.record(ctx, "b"); err != nil || r.State != "" {
		t.Errorf("the record is %+v, %v", r, err)
	}

	// The absence of the first shard does not make a bucket empty.
	b, err := s.space(ctx, "b")
	want(t, "open the bucket", err, nil)
	for i := range 8 {
		put(t, s, fmt.Sprint(i), "x")
	}
	want(t, "lose a shard", b.pool.Remove(ctx, "index.0of2"), nil)
	want(t, "remove a bucket without its first shard", s.Remove(ctx, "b"), ErrNotEmpty)
	_, err = s.Bucket(ctx, "b")
	want(t, "the bucket", err, nil)
}

// testConcurrentCreation checks that one of several creations wins, and that each caller can then use the bucket.
func testConcurrentCreation(t *testing.T, a *Store) {
	ctx, b := t.Context(), openQuick(t, a.cfg.Pool)
	defer b.Close()
	for i := range 5 {
		name, winners := fmt.Sprint("new", i), make(chan string, 4)
		var all sync.WaitGroup
		for j, s := range []*Store{a, b, a, b} {
			all.Go(func() {
				owner := fmt.Sprint(j)
				if err := s.Create(ctx, Bucket{Name: name, Owner: owner}); err == nil {
					winners <- owner
				} else if !errors.Is(err, ErrBucketExists) {
					t.Error(err)
				}
				_, err := s.Put(ctx, name, Object{Key: owner}, strings.NewReader("x"), Conditions{}, nil)
				want(t, "put", err, nil)
			})
		}
		all.Wait()
		if got, err := a.Bucket(ctx, name); err != nil || len(winners) != 1 || got.Owner != <-winners {
			t.Fatalf("%d creations succeeded, and the bucket is %+v, %v", len(winners), got, err)
		}
	}

	space, err := a.space(ctx, "b")
	want(t, "open the bucket", err, nil)
	want(t, "start a removal", space.editRecord(ctx, func(r *record) error { r.State = removing; return nil }), nil)
	want(t, "create during the removal", b.Create(ctx, Bucket{Name: "b"}), ErrBusy)
	want(t, "create after the removal was abandoned", b.Create(ctx, Bucket{Name: "b"}), ErrBucketExists)
}
