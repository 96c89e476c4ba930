package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/net/auth"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// site is a cluster, and the Reporter of its backups.
type site struct {
	*Cluster
	t      *testing.T
	demo   client.Pool
	onStep func(label string) // may be nil

	mu    sync.Mutex
	notes string
}

func (s *site) Step(label string, _ int64) func(int) {
	if s.onStep != nil {
		s.onStep(label)
	}
	return func(int) {}
}

func (s *site) Note(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.notes += fmt.Sprintf(format+"\n", args...)
}

// newSite starts a cluster. If objects is not 0, it has a pool "demo" with that many.
func newSite(t *testing.T, objects int) *site {
	testenv.Long(t, "starts clusters, and takes snapshots")
	s := &site{t: t}
	s.Cluster = &Cluster{Client: zephtest.Start(t, 1, 3).Client(), Report: s}
	if objects > 0 {
		s.command("pool create", "name", "demo", "pg_num", "2", "size", "2", "min_size", "1", "application", "app")
		s.demo = must(s.Pool(t.Context(), "demo"))
	}
	for i := range objects {
		s.put(fmt.Sprint("o", i), "old")
	}
	return s
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (s *site) command(name string, pairs ...string) {
	s.t.Helper()
	args := client.Args{}
	for pair := range slices.Chunk(pairs, 2) {
		args[pair[0]] = pair[1]
	}
	s.expect(ask(s.t.Context(), s.Client, name, args, nil), "")
}

// expect checks that err includes a text, or is nil if the text is empty.
func (s *site) expect(err error, text string) {
	s.t.Helper()
	if (err == nil) != (text == "") || err != nil && !strings.Contains(err.Error(), text) {
		s.t.Fatalf("got %v, want %q; notes:\n%s", err, text, s.notes)
	}
}

func (s *site) put(name, data string) {
	must(s.demo.Put(s.t.Context(), name, strings.NewReader(data), client.PutOptions{}))
}

func (s *site) get(pool, name string) string {
	data, _, _ := must(s.Pool(s.t.Context(), pool)).Get(s.t.Context(), name)
	return string(data)
}

func (s *site) lock(dir string) *Directory {
	d := must(s.Lock(dir))
	s.t.Cleanup(d.Unlock)
	return d
}

func (s *site) restore(g *Generation, opt RestoreOptions, text string) {
	s.t.Helper()
	_, err := s.Restore(s.t.Context(), g, opt)
	s.expect(err, text)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func TestKeep(t *testing.T) {
	t.Parallel()
	s, ctx, dir := newSite(t, 4), t.Context(), t.TempDir()
	other := newSite(t, 1).lock(dir)
	foreign := must(other.Create(ctx))
	foreign.FSID = must(s.identify(ctx)).FSID // as if both had one cluster file
	s.expect(foreign.save(), "")
	_, err := s.Lock(dir)
	s.expect(err, "another zeph backup")
	other.Unlock()

	d := s.lock(dir)
	renamed, annotated, oldest, full := must(d.Create(ctx)), must(d.Create(ctx)), must(d.Create(ctx)), must(d.Create(ctx))
	s.expect(errors.Join(os.Rename(renamed.Path, renamed.Path+"-audit"), os.WriteFile(annotated.file("notes"), nil, 0o600)), "")
	if got := must(d.Prune(full, 1, false)); !slices.Equal(got.Removed, []string{oldest.Name, annotated.Name}) ||
		exists(oldest.Path) || len(got.Remaining) != 1 || !exists(got.Remaining[0]) {
		t.Errorf("got %v", got)
	}
	for _, name := range []string{"o0", "o1", "o2"} {
		s.expect(s.demo.Remove(ctx, name), "")
	}
	var last *Generation
	for range 2 { // the second night has lost nothing since the first
		last = must(d.Create(ctx))
		_, err = d.Prune(last, 1, false)
		s.expect(err, "pool demo had 4 objects then, and has 1 now")
		s.expect(open(full.Path).Verify(ctx, s), "")
	}
	must(d.Prune(last, 1, true))
	var left []string
	for _, g := range slices.DeleteFunc(must(List(dir)), (*Generation).IsRemnant) {
		left = append(left, g.ID)
	}
	if !slices.Equal(left, []string{foreign.ID, renamed.ID, last.ID}) || !strings.Contains(s.notes, "notes, which is not part") {
		t.Errorf("%v are left", left)
	}
	_, err = Newest(dir, "")
	s.expect(err, "several clusters")
}

// TestLosses checks that every pool's loss is shown before it is confirmed, and stops a restore of that pool.
func TestLosses(t *testing.T) {
	t.Parallel()
	s, dir := &site{t: t}, t.TempDir()
	var all []*Generation
	for i, sizes := range [][][2]int{ // the objects and bytes of the pools p0 to p4
		{{9, 9}, {9, 9}, {1, 1}, {1, 1}, {9, 9}},
		{{1, 1}, {1, 1}, {9, 9}, {1, 1}, {8, 8}},
		{{1, 1}, {1, 1}, {1, 1}, {1, 9}, {7, 7}},
		{{1, 1}, {1, 1}, {1, 1}, {1, 0}, {6, 6}},
	} {
		m := &Manifest{Name: fmt.Sprint("g", i), ID: fmt.Sprint(i), Sequence: i, Finished: time.Now()}
		for j, size := range sizes {
			p := &Pool{Objects: size[0], Bytes: uint64(size[1])}
			p.ID, p.Name = osdmap.PoolID(j), fmt.Sprint("p", j)
			m.Pools = append(m.Pools, p)
		}
		all = append(all, &Generation{Manifest: m, Path: filepath.Join(dir, m.Name)})
		s.expect(errors.Join(os.Mkdir(all[i].Path, 0o700), all[i].save()), "")
	}
	_, err := (&Directory{path: dir}).Prune(all[3], 2, false)
	for _, text := range []string{"not removed g1, g0,", "p0 had 9 objects", "p1 had 9 objects", "p2 had 9 objects", "p3 had 9 bytes"} {
		s.expect(err, text)
	}
	for pool, text := range map[string]string{"": all[2].Path, "p0": all[0].Path, "p2": all[1].Path, "p3": all[2].Path, "p4": ""} {
		_, err = Newest(dir, pool)
		s.expect(err, text)
	}
	must(Newest(all[3].Path, "p0"))
}

func TestLeftovers(t *testing.T) {
	t.Parallel()
	s, ctx, dir := newSite(t, 2), t.Context(), t.TempDir()
	d := s.lock(dir)
	interrupted, stop := context.WithCancel(ctx)
	s.onStep = func(string) { stop() }
	_, err := d.Create(interrupted)
	if s.expect(err, "canceled"); len(must(List(dir)))+len(must(s.demo.Snaps(ctx))) > 0 {
		t.Fatal("an interrupted backup has left something")
	}
	killed := must(d.begin(ctx, nil))
	s.expect(d.write(ctx, killed), "")
	const lookalike = "backup-0123456789abcdef"
	must(s.demo.CreateSnap(ctx, lookalike, client.SnapOptions{}))
	unknown := filepath.Join(dir, "2020-01-01T000000Z.partial", "demo.tar")
	s.expect(os.MkdirAll(unknown, 0o700), "")
	must(d.Create(ctx))
	if snaps := must(s.demo.Snaps(ctx)); exists(killed.Path) || !exists(unknown) || len(snaps) != 1 || snaps[0].Name != lookalike ||
		!strings.Contains(s.notes, "zeph snap rm demo "+lookalike) || !strings.Contains(s.notes, "rm -r "+filepath.Dir(unknown)) {
		t.Errorf("the snapshots are %v, and the notes:\n%s", snaps, s.notes)
	}
}

func TestRestoreNeverOverwrites(t *testing.T) {
	t.Parallel()
	s, ctx := newSite(t, 3), t.Context()
	g := must(s.lock(t.TempDir()).Create(ctx))
	s.put("o0", "new")
	s.expect(s.demo.Remove(ctx, "o1"), "")
	for _, step := range []struct {
		opt         RestoreOptions
		err, o0, o1 string
	}{
		{RestoreOptions{}, "not empty", "new", ""},
		{RestoreOptions{Pool: "demo", Credentials: true, As: "copy"}, "in use", "new", ""},
		{RestoreOptions{Pool: "demo", As: "copy"}, "", "new", ""},
		{RestoreOptions{Pool: "demo"}, "--overwrite", "new", "old"},
		{RestoreOptions{Pool: "demo", Overwrite: true}, "", "old", "old"},
	} {
		if s.restore(g, step.opt, step.err); s.get("demo", "o0") != step.o0 || s.get("demo", "o1") != step.o1 {
			t.Fatalf("%+v has left %q and %q", step.opt, s.get("demo", "o0"), s.get("demo", "o1"))
		}
	}
	corrupt := bytes.Replace(must(os.ReadFile(g.file("demo.tar"))), []byte(`"name":"o1"`), []byte(`"name":"o?"`), 1)
	s.expect(os.WriteFile(g.file("demo.tar"), corrupt, 0o600), "")
	_, err := s.Restore(ctx, g, RestoreOptions{Pool: "demo"})
	if s.expect(err, "some objects failed"); strings.Contains(err.Error(), "--overwrite") {
		t.Errorf("a corrupt archive gets the advice: %v", err)
	}
}

// TestRestoreContinues interrupts a restore, repeats it from a corrupt generation, and then from an intact one.
func TestRestoreContinues(t *testing.T) {
	t.Parallel()
	old, ctx := newSite(t, 10), t.Context()
	old.command("crush rule create-replicated", "name", "by-osd", "type", "osd")
	old.command("pool set", "name", "demo", "rule", "by-osd", "min_size", "2", "read_lease_interval", "700ms")
	old.command("pool set", "name", "demo", "key", "nodelete", "value", "true")
	old.command("pool quota", "name", "demo", "objects", "100")
	old.command("osd erasure-code-profile set", "name", "e", "profile", "k=2 m=1 crush-failure-domain=osd")
	old.command("pool create", "name", "Cold.1", "profile", "e", "pg_num", "2", "yes", "true")
	old.command("auth get-or-create", "name", "client.app", "key", auth.NewKey().Text(), "mon", "allow r")
	old.command("auth trust", "name", "client.app", "claims", "iss=https://id.example\naud=zeph\nsub=me", "ttl", "1h")
	g := must(old.lock(t.TempDir()).Create(ctx))

	s, opt := newSite(t, 0), RestoreOptions{Credentials: true}
	g.FSID = must(s.identify(ctx)).FSID // as if the new cluster had the old cluster file
	interrupted, stop := context.WithCancel(ctx)
	s.onStep = func(string) { stop() }
	_, err := s.Restore(interrupted, g, opt)
	s.expect(err, "repeat the command")
	if meanwhile := must(s.lock(t.TempDir()).Create(ctx)); len(meanwhile.Pools) > 0 || meanwhile.omission("demo") == nil {
		t.Errorf("a backup has saved %d unfinished pools, and left out %v", len(meanwhile.Pools), meanwhile.Omitted)
	}

	archive := must(os.ReadFile(g.file("demo.tar")))
	s.expect(os.WriteFile(g.file("demo.tar"), bytes.Replace(archive, []byte(`"name":"o3"`), []byte(`"name":"o?"`), 1), 0o600), "")
	s.expect(g.Verify(ctx, s), "demo.tar")
	if s.restore(g, opt, "some objects failed: 1"); !strings.Contains(s.notes, "demo/o3") || s.get("demo", "o9") != "old" {
		t.Errorf("notes:\n%s", s.notes)
	}
	s.expect(os.WriteFile(g.file("demo.tar"), archive, 0o600), "")
	s.restore(g, opt, "")
	s.restore(g, opt, "")

	describe := func(s *site) (all []any) {
		for _, p := range must(s.readPools(ctx)) {
			p.ID, p.RuleID, p.Created, p.Changed = 0, 0, 0, 0
			all = append(all, *p)
		}
		app := find(must(s.readUsers(ctx)), func(e status.AuthEntity) bool { return e.Entity == "client.app" })
		return append(all, app.Key, app.Caps, app.Trust, s.get("demo", "o3"))
	}
	if got, want := describe(s), describe(old); !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	s.command("auth rm", "name", "client.app", "yes", "true")
	s.restore(g, opt, "in use")
}

// FuzzManifest checks that a manifest is either rejected, or is the one that was written.
func FuzzManifest(f *testing.F) {
	m := &Manifest{ID: "1", Pools: []*Pool{{}}, Files: []File{{Name: "demo.tar"}}, Omitted: []Omission{{Pool: "a"}}}
	m.Copies = []Copy{{Pool: 2, Original: 1}}
	f.Add(m.encode())
	f.Fuzz(func(t *testing.T, text []byte) {
		got, err := parseManifest(text)
		if err == nil && got.Omitted == nil { // as if release 0.5 had written it
			got.Omitted = m.Omitted
		}
		if err == nil && got.Copies == nil {
			got.Copies = m.Copies
		}
		if err == nil && !reflect.DeepEqual(got, m) || err != nil && bytes.Equal(text, m.encode()) {
			t.Errorf("got %+v, %v", got, err)
		}
	})
}
