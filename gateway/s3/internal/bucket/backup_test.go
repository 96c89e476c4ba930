package bucket

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// TestChangesDuringBackup changes keys in each way between the snapshot of the index and the export of the data pool,
// and lets the gateway remove their old data. A restored copy must then equal the original.
func TestChangesDuringBackup(t *testing.T) {
	testenv.Long(t, "takes a snapshot, and copies pools")
	t.Parallel()
	cluster, ctx := zephtest.Start(t, 1, 1), t.Context()
	pool, data := cluster.Pool("s3"), cluster.Pool("data")
	s := openVersioned(t, Config{Pool: pool, DataPool: "data"})
	remove := func(key, version string) {
		_, err := s.Delete(ctx, "b", key, version, Conditions{})
		want(t, "delete "+key, err, nil)
	}
	begin := func(key string) (string, Part) {
		u, err := s.Begin(ctx, "b", Object{Key: key})
		want(t, "begin", err, nil)
		p, err := s.PutPart(ctx, "b", key, u.ID, Part{Number: 1}, strings.NewReader("part"), nil)
		want(t, "part", err, nil)
		return u.ID, p
	}
	put(t, s, "promoted", large("first"))
	put(t, s, "gone", "inline")
	last := map[string]Object{}
	for _, key := range []string{"promoted", "gone", "pruned", "marked"} {
		last[key] = put(t, s, key, large(key))
	}
	put(t, s, "pruned", "stays")
	setVersioning(t, s, Suspended)
	for _, key := range []string{"same", "large", "inline", "completed", "lost"} {
		last[key] = put(t, s, key, large(key))
	}
	upload(t, s, "parts", "old parts")
	completed, part := begin("completed")
	aborted, _ := begin("aborted")
	waitClean(t, s)
	_, err := pool.CreateSnap(ctx, "backup", client.SnapOptions{})
	want(t, "snapshot", err, nil)

	put(t, s, "large", large("new"))
	put(t, s, "inline", "new")
	upload(t, s, "parts", "new parts")
	_, err = s.Complete(ctx, "b", "completed", completed, []Part{part}, Conditions{}, nil)
	want(t, "complete", err, nil)
	want(t, "abort", s.Abort(ctx, "b", "aborted", aborted), nil)
	for _, key := range []string{"promoted", "gone", "pruned", "marked"} {
		remove(key, last[key].Version)
	}
	first, err := s.Head(ctx, "b", "gone", "")
	want(t, "head", err, nil)
	remove("gone", first.Version)
	remove("marked", "")
	waitClean(t, s)

	snap, _ := pool.Snap(ctx, "backup")
	copied, copiedData := cluster.Pool("copy"), cluster.Pool("copy-data")
	for from, to := range map[client.Pool]client.Pool{snap: copied, data: copiedData} {
		var archive bytes.Buffer
		isNew := func(_, name string) bool { return from == data && strings.HasSuffix(name, ".large") } // the export missed it
		_, err := from.Export(ctx, &archive, client.ArchiveOptions{Exclude: isNew})
		want(t, "export", err, nil)
		_, err = to.Import(ctx, &archive, client.ImportOptions{})
		want(t, "import", err, nil)
	}
	original := describeAll(t, pool)
	b, _ := data.Namespace("b")
	want(t, "lose data", b.Remove(ctx, last["lost"].Data), nil)
	saved, err := os.Create(filepath.Join(t.TempDir(), "data"))
	want(t, "create", err, nil)
	defer saved.Close()
	var changes bytes.Buffer
	summary, err := SaveChanges(ctx, pool, SaveOptions{"backup", &changes, saved, func(_ context.Context, e *Entry, lost bool) error {
		if lost != (e.Key == "lost") {
			t.Errorf("%v: lost is %t", e, lost)
		}
		return nil
	}})
	if err != nil || summary.Overwritten != 5 || summary.Deleted != 4 {
		t.Fatalf("got %+v, %v:\n%s", summary, err, &changes)
	}
	want(t, "bind", Bind(ctx, copied, "data", "copy-data", false), nil)
	want(t, "apply without data", ApplyChanges(ctx, copied, nil, bytes.NewReader(changes.Bytes()), nil), nil)
	if r, err := Restore(ctx, copied, RestoreOptions{}); err != nil || r.Missing == 0 {
		t.Fatalf("without the saved data, got %+v, %v", r, err)
	}
	for attempt := range 3 {
		if attempt == 2 { // a repeated restore must leave later writes alone
			later := openVersioned(t, Config{Pool: copied})
			put(t, later, "gone", "back")
			put(t, later, "large", large("later"))
			want(t, "close", later.Close(), nil)
			original = describeAll(t, copied)
		}
		want(t, "apply", ApplyChanges(ctx, copied, nil, bytes.NewReader(changes.Bytes()), saved), nil)
		r, err := Restore(ctx, copied, RestoreOptions{DropUnreferenced: true})
		if got := describeAll(t, copied); err != nil || r.Missing > 0 || !slices.Equal(got, original) {
			t.Fatalf("%+v, %v: got\n%s\nwant\n%s", r, err, strings.Join(got, "\n"), strings.Join(original, "\n"))
		}
	}
}

