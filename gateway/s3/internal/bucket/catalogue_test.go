package bucket

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"zeph/pkg/client"
)

// testCatalogue creates, changes, lists and removes buckets through two gateways.
func testCatalogue(t *testing.T, a *Store) {
	b := openQuick(t, a.cfg.Pool)
	defer b.Close()
	ctx := t.Context()
	_, err := a.Bucket(ctx, "photos")
	want(t, "a bucket that does not exist", err, ErrNoBucket)
	for _, name := range []string{"a", "photos", "photos-2", "photot", "z"} {
		want(t, "create", a.Create(ctx, Bucket{Name: name, Owner: "bob"}), nil)
	}
	want(t, "creating a bucket twice", b.Create(ctx, Bucket{Name: "photos"}), ErrBucketExists)
	want(t, "a bucket without name", b.Create(ctx, Bucket{}), client.ErrName)
	for _, c := range []struct {
		prefix, after string
		limit         int
		want          string
	}{
		{"", "", 9, "[a b photos photos-2 photot z]"},
		{"photos", "", 9, "[photos photos-2]"},
		{"photos", "photos", 9, "[photos-2]"},
		{"", "photos", 1, "[photos-2]"},
		{"zz", "", 9, "[]"},
	} {
		found, err := b.Buckets(ctx, c.prefix, c.after, c.limit)
		names := []string{}
		for _, f := range found {
			names = append(names, f.Name)
		}
		if got := fmt.Sprint(names); err != nil || got != c.want {
			t.Errorf("buckets with %q after %q: %s, %v; want %s", c.prefix, c.after, got, err, c.want)
		}
	}

	var all sync.WaitGroup
	for i, s := range []*Store{a, b, a, b} {
		all.Go(func() {
			err := s.Change(ctx, "photos", func(b *Bucket) error {
				b.Settings[fmt.Sprint(i)] = []byte("x")
				return nil
			})
			want(t, "change", err, nil)
		})
	}
	all.Wait()
	if got, err := a.Bucket(ctx, "photos"); err != nil || len(got.Settings) != 4 || got.Owner != "bob" || got.Shards != a.cfg.Shards {
		t.Errorf("after four changes the bucket is %+v, %v", got, err)
	}
	calls := 0
	for range 8 {
		all.Go(func() {
			err := a.Change(ctx, "photos", func(*Bucket) error { calls++; return nil })
			want(t, "change", err, nil)
		})
	}
	all.Wait()
	if calls != 8 {
		t.Errorf("8 changes through one gateway were tried %d times", calls)
	}
	err = a.Change(ctx, "photos", func(b *Bucket) error { b.Settings["policy"] = make([]byte, 60_000); return nil })
	want(t, "large settings", err, ErrTooLarge)

	want(t, "remove", a.Remove(ctx, "photos"), nil)
	_, err = a.Bucket(ctx, "photos")
	want(t, "a removed bucket", err, ErrNoBucket)
	want(t, "creating a bucket after its removal", b.Create(ctx, Bucket{Name: "photos"}), nil)

	// The other gateway must not use its cached state for a removed bucket.
	want(t, "remove", a.Remove(ctx, "b"), nil)
	_, err = b.Put(ctx, "b", Object{Key: "k"}, strings.NewReader("x"), Conditions{}, nil)
	want(t, "put into a removed bucket", err, ErrNoBucket)
}

// testInterruptedRemoval starts removing a bucket, and stops after each step in turn. Another gateway completes the
// removal if it has committed, and otherwise keeps the bucket with its upload.
func testInterruptedRemoval(t *testing.T, s *Store) {
	ctx := t.Context()
	for steps := 1; steps <= 4; steps++ {
		put(t, s, "a", "old")
		want(t, "remove a bucket with an object", s.Remove(ctx, "b"), ErrNotEmpty)
		put(t, s, "a", "new")
		if _, err := s.Delete(ctx, "b", "a", "", Conditions{}); err != nil {
			t.Fatal(err)
		}
		u, err := s.Begin(ctx, "b", Object{Key: "u"})
		if err == nil {
			_, err = s.PutPart(ctx, "b", "u", u.ID, Part{Number: 1}, strings.NewReader("x"), nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		b, err := s.space(ctx, "b")
		if err != nil {
			t.Fatal(err)
		}
		removal := ""
		for i, step := range []func() error{
			func() error { return b.editRecord(ctx, func(r *record) error { r.State = removing; return nil }) },
			func() error { removal, err = b.seal(ctx); return err },
			func() error { return b.removeLeftovers(ctx) },
			func() error { return b.index.Remove(ctx, removal) },
		}[:steps] {
			want(t, fmt.Sprint("step ", i+1), step(), nil)
			_, err := s.Bucket(ctx, "b")
			want(t, fmt.Sprintf("the bucket after step %d, which a user may remove again,", i+1), err, nil)
		}
		next := openQuick(t, s.cfg.Pool)
		wait(t, fmt.Sprint("the next gateway after step ", steps), func() bool {
			r, err := next.record(ctx, "b")
			return err == nil && (r == nil || r.State == "")
		})
		want(t, "close", next.Close(), nil)
		if steps == 1 {
			if parts, err := s.Parts(ctx, "b", "u", u.ID, 0, 9); len(parts) != 1 {
				t.Errorf("after a removal that did not commit, the upload has %d parts, %v", len(parts), err)
			}
			continue
		}
		for info, err := range b.pool.List(ctx, client.ListOptions{}) {
			t.Errorf("after step %d, object %s is left, %v", steps, info.Name, err)
		}
		want(t, "create the bucket again", s.Create(ctx, Bucket{Name: "b"}), nil)
	}
}
