package bucket

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// testForget checks that a Store keeps nothing about buckets that it or another gateway has removed.
func testForget(t *testing.T, s *Store) {
	ctx := t.Context()
	put(t, s, "kept", large("kept"))
	use := func(name string) {
		want(t, "create", s.Create(ctx, Bucket{Name: name}), nil)
		_, err := s.Put(ctx, name, Object{Key: "k"}, strings.NewReader(large("x")), Conditions{}, nil)
		want(t, "put", err, nil)
		_, err = s.Delete(ctx, name, "k", "", Conditions{})
		want(t, "delete", err, nil)
	}
	noted := func() []string {
		id, _ := s.run.now()
		names, err := bucketsOf(ctx, s.cfg.Pool, id)
		want(t, "read the run's buckets", err, nil)
		return names
	}
	other := newStore(s.cfg, quick)
	for name, remover := range map[string]*Store{"here": s, "there": other} {
		use(name)
		want(t, "remove", remover.Remove(ctx, name), nil)
	}
	wait(t, "the end of all memory of the removed buckets", func() bool {
		want(t, "change the catalogue", other.Annotate(ctx, "b", func(*Bucket) error { return nil }), nil)
		remembered := slices.ContainsFunc(noted(), func(name string) bool { return name != "b" })
		for _, name := range []string{"here", "there"} {
			s.mu.Lock()
			s.run.mu.Lock()
			s.catalogue.mu.Lock()
			_, cached := s.catalogue.known[name]
			remembered = remembered || cached || s.spaces[name] != nil || s.run.buckets[name] != nil
			s.catalogue.mu.Unlock()
			s.run.mu.Unlock()
			s.mu.Unlock()
		}
		return !remembered
	})

	use("here")
	want(t, "forget", s.untouch(ctx, "here"), nil)
	if got := noted(); !slices.Equal(got, []string{"b", "here"}) {
		t.Errorf("after a bucket was created again, the run has written to %q", got)
	}

	for i := range maxSpaces + 10 {
		_, err := other.spaceOf(&Bucket{Name: fmt.Sprint("b", i), Shards: 1})
		want(t, "open a bucket", err, nil)
	}
	if len(other.spaces) != maxSpaces {
		t.Errorf("%d indexes are cached", len(other.spaces))
	}
}
