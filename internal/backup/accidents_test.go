package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/net/auth"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// fake writes a generation without pools, whose name and id are its day and its sequence number.
func fake(dir string, day, sequence int, omitted ...Omission) *Generation {
	name, date := fmt.Sprintf("day%d-%d", day, sequence), time.Date(2026, 1, day, 0, 0, 0, 0, time.UTC)
	m := &Manifest{Name: name, ID: name, Sequence: sequence, Started: date, Finished: date, Omitted: omitted}
	g := &Generation{Manifest: m, Path: filepath.Join(dir, name)}
	return must(g, errors.Join(os.Mkdir(g.Path, 0o700), g.save()))
}

func TestOrder(t *testing.T) {
	t.Parallel()
	const disagree = "dates and sequence numbers disagree"
	for name, c := range map[string]struct {
		days, numbers         []int // the last one is the new generation
		newest, prune, remove string
	}{
		"in order":          {[]int{1, 2, 3}, []int{1, 2, 3}, "", "", "day1-1"},
		"copied":            {[]int{7, 8, 5, 6}, []int{1, 2, 5, 6}, disagree, disagree, ""},
		"the next night":    {[]int{7, 8, 5, 6, 9}, []int{1, 2, 5, 6, 7}, "", disagree, ""},
		"two nights later":  {[]int{8, 6, 9, 10}, []int{2, 6, 7, 8}, "", "", "day6-6 day8-2"},
		"a clock was ahead": {[]int{1, 30, 3, 4}, []int{1, 2, 3, 4}, disagree, disagree, ""},
		"a clock is behind": {[]int{5, 6, 1}, []int{1, 2, 3}, disagree, disagree, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s, dir := &site{t: t}, t.TempDir()
			var last *Generation
			for i, day := range c.days {
				last = fake(dir, day, c.numbers[i])
			}
			_, err := Newest(dir, "")
			s.expect(err, c.newest)
			pruned, err := (&Directory{path: dir}).Prune(last, 2, true)
			s.expect(err, c.prune)
			if strings.Join(pruned.Removed, " ") != c.remove || len(must(List(dir))) != len(c.days)-len(pruned.Removed) {
				t.Errorf("removed %q, want %q", pruned.Removed, c.remove)
			}
		})
	}
}

func TestKeepCountsCompleteGenerations(t *testing.T) {
	t.Parallel()
	s, d := &site{t: t}, &Directory{path: t.TempDir()}
	oldest := fake(d.path, 1, 1)
	fake(d.path, 2, 2)
	_, err := d.Prune(fake(d.path, 3, 3, Omission{Pool: "demo"}), 1, true)
	s.expect(err, "pool demo is left out")
	pruned := must(d.Prune(fake(d.path, 4, 4, Omission{Pool: "demo", Excluded: true}), 2, false))
	if !slices.Equal(pruned.Removed, []string{oldest.Name}) {
		t.Errorf("removed %q", pruned.Removed)
	}
}

func TestRemove(t *testing.T) {
	t.Parallel()
	s, dir := &site{t: t, Cluster: new(Cluster)}, t.TempDir()
	other, doomed, link := fake(dir, 1, 1), fake(dir, 2, 2), filepath.Join(dir, "latest")
	doomed.Name = doomed.Started.Format(nameLayout)
	doomed.Pools = []*Pool{{Pool: status.Pool{Name: "demo"}}}
	s.expect(errors.Join(doomed.add("demo.tar", false, func(io.Writer) error { return nil }), doomed.save()), "")
	s.expect(os.Rename(doomed.Path, filepath.Join(dir, doomed.Name)), "")
	doomed.Path = filepath.Join(dir, doomed.Name)
	strays := []string{".DS_Store", "._demo.tar", "@eaDir", "demo.s3-data"}
	for _, name := range strays {
		s.expect(os.MkdirAll(filepath.Join(doomed.file(name), "demo.tar"), 0o700), "")
	}
	s.expect(os.Symlink(doomed.Path, link), "")
	for path, text := range map[string]string{dir: "not a generation", link + "/": "linked"} {
		_, err := Removable(path)
		s.expect(err, text)
	}
	var result Removal
	g, d := must(Removable(doomed.Path)), s.lock(dir)
	s.expect(g.Remove(s, &result), "another zeph backup")
	d.Unlock()
	s.expect(g.Remove(s, &result), "")
	if exists(doomed.Path) || must(Newest(dir, "")).ID != other.ID {
		t.Error("the wrong generation is gone")
	}
	remnant := open(doomed.Path + partialSuffix)
	for i, name := range strays {
		strays[i] = remnant.file(name)
	}
	if !slices.Equal(result.Remaining, strays) || !remnant.IsRemnant() {
		t.Errorf("%q remain", result.Remaining)
	}
}

