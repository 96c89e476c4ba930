package client_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cespare/xxhash/v2"

	"zeph/pkg/client"
	"zeph/zephtest"
)

func noise(n int) []byte {
	data := make([]byte, n)
	rand.NewChaCha8([32]byte{byte(n)}).Read(data)
	return data
}

func mustPut(t *testing.T, p client.Pool, name string, data []byte) {
	t.Helper()
	_, err := p.Put(t.Context(), name, bytes.NewReader(data), client.PutOptions{})
	expect(t, err, nil)
}

func mustApply(t *testing.T, p client.Pool, name string, w *client.Write) {
	t.Helper()
	_, err := p.Apply(t.Context(), name, w)
	expect(t, err, nil)
}

// setEach sets n omap entries or attributes.
func setEach(t *testing.T, p client.Pool, name string, n int, value []byte, set func(*client.Write, string, []byte) *client.Write) {
	t.Helper()
	for first := 0; first < n; first += 1000 {
		w := new(client.Write)
		for i := first; i < min(first+1000, n); i++ {
			set(w, fmt.Sprintf("%05d", i), value)
		}
		mustApply(t, p, name, w)
	}
}

// described returns all that an archive must keep of each object, read without the code under test.
func described(t *testing.T, pool client.Pool) map[string]string {
	t.Helper()
	all := make(map[string]string)
	for listed, listErr := range pool.List(t.Context(), client.ListOptions{AllNamespaces: true}) {
		p, nsErr := pool.Namespace(listed.Namespace)
		data, omap := xxhash.New(), xxhash.New()
		info, getErr := p.GetTo(t.Context(), listed.Name, data)
		attrs, err := p.Xattrs(t.Context(), listed.Name)
		for row, rowErr := range p.Omap(t.Context(), listed.Name, "") {
			fmt.Fprintf(omap, "%q %q", row.Key, row.Value)
			err = errors.Join(err, rowErr)
		}
		expect(t, errors.Join(listErr, nsErr, getErr, err), nil)
		info.Version = client.Version{}
		all[listed.Namespace+"|"+listed.Name] = fmt.Sprint(info, data.Sum64(), omap.Sum64(), xxhash.Sum64(fmt.Append(nil, attrs)))
	}
	return all
}

func expectObjects(t *testing.T, p client.Pool, want map[string]string) {
	t.Helper()
	if got := described(t, p); !maps.Equal(got, want) {
		t.Fatalf("pool %s has\n%q\nwant\n%q", p.Name(), got, want)
	}
}

func exported(t *testing.T, p client.Pool) []byte {
	t.Helper()
	var b bytes.Buffer
	_, err := p.Export(t.Context(), &b, client.ArchiveOptions{})
	expect(t, err, nil)
	return b.Bytes()
}

// imported imports an archive, continuing after failures, and returns the counts and all errors as text.
func imported(ctx context.Context, p client.Pool, archive []byte, opt client.ImportOptions) string {
	var failures []error
	opt.Done = func(err error) error { failures = append(failures, err); return nil }
	r, err := p.Import(ctx, bytes.NewReader(archive), opt)
	return fmt.Sprintf("restored %d, identical %d, skipped %d, failed %d: %v", r.Objects, r.Identical, r.Skipped, r.Failed,
		errors.Join(append(failures, err)...))
}

func expectText(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Fatalf("got %q, want it to contain %q", got, part)
		}
	}
}

func TestArchiveKeepsEverything(t *testing.T) {
	t.Parallel()
	c, ctx := zephtest.Start(t, 1, 3), t.Context()
	src := c.Pool("demo")
	tenant, err := src.Namespace("../tenant")
	expect(t, err, nil)
	for i := range 100 {
		mustPut(t, src, fmt.Sprint("small/", i), noise(i))
	}
	mustPut(t, src, "small", noise(client.PieceSize))
	mustPut(t, tenant, "striped", noise(client.PieceSize+1))
	setEach(t, tenant, "striped", 2500, noise(500), (*client.Write).SetOmap)
	mustApply(t, src, "log", new(client.Write).Append(noise(13<<20)))
	mustApply(t, src, "\x00/../sparse\n", new(client.Write).WriteAt(1<<20+1, []byte("x")).Truncate(3<<20))
	// These attributes take several writes, and together with zeph.kind they use up the limit of 64 KiB.
	setEach(t, src, "attrs", 1100, noise(54), (*client.Write).SetXattr)
	mustApply(t, src, "attrs", new(client.Write).SetXattr("z", noise(64<<10-1100*59-len("z"+"zeph.kindplain"))))
	want := described(t, src)
	snap := takeSnap(t, src, "monday")
	mustPut(t, src, "later", nil)
	archive := exported(t, snap)

	for _, dst := range []client.Pool{c.Pool("copy"), c.ErasurePool("coded", 2, 1)} {
		expectText(t, imported(ctx, dst, archive[:len(archive)/2], client.ImportOptions{}), "truncated")
		part := described(t, dst)
		for name := range part {
			expectText(t, part[name], want[name])
		}
		expectText(t, imported(ctx, dst, archive, client.ImportOptions{}),
			fmt.Sprintf("restored %d, identical %d, skipped 0, failed 0: <nil>", len(want)-len(part), len(part)))
		expectObjects(t, dst, want)
		mustApply(t, dst, "log", new(client.Write).Append([]byte("it is still unstriped")))
	}
}