// TestBackupWithoutData checks that missing data is a loss unless the original of a copy has removed it, and that a
// bucket needs its data pool only for the objects that have data in it.
func TestBackupWithoutData(t *testing.T) {
	testenv.Long(t, "takes snapshots, and copies a pool")
	t.Parallel()
	cluster, ctx := zephtest.Start(t, 1, 1), t.Context()
	pool, data, copied := cluster.Pool("s3"), cluster.Pool("data"), cluster.Pool("copy")
	s := openVersioned(t, Config{Pool: pool, DataPool: "data"})
	put(t, s, "inline", "small")
	o := put(t, s, "large", large("large"))
	want(t, "close", s.Close(), nil)
	var archive bytes.Buffer
	_, err := pool.Export(ctx, &archive, client.ArchiveOptions{})
	want(t, "export", err, nil)
	_, err = copied.Import(ctx, &archive, client.ImportOptions{})
	want(t, "import", err, nil)
	saved, err := os.Create(filepath.Join(t.TempDir(), "data"))
	want(t, "create", err, nil)
	defer saved.Close()
	save := func(p client.Pool, snap string, isLost bool) {
		t.Helper()
		_, err := p.CreateSnap(ctx, snap, client.SnapOptions{})
		want(t, "snapshot", err, nil)
		_, err = SaveChanges(ctx, p, SaveOptions{snap, new(bytes.Buffer), saved, func(_ context.Context, e *Entry, lost bool) error {
			if lost != (isLost && e.Key == "large") {
				t.Errorf("%s: %v: lost is %t", snap, e, lost)
			}
			return nil
		}})
		want(t, "save", err, nil)
	}
	removeDataPool := func() {
		reply, err := pool.Client().MonCommand(ctx, "pool rm", client.Args{"name": "data", "name2": "data", "yes": "true"})
		want(t, "remove the data pool", err, nil)
		_, err = pool.Client().Map(ctx, client.MapOptions{AtLeast: reply.Epoch})
		want(t, "map", err, nil)
	}
	b, _ := data.Namespace("b")
	want(t, "remove data", b.Remove(ctx, o.Data), nil)
	save(copied, "borrowed", false)
	removeDataPool()
	cluster.Pool("data")
	save(pool, "recreated", true)
	save(copied, "recreated", true)

	removeDataPool()
	_, err = Restore(ctx, pool, RestoreOptions{DropMissing: true})
	want(t, "restore with data", err, client.ErrNoPool)
	s = openVersioned(t, Config{Pool: pool})
	_, err = s.Delete(ctx, "b", "large", o.Version, Conditions{})
	want(t, "delete", errors.Join(err, s.Close()), nil)
	if r, err := Restore(ctx, pool, RestoreOptions{}); err != nil || r.Versions != 1 || r.Missing != 0 {
		t.Errorf("got %+v, %v", r, err)
	}
}

// describeAll returns every version and upload of a pool, with the start of its data.
func describeAll(t *testing.T, pool client.Pool) (all []string) {
	lines := make(chan string, 100)
	_, err := Walk(t.Context(), pool, func(_ context.Context, s *Store, e *Entry) error {
		lines <- fmt.Sprintf("%v %t %v %.20q", e, e.Latest, e.Modified, read(t, s, e.Object, 0, e.Size))
		return nil
	})
	want(t, "walk", err, nil)
	for close(lines); len(lines) > 0; {
		all = append(all, <-lines)
	}
	return slices.Sorted(slices.Values(all))
}