// TestCopies checks when the loss of a pool that was restored beside its original keeps a generation.
func TestCopies(t *testing.T) {
	t.Parallel()
	pool := func(id osdmap.PoolID, name string, objects int) *Pool {
		return &Pool{Pool: status.Pool{ID: id, Name: name}, Objects: objects}
	}
	for name, c := range map[string]struct {
		original, copy int // their objects in the earlier generation
		now            *Pool
		held           bool
	}{
		"intact":            {8, 8, pool(1, "demo", 4), false},
		"renamed":           {8, 8, pool(1, "other", 8), false},
		"recreated":         {8, 8, pool(3, "demo", 8), true},
		"emptied":           {8, 2, pool(1, "demo", 3), true},
		"the copy had more": {2, 8, pool(1, "demo", 2), true},
	} {
		m := &Manifest{Pools: []*Pool{pool(1, "demo", c.original), pool(2, "yesterday", c.copy)}, Copies: []Copy{{2, 1}}}
		later := &Manifest{Pools: []*Pool{c.now}}
		if lost := lostIn(later, m.irreplaceable(later)); strings.Contains(fmt.Sprint(lost), "yesterday") != c.held {
			t.Errorf("%s: the losses are %q", name, lost)
		}
	}
}

// TestRemovedCopy backs up copies from this cluster and from another one, whose pool has the same id.
func TestRemovedCopy(t *testing.T) {
	t.Parallel()
	s, ctx, dir := newSite(t, 2), t.Context(), t.TempDir()
	d := s.lock(dir)
	own, foreign := must(s.lock(t.TempDir()).Create(ctx)), must(newSite(t, 2).lock(t.TempDir()).Create(ctx))
	s.restore(own, RestoreOptions{Pool: "demo", As: "yesterday"}, "")
	must(d.Create(ctx))
	s.expect(s.RemovePool(ctx, "yesterday"), "")
	s.restore(foreign, RestoreOptions{Pool: "demo", As: "visitor"}, "")
	last := must(d.Create(ctx))
	must(Newest(dir, ""))
	_, err := Newest(dir, "yesterday")
	s.expect(err, "pool yesterday had 2 objects")
	if pruned := must(d.Prune(last, 1, false)); len(pruned.Removed) != 1 {
		t.Errorf("got %+v", pruned)
	}

	s.expect(s.RemovePool(ctx, "visitor"), "")
	s.restore(own, RestoreOptions{Pool: "demo", As: "successor"}, "")
	s.command("pool rename", "name", "demo", "to", "retired", "yes", "true")
	s.command("pool rename", "name", "successor", "to", "demo", "yes", "true")
	last = must(d.Create(ctx))
	_, err = d.Prune(last, 1, false)
	if s.expect(err, "pool visitor had 2 objects"); last.Copies != nil {
		t.Errorf("%v count as copies", last.Copies)
	}
}

func (s *site) status() (now status.Status) {
	s.expect(ask(s.t.Context(), s.Client, "status", nil, &now), "")
	return now
}

func (s *site) poolNames() (names []string) {
	for _, p := range must(s.readPools(s.t.Context())) {
		names = append(names, p.Name)
	}
	return names
}