// TestExportOrderIsStable checks that new objects do not reorder the others, which would defeat deduplication.
func TestExportOrderIsStable(t *testing.T) {
	t.Parallel()
	p := zephtest.Start(t, 1, 3).Pool("demo")
	oldNames := regexp.MustCompile(`"name":"old\d+"`)
	for i := range 60 {
		mustPut(t, p, fmt.Sprint("old", i), nil)
	}
	before := oldNames.FindAllString(string(exported(t, p)), -1)
	for i := range 10 {
		mustPut(t, p, fmt.Sprint("new", i), nil)
	}
	if after := oldNames.FindAllString(string(exported(t, p)), -1); len(before) != 60 || !slices.Equal(before, after) {
		t.Errorf("the order was %s, and is %s", before, after)
	}
}

func TestImportOverExistingObjects(t *testing.T) {
	t.Parallel()
	c, ctx := zephtest.Start(t, 1, 3), t.Context()
	p := c.Pool("demo")
	p.Client().SetPiece(1000)
	for name, size := range map[string]int{"data": 10, "attr": 10, "omap": 5000, "same": 5000, "shrunk": 5000, "grown": 10} {
		mustPut(t, p, name, noise(size))
	}
	want, archive, snap := described(t, p), exported(t, p), takeSnap(t, p, "monday")
	mustPut(t, p, "data", []byte("0123456789"))
	mustApply(t, p, "attr", new(client.Write).SetXattr("k", nil))
	mustApply(t, p, "omap", new(client.Write).SetOmap("k", nil))
	mustPut(t, p, "shrunk", noise(10))
	mustPut(t, p, "grown", noise(5000))
	changed := described(t, p)
	changes, err := p.Diff(ctx, snap, client.DiffOptions{})
	expectText(t, fmt.Sprint(changes, err), "[{ attr false false 10 10 [attributes]} { data false false 10 10 [data]} "+
		"{ grown false false 10 5000 [data]} { omap false false 5000 5000 [omap]} { shrunk false false 5000 10 [data]}] <nil>")

	expectText(t, imported(ctx, p, archive, client.ImportOptions{}), "restored 0, identical 1, skipped 0, failed 5",
		"demo/attr: exists, and differs in its attributes", "demo/omap: exists, and differs in its omap")
	expectText(t, imported(ctx, p, archive, client.ImportOptions{SkipExisting: true}), "restored 0, identical 0, skipped 6, failed 0: <nil>")
	expectObjects(t, p, changed)

	expectText(t, imported(ctx, p, archive, client.ImportOptions{Overwrite: true}), "restored 5, identical 1, skipped 0, failed 0: <nil>")
	expectObjects(t, p, want)
	left, err := p.GC(ctx, client.GCOptions{DryRun: true})
	expectText(t, fmt.Sprint(left, err), "{0 0 0 0 0} <nil>")

	// The versions now differ from the snapshot's, but the content does not.
	expect(t, p.Remove(ctx, "same"), nil)
	mustPut(t, p, "new", nil)
	changes, err = p.Diff(ctx, snap, client.DiffOptions{})
	expectText(t, fmt.Sprint(changes, err), "[{ new true false 0 0 []} { same false true 5000 0 []}] <nil>")
}

// TestImportAfterCrash checks that an import replaces an object that an earlier one left incomplete, but only if nobody
// has written to it since.
func TestImportAfterCrash(t *testing.T) {
	t.Parallel()
	c, ctx := zephtest.Start(t, 1, 3), t.Context()
	src, dst := c.Pool("demo"), c.Pool("copy")
	for _, name := range []string{"untouched", "touched"} {
		setEach(t, src, name, 1500, nil, (*client.Write).SetOmap)
		expect(t, dst.ImportHalf(ctx, name), nil)
	}
	mustApply(t, dst, "touched", new(client.Write).SetOmap("mine", nil))
	_, err := dst.Export(ctx, io.Discard, client.ArchiveOptions{})
	expectText(t, fmt.Sprint(err), "copy/untouched: an interrupted import left it incomplete")

	expectText(t, imported(ctx, dst, exported(t, src), client.ImportOptions{}), "restored 1, identical 0, skipped 0, failed 1", "copy/touched: exists")
	expectText(t, described(t, dst)["|untouched"], described(t, src)["|untouched"])
}

func TestImportKeepsObjectThatCannotBeReplaced(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	src, dst := c.Pool("demo"), c.ErasurePool("coded", 2, 1)
	setEach(t, src, "x", 150, noise(60_000), (*client.Write).SetOmap)
	mustPut(t, dst, "x", []byte("old"))
	want := described(t, dst)
	expectText(t, imported(t.Context(), dst, exported(t, src), client.ImportOptions{Overwrite: true}), "failed 1", "use a replicated pool")
	expectObjects(t, dst, want)
}

