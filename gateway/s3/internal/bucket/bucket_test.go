package bucket

import (
	"bytes"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"zeph/internal/test/bubble"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// TestStore runs the subtests that need no fault injection, each on its own cluster.
func TestStore(t *testing.T) {
	t.Parallel()
	run := func(name string, test func(*testing.T)) {
		t.Run(name, func(t *testing.T) { bubble.Test(t, test) })
	}
	newPool := func(t *testing.T, name string) client.Pool { return zephtest.Start(t, 1, 1).Pool(name) }
	for name, test := range map[string]func(*testing.T, *Store){
		"objects": testObjects, "conditions": testConditions, "versions": testVersions, "upload": testUpload, "garbage": testGarbage,
		"list": testList, "null": testListNull, "catalogue": testCatalogue, "removal": testInterruptedRemoval,
		"inline": testInline, "locks": testLocks, "fence": testFence, "resume": testListResume,
		"slow-removal": testSlowRemoval, "rejected-removal": testRejectedRemoval, "creation": testConcurrentCreation,
		"part-list": testMissingPartList, "forget": testForget, "misdated": testMisdated,
	} {
		run(name, func(t *testing.T) {
			s := openQuick(t, newPool(t, name))
			want(t, "create", s.Create(t.Context(), Bucket{Name: "b"}), nil)
			test(t, s)
			want(t, "close", s.Close(), nil)
		})
	}
	run("format", func(t *testing.T) { testFormat(t, newPool(t, "format")) })
	run("existing pool", func(t *testing.T) { testExistingPool(t, newPool(t, "existing")) })
	run("older", func(t *testing.T) { testOlderGateway(t, newPool(t, "older")) })
	run("data pool", testDataPool)
	run("full", func(t *testing.T) { testFull(t, zephtest.Start(t, 1, 1)) })
}

// put stores an object, and returns it.
func put(t *testing.T, s *Store, key, body string) Object {
	t.Helper()
	o, err := s.Put(t.Context(), "b", Object{Key: key}, strings.NewReader(body), Conditions{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return o
}

// large pads a text to a size that is not stored inline.
func large(text string) string { return text + strings.Repeat(" ", maxInline) }

// get returns the content of an object version, or the error text if the read fails.
func get(t *testing.T, s *Store, key, version string) string {
	t.Helper()
	o, err := s.Head(t.Context(), "b", key, version)
	if err != nil {
		return err.Error()
	}
	return string(read(t, s, o, 0, o.Size))
}

func read(t *testing.T, s *Store, o Object, offset, length int64) []byte {
	t.Helper()
	r, err := s.Read(t.Context(), "b", o, offset, length)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	data, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// want fails the test unless the error is the expected one.
func want(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s returned %v, want %v", what, got, want)
	}
}

// testObjects stores, replaces, changes and removes objects in an unversioned bucket.
func testObjects(t *testing.T, s *Store) {
	ctx := t.Context()
	_, err := s.Head(ctx, "b", "a", "")
	want(t, "head of nothing", err, ErrNoKey)
	_, err = s.Put(ctx, "none", Object{Key: "a"}, strings.NewReader("x"), Conditions{}, nil)
	want(t, "put into no bucket", err, ErrNoBucket)
	_, err = s.Put(ctx, "b", Object{Key: strings.Repeat("k", 1025)}, strings.NewReader("x"), Conditions{}, nil)
	want(t, "a key of 1025 bytes", err, ErrKeyTooLong)

	long := strings.Repeat("é", 500)
	for _, key := range []string{"a", long} {
		bodies := []string{"", "one", "two"}
		if key == "a" {
			bodies = append(bodies, strings.Repeat("z", client.PieceSize+5))
		}
		for _, body := range bodies {
			o := put(t, s, key, body)
			if want := fmt.Sprintf("%x", md5.Sum([]byte(body))); o.ETag != want || o.Size != int64(len(body)) {
				t.Errorf("put of %d bytes returned the ETag %s and %d bytes, want %s", len(body), o.ETag, o.Size, want)
			}
			if got := get(t, s, key, ""); got != body {
				t.Errorf("%d bytes became %d", len(body), len(got))
			}
		}
	}
	o, _ := s.Head(ctx, "b", "a", "")
	if got := read(t, s, o, client.PieceSize-1, 3); string(got) != "zzz" {
		t.Errorf("a range across two pieces is %q", got)
	}
	for range sharedChunks { // other readers have used up the shared limit
		s.ahead <- struct{}{}
	}
	r, err := s.Read(ctx, "b", o, 1, o.Size-1)
	want(t, "read", err, nil)
	if n, err := io.Copy(io.Discard, r); n != o.Size-1 || err != nil {
		t.Errorf("a read in small chunks returned %d bytes, %v", n, err)
	}
	for range smallChunks { // and the small chunks too
		s.small <- struct{}{}
	}
	if got := read(t, s, o, 1, 3*ReaderMemory+1); len(got) != 3*ReaderMemory+1 {
		t.Errorf("a read in the smallest chunks returned %d bytes", len(got))
	}
	for range smallChunks {
		<-s.small
	}
	for range sharedChunks {
		<-s.ahead
	}

	err = s.Edit(ctx, "b", "a", "", func(o *Object) error { o.Tags = map[string]string{"x": "y"}; o.Size = 7; return nil })
	want(t, "edit", err, nil)
	if after, _ := s.Head(ctx, "b", "a", ""); after.Tags["x"] != "y" || after.Size != o.Size {
		t.Errorf("after an edit the object is %+v", after)
	}

	refuse := errors.New("refused")
	_, err = s.Put(ctx, "b", Object{Key: "new"}, strings.NewReader("x"), Conditions{}, func(*Object) error { return refuse })
	want(t, "a refused put", err, refuse)
	_, err = s.Put(ctx, "b", Object{Key: "new"}, io.MultiReader(strings.NewReader("x"), failing{refuse}), Conditions{}, nil)
	want(t, "a put whose body fails", err, refuse)
	_, err = s.Head(ctx, "b", "new", "")
	want(t, "head after refused puts", err, ErrNoKey)

	gone, err := s.Delete(ctx, "b", "a", "", Conditions{})
	if err != nil || gone.Size != o.Size {
		t.Errorf("delete returned %+v, %v", gone, err)
	}
	_, err = s.Delete(ctx, "b", "a", "", Conditions{})
	want(t, "a second delete", err, nil)
	_, err = s.Head(ctx, "b", "a", "")
	want(t, "head after a delete", err, ErrNoKey)
}

// failing is an io.Reader that always returns err.
type failing struct{ err error }

func (f failing) Read([]byte) (int, error) { return 0, f.err }

// testConditions checks conditional writes.
func testConditions(t *testing.T, s *Store) {
	put := func(c Conditions) error {
		_, err := s.Put(t.Context(), "b", Object{Key: "a"}, strings.NewReader("x"), c, nil)
		return err
	}
	etag := fmt.Sprintf("%x", md5.Sum([]byte("x")))
	want(t, "if-match without object", put(Conditions{IfMatch: etag}), ErrNoKey)
	want(t, "if-none-match: * without object", put(Conditions{IfNoneMatch: "*"}), nil)
	want(t, "if-none-match: * with object", put(Conditions{IfNoneMatch: "*"}), ErrCondition)
	want(t, "if-match with another ETag", put(Conditions{IfMatch: "0123"}), ErrCondition)
	want(t, "if-match", put(Conditions{IfMatch: etag}), nil)
	_, err := s.Delete(t.Context(), "b", "a", "", Conditions{IfMatch: "0123"})
	want(t, "delete with another ETag", err, ErrCondition)
}

// testVersions checks one key's versions while the bucket's versioning is first off, then enabled, then suspended.
func testVersions(t *testing.T, s *Store) {
	ctx := t.Context()
	versioning := func(state string) {
		t.Helper()
		if err := s.Change(ctx, "b", func(b *Bucket) error { b.Versioning = state; return nil }); err != nil {
			t.Fatal(err)
		}
	}
	check := func(when string, all map[string]string) {
		t.Helper()
		for version, want := range all {
			if got := get(t, s, "a", version); got != want {
				t.Errorf("%s: version %q has %q, want %q", when, version, got, want)
			}
		}
	}
	put(t, s, "a", "null")
	versioning(Enabled)
	one := put(t, s, "a", "one")
	two := put(t, s, "a", "two")
	check("enabled", map[string]string{"": "two", "null": "null", one.Version: "one", two.Version: "two", "xyz": ErrNoVersion.Error()})

	marker, err := s.Delete(ctx, "b", "a", "", Conditions{})
	if err != nil || !marker.Marker || marker.Version == "" {
		t.Fatalf("delete returned %+v, %v", marker, err)
	}
	check("deleted", map[string]string{"": ErrNoKey.Error(), marker.Version: ErrMarker.Error(), two.Version: "two"})
	if _, err := s.Delete(ctx, "b", "a", marker.Version, Conditions{}); err != nil {
		t.Fatal(err)
	}
	check("marker removed", map[string]string{"": "two", marker.Version: ErrNoVersion.Error()})

	versioning(Suspended)
	put(t, s, "a", "new null")
	check("suspended", map[string]string{"": "new null", "null": "new null", two.Version: "two", one.Version: "one"})
	put(t, s, "a", "newer null")
	if _, err := s.Delete(ctx, "b", "a", one.Version, Conditions{}); err != nil {
		t.Fatal(err)
	}
	check("suspended", map[string]string{"": "newer null", one.Version: ErrNoVersion.Error(), two.Version: "two"})
	if _, err := s.Delete(ctx, "b", "a", "null", Conditions{}); err != nil {
		t.Fatal(err)
	}
	check("null removed", map[string]string{"": "two", "null": ErrNoVersion.Error()})
	if n := checkBodies(t, s); n != 1 {
		t.Errorf("%d inline versions remain", n)
	}
}

// testUpload runs a multipart upload, and checks each validation rule that applies when the upload is completed.
func testUpload(t *testing.T, s *Store) {
	ctx := t.Context()
	u, err := s.Begin(ctx, "b", Object{Key: "a", Meta: map[string]string{"m": "v"}})
	if err != nil {
		t.Fatal(err)
	}
	bytesOf := func(n int) []byte {
		b := make([]byte, n)
		for i := range b {
			b[i] = byte(rand.Uint32())
		}
		return b
	}
	part := func(number int, body []byte) Part {
		t.Helper()
		p, err := s.PutPart(ctx, "b", "a", u.ID, Part{Number: number}, bytes.NewReader(body), nil)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	complete := func(parts ...Part) (Object, error) {
		return s.Complete(ctx, "b", "a", u.ID, parts, Conditions{}, nil)
	}
	first, last := bytesOf(testPart+7), bytesOf(1000)
	small := part(1, last)
	p9 := part(9, last)
	_, err = complete(small, p9)
	want(t, "complete with a small part", err, ErrPartTooSmall)
	p1 := part(1, first)
	_, err = complete(small, p9)
	want(t, "complete with a replaced part", err, ErrPart)
	_, err = complete(p9, p1)
	want(t, "complete in the wrong order", err, ErrPartOrder)
	_, err = complete()
	want(t, "complete without parts", err, ErrPart)
	if list, err := s.Parts(ctx, "b", "a", u.ID, 0, 1); err != nil || len(list) != 1 || list[0].ETag != p1.ETag {
		t.Errorf("the first part is %+v, %v", list, err)
	}
	if list, err := s.Parts(ctx, "b", "a", u.ID, 1, 10); err != nil || len(list) != 1 || list[0].Number != 9 {
		t.Errorf("the parts after 1 are %+v, %v", list, err)
	}
	_, err = s.Head(ctx, "b", "a", "")
	want(t, "head during the upload", err, ErrNoKey)

	o, err := complete(p1, p9)
	if err != nil {
		t.Fatal(err)
	}
	all := append(bytes.Clone(first), last...)
	if o.Size != int64(len(all)) || !strings.HasSuffix(o.ETag, "-2") || o.Meta["m"] != "v" {
		t.Errorf("the object is %+v", o)
	}
	o, _ = s.Head(ctx, "b", "a", "")
	if got := read(t, s, o, 0, o.Size); !bytes.Equal(got, all) {
		t.Error("the object has other bytes than its parts")
	}
	if got := read(t, s, o, int64(len(first))-3, 6); !bytes.Equal(got, all[len(first)-3:][:6]) {
		t.Error("a range across two parts has other bytes")
	}
	if off, p, err := s.PartOf(ctx, "b", o, 2); err != nil || off != int64(len(first)) || p.Size != 1000 {
		t.Errorf("part 2 is at %d: %+v, %v", off, p, err)
	}
	if again, err := complete(p1, p9); err != nil || again.Data != o.Data {
		t.Errorf("a repeated completion returns %+v, %v", again, err)
	}
	_, err = s.PutPart(ctx, "b", "a", u.ID, Part{Number: 3}, strings.NewReader("x"), nil)
	want(t, "a part of a complete upload", err, ErrNoUpload)

	u, err = s.Begin(ctx, "b", Object{Key: "a"})
	if err != nil {
		t.Fatal(err)
	}
	part(1, last)
	want(t, "abort", s.Abort(ctx, "b", "a", u.ID), nil)
	want(t, "a second abort", s.Abort(ctx, "b", "a", u.ID), ErrNoUpload)
	_, err = s.Parts(ctx, "b", "a", u.ID, 0, 10)
	want(t, "parts of an aborted upload", err, ErrNoUpload)
}
