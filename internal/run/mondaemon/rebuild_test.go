package mondaemon

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/lab"
	"zeph/internal/net/auth"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// lostMons is a cluster of processes, for tests in which the monitors are lost.
type lostMons struct {
	*lab.Lab
	t   *testing.T
	osd string         // path of zeph-osd
	c   *client.Client // reused across steps, because a new client might first contact a lagging monitor
	had map[string]bool
}

// newLostMons starts three monitors and three OSDs.
func newLostMons(t *testing.T) *lostMons {
	osd := filepath.Join(t.TempDir(), "zeph-osd")
	if err := programs.Put("osd", osd); err != nil {
		t.Fatal(err)
	}
	l, err := lab.Up(t.Context(), lab.Options{Dir: filepath.Join(t.TempDir(), "lab"), OSDs: 3, Pool: lab.Pool{PGs: 4}, Bin: lab.Binaries{Mon: built(), OSD: osd},
		Open:   true, // only then does a running OSD hand out its maps without the monitors
		Config: []lab.Setting{{Who: "global", Name: "osd_max_backfills", Value: "5"}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return &lostMons{Lab: l, t: t, osd: osd, had: map[string]bool{}}
}

func (l *lostMons) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *lostMons) directory(name string) string { return filepath.Join(l.Dir(), name) }

func (l *lostMons) client() *client.Client {
	l.t.Helper()
	if l.c == nil {
		c, err := l.Connect(l.t.Context())
		l.must(err)
		l.t.Cleanup(func() { c.Close() })
		l.c = c
	}
	return l.c
}

// write writes an object that must be readable from now on.
func (l *lostMons) write(pool, name string) {
	l.t.Helper()
	p, err := l.client().Pool(l.t.Context(), pool)
	l.must(err)
	_, err = p.Put(l.t.Context(), name, strings.NewReader(pool+name), client.PutOptions{})
	l.must(err)
	l.had[pool+"/"+name] = true
}

// readAll reads all objects that were written.
func (l *lostMons) readAll() {
	l.t.Helper()
	c := l.client()
	for at := range l.had {
		pool, name, _ := strings.Cut(at, "/")
		p, err := c.Pool(l.t.Context(), pool)
		l.must(err)
		if b, _, err := p.Get(l.t.Context(), name); err != nil || string(b) != pool+name {
			l.t.Errorf("%s: %q, %v", at, b, err)
		}
	}
}

func (l *lostMons) command(name string, args client.Args) *client.Answer {
	l.t.Helper()
	a, err := l.client().MonCommand(l.t.Context(), name, args)
	l.must(err)
	return a
}

func (l *lostMons) mons(do func(context.Context, string) error) {
	l.t.Helper()
	for _, name := range []string{"mon.a", "mon.b", "mon.c"} {
		l.must(do(l.t.Context(), name))
	}
}

// recover rebuilds mon.a from the OSDs' maps.
func (l *lostMons) recover(sources ...string) (r report) {
	l.t.Helper()
	args := append([]string{"recover", "--from-osds", "--name", "a", "--data", l.directory("mon.a"), "--cluster", l.ClusterFile(), "-o", "json"}, sources...)
	planned, code := zephMon(l.t, args...)
	if code != 1 || !strings.Contains(planned, "use --yes to recover") {
		l.t.Fatalf("without --yes: exit code %d: %s", code, planned)
	}
	out, code := zephMon(l.t, append(args, "--yes")...)
	if err := json.Unmarshal([]byte(out), &r); code != 0 || err != nil || !r.Recovered {
		l.t.Fatalf("exit code %d, %v: %s", code, err, out)
	}
	return r
}

func (l *lostMons) copy(from, to string) {
	l.t.Helper()
	l.must(os.RemoveAll(to))
	l.must(os.CopyFS(to, os.DirFS(from)))
}

// TestAllMonitorsLost runs three recoveries. First it restores the monitors' directories from a backup; the monitors
// must notice that OSDs have newer maps, and change nothing. Next it recovers one monitor from running OSDs; no data
// may be missing, and the other monitors must never serve again. Finally all monitors are lost, and one is recovered
// from stopped OSDs.
func TestAllMonitorsLost(t *testing.T) {
	testenv.Long(t, "starts processes")
	t.Parallel()
	l := newLostMons(t)
	l.write("demo", "before")
	l.mons(l.Stop)
	backup := t.TempDir()
	for _, m := range []string{"mon.a", "mon.b", "mon.c"} {
		l.copy(l.directory(m), filepath.Join(backup, m))
	}
	old := filepath.Join(backup, "old.maps")
	if out, err := exec.Command(l.osd, "export-maps", "--data", l.directory("osd.2"), "--cluster", l.ClusterFile(), old).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	corrupt := filepath.Join(backup, "damaged.maps")
	text, err := os.ReadFile(old)
	l.must(err)
	l.must(os.WriteFile(corrupt, bytes.ToUpper(text), 0o644))
	l.mons(l.Start)
	l.command("pool create", client.Args{"name": "later", "pg_num": "4"})
	l.write("later", "after")

	l.must(l.Stop(t.Context(), "mon.a"))
	if out, code := zephMon(t, "recover", "--name", "a", "--data", l.directory("mon.a"), "--cluster", l.ClusterFile(), "--yes"); code != 1 || !strings.Contains(out, "mon.b is still running") {
		t.Errorf("recovered beside others: exit code %d: %s", code, out)
	}
	l.must(l.Stop(t.Context(), "mon.b"))
	l.must(l.Stop(t.Context(), "mon.c"))
	l.c = nil // use a new client, which has not seen the maps that the restore discards
	for _, m := range []string{"mon.a", "mon.b", "mon.c"} {
		l.copy(filepath.Join(backup, m), l.directory(m))
	}
	l.mons(l.Start)
	l.wait("MON_OLD_STATE")
	if _, err := l.client().MonCommand(t.Context(), "pool create", client.Args{"name": "later"}); err == nil || !strings.Contains(err.Error(), "zeph-mon recover --from-osds") {
		t.Errorf("monitors with an old state create a pool: %v", err)
	}

	l.mons(l.Stop)
	r := l.recover(old, corrupt, l.directory("osd.0"), l.directory("osd.1"))
	if r.OSDs[0].Epoch >= r.Found || r.OSDs[1].Problem == "" || r.OSDs[2].Epoch != r.Found || len(r.Missing) != 0 {
		t.Errorf("%+v", r)
	}
	l.must(l.Start(t.Context(), "mon.a"))
	l.c = nil
	l.readAll()
	l.write("later", "recovered")
	if a := l.command("config get", client.Args{"who": "osd.1", "name": "osd_max_backfills"}); !bytes.Contains(a.JSON, []byte(`"5"`)) {
		t.Errorf("osd_max_backfills: %s", a.JSON)
	}
	l.excluded("b", "c")

	l.restoreBackup(filepath.Join(backup, "mon.json"))

	l.must(l.Down(t.Context()))
	l.c = nil
	l.must(os.RemoveAll(l.directory("mon.a")))
	l.recover(l.directory("osd.0"), l.directory("osd.1"), l.directory("osd.2"))
	_, err = lab.Up(t.Context(), lab.Options{Dir: l.Dir(), Bin: lab.Binaries{Mon: built(), OSD: l.osd}})
	l.must(err)
	l.readAll()
	l.write("demo", "again")
}

// TestStaleSurvivor recovers a monitor that missed the creation of a pool, and then follows the advice of health.
func TestStaleSurvivor(t *testing.T) {
	testenv.Long(t, "starts processes")
	t.Parallel()
	l := newLostMons(t)
	l.write("demo", "before")
	l.must(l.Stop(t.Context(), "mon.a"))
	l.command("pool create", client.Args{"name": "later", "pg_num": "4"})
	l.write("later", "after")
	l.must(l.Stop(t.Context(), "mon.b"))
	l.must(l.Stop(t.Context(), "mon.c"))
	if out, code := zephMon(t, "recover", "--name", "a", "--data", l.directory("mon.a"), "--cluster", l.ClusterFile(), "--yes"); code != 0 {
		t.Fatalf("exit code %d: %s", code, out)
	}
	l.must(l.Start(t.Context(), "mon.a"))
	l.c = nil
	l.wait("MON_OLD_STATE")

	l.must(l.Stop(t.Context(), "mon.a"))
	l.recover(l.directory("osd.0"), l.directory("osd.1"), l.directory("osd.2"))
	l.must(l.Start(t.Context(), "mon.a"))
	l.command("pool create", client.Args{"name": "latest", "pg_num": "4"})
	l.readAll() // with the client that has a map of the stale monitor
	l.write("later", "recovered")
}

// restoreBackup destroys the only monitor and restores it from a backup. The monitor must notice that a change made
// after the backup is missing. Combining the backup with the OSDs' maps then restores everything, including the state
// that only monitors store.
func (l *lostMons) restoreBackup(file string) {
	l.t.Helper()
	l.command("auth get-or-create", client.Args{"name": "client.app", "key": auth.NewKey().Text(), "mon": "allow r"})
	l.must(os.WriteFile(file, l.command("mon backup", nil).JSON, 0o600))
	l.command("pool create", client.Args{"name": "latest", "pg_num": "4"})
	l.write("latest", "after the backup")
	args := []string{"recover", "--backup", file, "--name", "a", "--data", l.directory("mon.a"), "--cluster", l.ClusterFile(), "--yes"}
	if out, code := zephMon(l.t, args...); code != 1 || !strings.Contains(out, "may have a newer state than the backup") {
		l.t.Errorf("restored over a folder: exit code %d: %s", code, out)
	}

	l.must(l.Stop(l.t.Context(), "mon.a"))
	l.must(os.RemoveAll(l.directory("mon.a")))
	l.c = nil
	if out, code := zephMon(l.t, args...); code != 0 {
		l.t.Fatalf("exit code %d: %s", code, out)
	}
	l.must(l.Start(l.t.Context(), "mon.a"))
	l.wait("MON_OLD_STATE")

	l.must(l.Stop(l.t.Context(), "mon.a"))
	l.c = nil
	l.recover(l.directory("osd.0"), l.directory("osd.1"), l.directory("osd.2"))
	l.must(l.Start(l.t.Context(), "mon.a"))
	l.readAll()
	if a := l.command("auth ls", nil); !bytes.Contains(a.JSON, []byte(`"client.app"`)) {
		l.t.Errorf("the keys of the backup are missing: %s", a.JSON)
	}
}

// TestRecoverFromFirstRelease reads an OSD store of the first release, which has maps but no
// settings.
func TestRecoverFromFirstRelease(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	osd := filepath.Join(dir, "osd.0")
	if err := os.Mkdir(osd, 0o755); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("tar", "-xzf", "testdata/osd-release-1.tar.gz", "-C", osd).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	file := clusterFile(t, dir, "de1c72d6-4b7c-40a5-a201-0acacd133fd5", store)
	out, code := zephMon(t, "recover", "--from-osds", "--name", "a", "--data", filepath.Join(dir, "mon.a"), "--cluster", file, "-o", "json", "--yes", osd)
	var r report
	if err := json.Unmarshal([]byte(out), &r); code != 0 || err != nil {
		t.Fatalf("exit code %d, %v: %s", code, err, out)
	}
	if !r.Recovered || r.Found != 5 || r.Epoch != r.Found+1000 || r.Settings != nil || !slices.Equal(r.Pools, []string{"demo"}) ||
		!slices.Equal(r.Without, []string{"a/a4b4245f-069e-46f3-8248-33f456ebf438"}) {
		t.Errorf("%+v", r)
	}
}

// wait waits until a health check with the given code is raised.
func (l *lostMons) wait(code string) {
	l.t.Helper()
	for {
		var h status.Health
		if a, err := l.client().MonCommand(l.t.Context(), "health", nil); err == nil {
			l.must(json.Unmarshal(a.JSON, &h))
		}
		for _, c := range h.Checks {
			if c.Code == code {
				return
			}
		}
		l.must(lab.Sleep(l.t.Context(), 50*time.Millisecond))
	}
}

// excluded checks that the named monitors exit when started from their pre-recovery directories, even though together
// they form a majority of the old membership.
func (l *lostMons) excluded(names ...string) {
	l.t.Helper()
	run := func(name string) *exec.Cmd {
		cmd := exec.CommandContext(l.t.Context(), built(), "run", "--name", name, "--data", l.directory("mon."+name), "--cluster", l.ClusterFile())
		cmd.Env, cmd.Stderr = []string{}, new(bytes.Buffer)
		return cmd
	}
	for range 2 { // on the second start, each monitor exits because of a marker file in its directory
		var all []*exec.Cmd
		for _, name := range names {
			cmd := run(name)
			l.must(cmd.Start())
			all = append(all, cmd)
		}
		for i, cmd := range all {
			var exit *exec.ExitError
			if err := cmd.Wait(); !errors.As(err, &exit) || !strings.Contains(cmd.Stderr.(*bytes.Buffer).String(), "must no longer run from it") {
				l.t.Errorf("mon.%s: %v: %s", names[i], err, cmd.Stderr)
			}
		}
	}
}
