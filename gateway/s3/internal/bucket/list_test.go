package bucket

import (
	"fmt"
	"strings"
	"testing"
)

// testList pages through listings with every page size, and checks that all sizes give the same result.
func testList(t *testing.T, s *Store) {
	ctx := t.Context()
	setVersioning(t, s, Enabled)
	for _, key := range []string{"a", "boo/bar", "boo/baz/x", "boo/baz/y", "boo0", "cquux/thud", "cquux/bla", "d/", "z"} {
		put(t, s, key, "1")
		put(t, s, key, "2")
		if _, err := s.Begin(ctx, "b", Object{Key: key}); err != nil {
			t.Fatal(err)
		}
	}
	for _, key := range []string{"cquux/gone", "gone/x", "z"} {
		if _, err := s.Delete(ctx, "b", key, "", Conditions{}); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		opt                        ListOptions
		objects, versions, uploads string
	}{
		{ListOptions{}, "a boo/bar boo/baz/x boo/baz/y boo0 cquux/bla cquux/thud d/",
			"a a boo/bar boo/bar boo/baz/x boo/baz/x boo/baz/y boo/baz/y boo0 boo0 cquux/bla cquux/bla cquux/gone cquux/thud cquux/thud d/ d/ gone/x z z z",
			"a boo/bar boo/baz/x boo/baz/y boo0 cquux/bla cquux/thud d/ z"},
		{ListOptions{Delimiter: "/"}, "a (boo/) boo0 (cquux/) (d/)", "a a (boo/) boo0 boo0 (cquux/) (d/) (gone/) z z z", "a (boo/) boo0 (cquux/) (d/) z"},
		{ListOptions{Delimiter: "/", Prefix: "boo/"}, "boo/bar (boo/baz/)", "boo/bar boo/bar (boo/baz/)", "boo/bar (boo/baz/)"},
		{ListOptions{Delimiter: "/", Prefix: "boo"}, "(boo/) boo0", "(boo/) boo0 boo0", "(boo/) boo0"},
		{ListOptions{Delimiter: "ba"}, "a (boo/ba) boo0 cquux/bla cquux/thud d/",
			"a a (boo/ba) boo0 boo0 cquux/bla cquux/bla cquux/gone cquux/thud cquux/thud d/ d/ gone/x z z z", "a (boo/ba) boo0 cquux/bla cquux/thud d/ z"},
		{ListOptions{Delimiter: "/", After: "boo/"}, "boo0 (cquux/) (d/)", "boo0 boo0 (cquux/) (d/) (gone/) z z z", "boo0 (cquux/) (d/) z"},
		{ListOptions{After: "boo/baz/y"}, "boo0 cquux/bla cquux/thud d/", "boo0 boo0 cquux/bla cquux/bla cquux/gone cquux/thud cquux/thud d/ d/ gone/x z z z",
			"boo0 cquux/bla cquux/thud d/ z"},
		{ListOptions{Prefix: "none"}, "", "", ""},
	} {
		for limit := 1; limit < 30; limit += 1 + limit/4 {
			for what, want := range map[string]string{"objects": c.objects, "versions": c.versions, "uploads": c.uploads} {
				if got := allPages(t, s, what, c.opt, limit); got != want {
					t.Errorf("%s with %+v, %d at a time: %s\nwant %s", what, c.opt, limit, got, want)
				}
			}
		}
	}
}

func setVersioning(t *testing.T, s *Store, state string) {
	t.Helper()
	if err := s.Change(t.Context(), "b", func(b *Bucket) error { b.Versioning = state; return nil }); err != nil {
		t.Fatal(err)
	}
}

// allPages reads every page of a listing and returns its keys and common prefixes, with each prefix in parentheses.
func allPages(t *testing.T, s *Store, what string, opt ListOptions, limit int) string {
	t.Helper()
	var all []string
	opt.Limit = limit
	for {
		var page *Page
		var uploads []Upload
		var err error
		switch what {
		case "objects":
			page, err = s.List(t.Context(), "b", opt)
		case "versions":
			page, err = s.ListVersions(t.Context(), "b", opt)
		case "uploads":
			uploads, page, err = s.Uploads(t.Context(), "b", opt)
		}
		if err != nil {
			t.Fatal(err)
		}
		var keys []string
		for _, o := range page.Objects {
			keys = append(keys, o.Key)
		}
		for _, u := range uploads {
			keys = append(keys, u.Key)
		}
		if n := len(keys) + len(page.Prefixes); n > limit || page.More && n < limit {
			t.Fatalf("a page of %s has %d items, and the limit is %d", what, n, limit)
		}
		for _, prefix := range page.Prefixes { // merge the two sorted lists, keys and prefixes
			for len(keys) > 0 && keys[0] < prefix {
				all, keys = append(all, keys[0]), keys[1:]
			}
			all = append(all, "("+prefix+")")
		}
		all = append(all, keys...)
		if !page.More {
			return strings.Join(all, " ")
		}
		opt.After, opt.AfterID = page.Next, page.NextAfter
	}
}

// testListNull pages through the versions of a key whose oldest version is the null version (written before versioning
// was enabled).
func testListNull(t *testing.T, s *Store) {
	put(t, s, "a", "null")
	setVersioning(t, s, Enabled)
	put(t, s, "a", "one")
	put(t, s, "a", "two")
	opt := ListOptions{Limit: 1}
	var got []string
	for more := true; more; {
		page, err := s.ListVersions(t.Context(), "b", opt)
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range page.Objects {
			got = append(got, fmt.Sprint(o.Size, o.Latest))
		}
		more, opt.After, opt.AfterID = page.More, page.Next, page.NextAfter
	}
	if want := "[3 true 3 false 4 false]"; fmt.Sprint(got) != want {
		t.Errorf("the versions are %v, want %s", got, want)
	}
}