// TestOmissions leaves out a pool that is being restored, and one that is removed during the backup.
func TestOmissions(t *testing.T) {
	t.Parallel()
	s, ctx, dir := newSite(t, 2), t.Context(), t.TempDir()
	d := s.lock(dir)
	s.command("pool create", "name", "marked", "pg_num", "1", "application", "restoring:0123456789abcdef")
	s.command("pool create", "name", "doomed", "pg_num", "1")
	s.onStep = func(label string) {
		if label == "exporting pool doomed" {
			s.expect(s.RemovePool(ctx, "doomed"), "")
		}
	}
	g := open(must(d.Create(ctx)).Path)
	s.expect(g.CheckComplete(), "pool marked is left out: a restore")
	s.expect(g.CheckComplete(), "pool doomed is left out")
	s.expect(g.checkOwned(g.Name), "")
	if len(g.Pools) != 1 || g.Pools[0].Objects != 2 || s.status().BackupAge != nil {
		t.Errorf("the pools are %v, and the age is %v", g.Pools, s.status().BackupAge)
	}
	s.restore(g, RestoreOptions{}, "pool marked was left out")
	s.restore(g, RestoreOptions{Pool: "marked"}, "because a restore")

	s.expect(must(d.Create(ctx, "marked")).CheckComplete(), "")
	if s.status().BackupAge == nil {
		t.Error("a backup with an excluded pool does not count")
	}
	_, err := s.Unfinished(ctx, []string{"demo"})
	s.expect(err, "no unfinished restore")
	for _, p := range must(s.Unfinished(ctx, nil)) {
		s.expect(s.Abandon(ctx, p), "")
	}
	if g := must(d.Create(ctx)); len(g.Pools) != 2 || g.Omitted != nil {
		t.Errorf("after abandon, %v are left out", g.Omitted)
	}
}

// TestRestoreAs checks that a copy takes only its own pool of its own generation.
func TestRestoreAs(t *testing.T) {
	t.Parallel()
	s, ctx := newSite(t, 3), t.Context()
	s.command("pool create", "name", "other", "pg_num", "1")
	s.command("pool create", "name", "empty", "pg_num", "1")
	must(must(s.Pool(ctx, "other")).Put(ctx, "x", strings.NewReader("x"), client.PutOptions{}))
	d := s.lock(t.TempDir())
	monday := must(d.Create(ctx))
	s.expect(s.demo.Remove(ctx, "o2"), "")
	tuesday := must(d.Create(ctx))

	const occupied = "is not a copy"
	s.restore(monday, RestoreOptions{Pool: "demo", As: "other", Overwrite: true}, occupied)
	s.restore(monday, RestoreOptions{Pool: "demo", As: "empty"}, "")
	s.restore(tuesday, RestoreOptions{Pool: "demo", As: "empty"}, occupied)
	s.restore(monday, RestoreOptions{Pool: "other", As: "empty"}, occupied)
	restored := must(s.Pool(ctx, "empty"))
	must(restored.Put(ctx, "extra", strings.NewReader("x"), client.PutOptions{}))
	s.expect(restored.Remove(ctx, "o0"), "")
	s.restore(monday, RestoreOptions{Pool: "demo", As: "empty"}, "")
	if s.get("empty", "o0") != "old" {
		t.Error("a repeated restore has not added the missing object")
	}
	for _, marker := range []string{"restoring:" + monday.ID, fmt.Sprint("restoring:", monday.ID, ",from=", s.demo.ID())} {
		s.command("pool set", "name", "empty", "application", marker)
		s.restore(monday, RestoreOptions{Pool: "other", As: "empty"}, "holds another restore")
	}
	s.restore(monday, RestoreOptions{Pool: "demo", As: "empty"}, "")
}

