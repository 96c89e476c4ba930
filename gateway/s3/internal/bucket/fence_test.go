package bucket

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

// testFence checks that the writes of a gateway obey a new configuration even if its cache never expires.
func testFence(t *testing.T, a *Store) {
	b := openQuick(t, a.cfg.Pool)
	defer b.Close()
	ctx := t.Context()
	freeze := func() {
		t.Helper()
		now, err := b.uncached(ctx, "b")
		want(t, "read the bucket", err, nil)
		_, changes := b.catalogue.get("b")
		b.catalogue.keep(now, changes, time.Now().Add(time.Hour))
	}
	put(t, b, "k", "old")
	freeze()
	rejected := errors.New("rejected")
	decided := WithDecisions(ctx, func(string, *Bucket, *Bucket) error { return rejected })
	_, err := b.Bucket(decided, "b")
	want(t, "read the bucket", err, nil)

	setVersioning(t, a, Enabled)
	marker, err := b.Delete(ctx, "b", "k", "", Conditions{})
	if err != nil || !marker.Marker || get(t, a, "k", nullVersion) != "old" {
		t.Errorf("a delete after versioning was enabled returned %+v, %v", marker, err)
	}
	_, err = b.Delete(decided, "b", "k", nullVersion, Conditions{})
	want(t, "a delete that was decided earlier", err, rejected)
	want(t, "a change that was decided earlier", b.Change(decided, "b", func(*Bucket) error { return nil }), rejected)

	for _, version := range []string{marker.Version, nullVersion} {
		_, err = a.Delete(ctx, "b", "k", version, Conditions{})
		want(t, "delete", err, nil)
	}
	want(t, "a removal that was decided earlier", b.Remove(decided, "b"), rejected)
	freeze()
	want(t, "remove", a.Remove(ctx, "b"), nil)
	want(t, "create", a.Create(ctx, Bucket{Name: "b"}), nil)
	put(t, a, "k", "new")
	_, err = b.Put(ctx, "b", Object{Key: "k"}, strings.NewReader(large("stale")), Conditions{}, nil)
	want(t, "a put into the removed bucket", err, ErrNoBucket)
	_, err = b.Head(decided, "b", "k", "")
	want(t, "a read from the removed bucket", err, ErrNoBucket)
	_, err = b.List(decided, "b", ListOptions{Limit: 1})
	want(t, "a listing of the removed bucket", err, ErrNoBucket)
	if got := get(t, a, "k", ""); got != "new" {
		t.Errorf("the new bucket's object has %.20q", got)
	}
}

// testLocks tries every way to remove a locked version, in a bucket whose configuration does not mention locks.
func testLocks(t *testing.T, s *Store) {
	ctx := t.Context()
	for key, extra := range map[string]map[string][]byte{
		"hold":       {ExtraHold: []byte("1")},
		"compliance": {ExtraRetention: []byte(`{"Mode":"COMPLIANCE","RetainUntilDate":"2200-01-01T00:00:00Z"}`)},
		"unreadable": {ExtraRetention: []byte(`{`)},
	} {
		setVersioning(t, s, "")
		_, err := s.Put(ctx, "b", Object{Key: key, Extra: extra}, strings.NewReader("locked"), Conditions{}, nil)
		want(t, "put", err, nil)
		u, err := s.Begin(ctx, "b", Object{Key: key})
		want(t, "begin", err, nil)
		p, err := s.PutPart(ctx, "b", key, u.ID, Part{Number: 1}, strings.NewReader("x"), nil)
		want(t, "put a part", err, nil)
		for _, state := range []string{"", Suspended} {
			setVersioning(t, s, state)
			_, err = s.Put(ctx, "b", Object{Key: key}, strings.NewReader("x"), Conditions{}, nil)
			want(t, key+": put", err, ErrLocked)
			_, err = s.Complete(ctx, "b", key, u.ID, []Part{p}, Conditions{}, nil)
			want(t, key+": complete", err, ErrLocked)
			_, err = s.Delete(ctx, "b", key, "", Conditions{})
			want(t, key+": delete", err, ErrLocked)
			_, err = s.DeleteWith(ctx, "b", key, nullVersion, DeleteOptions{Bypass: true})
			want(t, key+": delete the version", err, ErrLocked)
			setVersioning(t, s, Enabled)
			put(t, s, key, "newer") // the second round finds the locked version among the noncurrent ones
		}
		if got := get(t, s, key, nullVersion); got != "locked" {
			t.Errorf("%s: the version has %q", key, got)
		}
	}
}

// testListResume deletes the last version of each page, or all of them, before it asks for the next page.
func testListResume(t *testing.T, s *Store) {
	for _, limit := range []int{1, 2, 3} {
		for _, all := range []bool{false, true} {
			key := fmt.Sprint(limit, all)
			for i, state := range []string{Enabled, Enabled, Suspended, Enabled, Enabled} {
				setVersioning(t, s, state)
				put(t, s, key, strings.Repeat("x", 5-i))
			}
			var sizes []int64
			for opt, more := (ListOptions{Prefix: key, Limit: limit}), true; more; {
				page, err := s.ListVersions(t.Context(), "b", opt)
				want(t, "list", err, nil)
				for i, o := range page.Objects {
					if sizes = append(sizes, o.Size); all || i == limit-1 {
						_, err = s.Delete(t.Context(), "b", key, cmp.Or(o.Version, nullVersion), Conditions{})
						want(t, "delete", err, nil)
					}
				}
				more, opt.After, opt.AfterID = page.More, page.Next, page.NextAfter
			}
			if fmt.Sprint(sizes) != "[1 2 3 4 5]" {
				t.Errorf("pages of %d, deleting all: %v: the listing has the versions %v", limit, all, sizes)
			}
		}
	}
}

// logLines is a log destination that drops lines when nobody reads them.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	select {
	case l <- string(line):
	default:
	}
	return len(line), nil
}

// testOlderGateway checks the warning about a gateway that cannot be fenced.
func testOlderGateway(t *testing.T, pool client.Pool) {
	lines := make(logLines, 100)
	s, err := open(t.Context(), Config{Pool: pool, Log: slog.New(slog.NewTextHandler(lines, nil))}, times{quick.beat, time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	row := fmt.Appendf(nil, `{"last":%q,"features":["inline"]}`, time.Now().Format(time.RFC3339))
	want(t, "register", pool.SetOmap(t.Context(), runsObject, map[string][]byte{rowRun + "older": row}), nil)
	select {
	case line := <-lines:
		if !strings.Contains(line, "level=WARN") || !strings.Contains(line, "older release") {
			t.Errorf("the log has %q", line)
		}
	case <-time.After(testenv.Patience):
		t.Error("there is no warning")
	}
}
