package bucket

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/gateway/s3/internal/index"
	"zeph/pkg/client"
)

// checkBodies checks that the index of bucket "b" holds the data of exactly those versions that are inline, and that
// the shards' payload totals add up to that data. It returns the number of inline versions.
func checkBodies(t *testing.T, s *Store) int {
	t.Helper()
	b, err := s.space(t.Context(), "b")
	if err != nil {
		t.Fatal(err)
	}
	var has, wants []string
	var payload int
	for _, kind := range []byte{kindBody, kindCurrent, kindOlder} {
		for row, err := range b.index.Scan(t.Context(), kind, "", index.Position{}).Rows() {
			want(t, "scan", err, nil)
			if kind == kindBody {
				has = append(has, fmt.Sprint(row.Key, "?", row.Sub, " ", len(row.Value)))
				payload += len(row.Value) + inlineOverhead
			} else if o, _ := parseObject(row); o.Inline > 0 {
				wants = append(wants, fmt.Sprint(o.Key, "?", o.Version, " ", o.Inline))
			}
		}
	}
	slices.Sort(has)
	slices.Sort(wants)
	if !slices.Equal(has, wants) {
		t.Errorf("the index has the bodies %q, and the versions need %q", has, wants)
	}
	for i := range b.Shards {
		text, _ := b.pool.GetXattr(t.Context(), fmt.Sprintf("index.%dof%d", i, b.Shards), "s3.inline")
		var n int
		fmt.Sscan(string(text), &n)
		payload -= n
	}
	if payload != 0 {
		t.Errorf("the payload totals are off by %d bytes", payload)
	}
	return len(has)
}

// testInline checks which objects are stored inline, and that every kind of read works on them.
func testInline(t *testing.T, s *Store) {
	ctx := t.Context()
	for _, size := range []int{1, maxInline, maxInline + 1, 0, 5} {
		body := randomText(size)
		for _, limit := range []int{0, size} {
			o, err := s.Put(ctx, "b", Object{Key: "a", MaxSize: int64(limit)}, strings.NewReader(body), Conditions{}, nil)
			want(t, "put", err, nil)
			if inline := size > 0 && size <= maxInline; (o.Inline > 0) != inline || get(t, s, "a", "") != body {
				t.Errorf("%d bytes are stored as %d inline bytes and the data %q", size, o.Inline, o.Data)
			}
		}
	}
	_, err := s.Put(ctx, "b", Object{Key: "a", MaxSize: 2}, strings.NewReader("abc"), Conditions{}, nil)
	want(t, "a body above MaxSize", err, ErrBodyTooLong)

	put(t, s, "a", "inline")
	want(t, "edit", s.Edit(ctx, "b", "a", "", func(o *Object) error { *o = Object{ETag: o.ETag}; return nil }), nil)
	page, err := s.List(ctx, "b", ListOptions{Limit: 1})
	want(t, "list", err, nil)
	if got := read(t, s, page.Objects[0], 2, 3); !bytes.Equal(got, []byte("lin")) {
		t.Errorf("a range of a listed object is %q", got)
	}
	before, _ := s.Head(ctx, "b", "a", "")
	put(t, s, "a", "replaced")
	if got := read(t, s, before, 0, before.Size); string(got) != "inline" {
		t.Errorf("a replaced object reads as %q", got)
	}
	_, err = s.Read(ctx, "b", page.Objects[0], 0, 1)
	want(t, "read a listed object that was replaced", err, client.ErrChanged)

	s.shardInline = 3 * inlineOverhead
	for i := range 20 {
		put(t, s, fmt.Sprint(i), "data")
	}
	if n := checkBodies(t, s); n < 3 || n > 2*4 {
		t.Errorf("two shards with room for three objects each have %d", n)
	}
	waitClean(t, s)
}