// TestChecksBeforeWriting gives the last pool of a generation a problem, and checks that no pool is created.
func TestChecksBeforeWriting(t *testing.T) {
	t.Parallel()
	old, s, ctx := newSite(t, 3), newSite(t, 0), t.Context()
	old.command("pool create", "name", "last", "pg_num", "1")
	d := old.lock(t.TempDir())
	earlier, path := must(d.Create(ctx)), must(d.Create(ctx)).Path
	for text, change := range map[string]func(*Generation, *Pool){
		"has 3 usable hosts": func(_ *Generation, p *Pool) { p.Size, p.MinSize = 7, 4 },
		"has 0 usable racks": func(_ *Generation, p *Pool) {
			p.Rule, p.RuleSteps = "racks", []string{"take default", "chooseleaf firstn 0 type rack", "emit"}
		},
		"rule custom does not exist": func(_ *Generation, p *Pool) { p.Rule, p.RuleSteps = "custom", nil },
		"cannot be created":          func(_ *Generation, p *Pool) { p.PGNum = 1 << 17 },
		"mon_max_pg_per_osd allows":  func(_ *Generation, p *Pool) { p.PGNum = 250 },
		"restore from " + earlier.Path: func(g *Generation, p *Pool) {
			g.Files[slices.IndexFunc(g.Files, func(f File) bool { return f.Name == p.Archive() })].Sum = "0"
		},
	} {
		g := open(path)
		change(g, g.poolNamed("last"))
		s.restore(g, RestoreOptions{}, text)
	}
	g := open(path)
	s.expect(os.Truncate(g.file("last.tar"), 10), "")
	s.restore(g, RestoreOptions{}, "has 10 bytes")
	old.put("o0", "new")
	alone := &Generation{Manifest: g.Manifest, Path: filepath.Join(t.TempDir(), g.Name)}
	s.expect(os.CopyFS(alone.Path, os.DirFS(path)), "")
	s.restore(alone, RestoreOptions{}, "has 10 bytes")
	s.expect(os.Truncate(alone.file("demo.tar"), alone.archiveSize(alone.poolNamed("demo"))-1), "")
	old.restore(alone, RestoreOptions{Pool: "demo", Overwrite: true}, "nothing was changed")
	s.expect(os.Remove(alone.file("demo.tar")), "")
	s.restore(alone, RestoreOptions{Pool: "demo", As: "copy"}, "add --partial")
	if old.get("demo", "o0") != "new" {
		t.Error("a truncated archive has replaced an object")
	}
	if names := s.poolNames(); names != nil {
		t.Fatalf("the pools %q were created", names)
	}

	s.command("pool create", "name", "demo", "pg_num", "1")
	s.command("pool quota", "name", "demo", "objects", "2")
	s.restore(g, RestoreOptions{}, "quota of pool demo")
	s.command("pool quota", "name", "demo", "objects", "0")
	s.onStep = func(label string) {
		if label == "restoring pool last" {
			s.expect(must(s.Pool(ctx, "demo")).Remove(ctx, "o0"), "")
		}
	}
	s.restore(g, RestoreOptions{Partial: true}, "pool demo has 2 objects, but the manifest lists 3")
	s.restore(earlier, RestoreOptions{}, "zeph pool rm demo demo")
}

// TestCredentialsOfBothClusters restores into a cluster that has users of its own, and rejects the caps of an old one.
func TestCredentialsOfBothClusters(t *testing.T) {
	t.Parallel()
	old, s, ctx := newSite(t, 1), newSite(t, 0), t.Context()
	for site, names := range map[*site]string{old: "client.s3 client.app client.old", s: "client.s3 client.web client.new"} {
		for name := range strings.FieldsSeq(names) {
			site.command("auth get-or-create", "name", name, "key", auth.NewKey().Text(), "mon", "allow r")
		}
	}
	g, saved, live := must(old.lock(t.TempDir()).Create(ctx)), must(old.readUsers(ctx)), must(s.readUsers(ctx))
	userNamed(saved, "client.old").Caps["osd"] = "allow r pool=*"
	text := must(json.Marshal(status.AuthList{Entities: saved}))
	s.expect(os.WriteFile(g.file(usersFile), text, 0o600), "")
	g.Files = append(g.Files, must(g.measure(ctx, usersFile, new(strings.Builder))))

	s.restore(g, RestoreOptions{Credentials: true}, "it has the user client.new")
	s.command("auth rm", "name", "client.new", "yes", "true")
	s.restore(g, RestoreOptions{Credentials: true}, "client.old: it is restored without caps")
	now := must(s.readUsers(ctx))
	for name, from := range map[string][]status.AuthEntity{"client.s3": live, "client.web": live, "client.app": saved, "client.old": saved} {
		if userNamed(now, name).Key != userNamed(from, name).Key {
			t.Errorf("%s has the wrong key", name)
		}
	}
	if marked := must(s.Unfinished(ctx, nil)); len(marked) > 0 {
		t.Errorf("%v are still marked", marked)
	}
}