// TestRepeatedImportAtQuota checks that objects that are already there need no space.
func TestRepeatedImportAtQuota(t *testing.T) {
	t.Parallel()
	c, ctx := zephtest.Start(t, 1, 3), t.Context()
	p := c.Pool("demo")
	mustPut(t, p, "a", []byte("data"))
	archive := exported(t, p)
	reachQuota(t, c, p)
	expectText(t, imported(ctx, p, archive, client.ImportOptions{}), "restored 0, identical 1, skipped 0, failed 0: <nil>")
}

// writerFunc calls a function before each write.
type writerFunc struct {
	bytes.Buffer
	before func()
}

func (w *writerFunc) Write(b []byte) (int, error) { w.before(); return w.Buffer.Write(b) }

// TestExportOfStreamedObject replaces an object that is too large to be buffered while it is being exported.
func TestExportOfStreamedObject(t *testing.T) {
	t.Parallel()
	c, ctx := zephtest.Start(t, 1, 3), t.Context()
	src, dst := c.Pool("demo"), c.Pool("copy")
	src.Client().SetPiece(512 << 10) // so that not all chunks are in flight at once
	mustPut(t, src, "x", noise(33<<20))
	w := new(writerFunc)
	w.before = func() {
		w.before = func() {}
		mustPut(t, src, "x", noise(33<<20+1))
	}
	_, err := src.Export(ctx, w, client.ArchiveOptions{})
	expect(t, err, nil)
	if !bytes.Contains(w.Bytes(), []byte(`"kind":"retracted"`)) {
		t.Fatal("the export did not notice the replacement")
	}
	corrupt := bytes.Clone(w.Bytes())
	corrupt[len(corrupt)-1<<20]++
	expectText(t, imported(ctx, dst, corrupt, client.ImportOptions{}), "restored 0", "demo/x: the archive is corrupt")
	left, err := dst.GC(ctx, client.GCOptions{DryRun: true})
	expectText(t, fmt.Sprint(left, err), "{0 0 0 0 0} <nil>")

	expectText(t, imported(ctx, dst, w.Bytes(), client.ImportOptions{}), "restored 1, identical 0, skipped 0, failed 0: <nil>")
	expectObjects(t, dst, described(t, src))
}

// TestExportOfBusyObject checks that an object that changes all the time, and whose omap needs several pages, is
// exported as of one version.
func TestExportOfBusyObject(t *testing.T) {
	t.Parallel()
	c, ctx := zephtest.Start(t, 1, 3), t.Context()
	src, dst := c.Pool("demo"), c.Pool("copy")
	setEach(t, src, "x", 3000, nil, (*client.Write).SetOmap)
	stamp := func(i int) error {
		n := fmt.Appendf(nil, "%09d", i)
		_, err := src.Apply(ctx, "x", new(client.Write).WriteAt(0, n).SetXattr("n", n).SetOmap("00000", n).SetOmap("99999", n))
		return err
	}
	expect(t, stamp(0), nil)
	busy, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		for i := 1; busy.Err() == nil && stamp(i) == nil; i++ {
		}
	}()
	for range 3 {
		expectText(t, imported(ctx, dst, exported(t, src), client.ImportOptions{Overwrite: true}), "failed 0: <nil>")
		data, _, dataErr := dst.Get(ctx, "x")
		attr, attrErr := dst.GetXattr(ctx, "x", "n")
		first, firstErr := dst.GetOmap(ctx, "x", "00000")
		last, lastErr := dst.GetOmap(ctx, "x", "99999")
		expect(t, errors.Join(dataErr, attrErr, firstErr, lastErr), nil)
		expectText(t, fmt.Sprintf("%s%s%s", attr, first, last), strings.Repeat(string(data), 3))
	}
}

// TestLostChunk checks that an export records an object that it cannot read, and that an import repairs it.
func TestLostChunk(t *testing.T) {
	t.Parallel()
	c, ctx := zephtest.Start(t, 1, 3), t.Context()
	p := c.Pool("demo")
	p.Client().SetPiece(1000)
	mustPut(t, p, "broken", noise(5000))
	mustPut(t, p, "fine", noise(5000))
	want, archive := described(t, p), exported(t, p)
	expect(t, p.LoseChunk(ctx, "broken"), nil)

	var b bytes.Buffer
	_, err := p.Export(ctx, &b, client.ArchiveOptions{Done: func(error) error { return nil }})
	expect(t, err, client.ErrIncomplete)
	expectText(t, imported(ctx, c.Pool("copy"), b.Bytes(), client.ImportOptions{}), "restored 1", "demo/broken: the export left it out")

	expectText(t, imported(ctx, p, archive, client.ImportOptions{}), "failed 1", "exists, but is unreadable")
	expectText(t, imported(ctx, p, archive, client.ImportOptions{Overwrite: true}), "restored 1, identical 1")
	expectObjects(t, p, want)
}
