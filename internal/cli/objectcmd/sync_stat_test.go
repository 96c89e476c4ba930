//go:build unix

package objectcmd

import (
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/disk/filestat"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// syncUnder runs a sync under a umask. That belongs to the process, so its test must not be parallel. cache is the
// path of the cache file, or empty.
func syncUnder(t *testing.T, mask fs.FileMode, p client.Pool, prefix, dir, cache string, upload bool) {
	t.Helper()
	defer syscall.Umask(syscall.Umask(int(mask)))
	a := &app.App{Stdout: io.Discard, Stderr: io.Discard}
	s := &syncer{objects: &objects{a: a}, fails: &failures{a: a}, limit: workLimit{files: 4}, upload: upload, root: dir, p: p}
	s.remote.name, s.dirs.root, s.umask, s.sums = prefix, dir, mask, loadSums(cache)
	noErrors(t, s.run(t.Context(), nil))
}

// describeObjects returns the version and the stored mode of each object under a prefix.
func describeObjects(t *testing.T, p client.Pool, prefix string) map[string]string {
	t.Helper()
	all := map[string]string{}
	for info, err := range p.List(t.Context(), client.ListOptions{Prefix: prefix}) {
		noErrors(t, err)
		object, err := p.State(t.Context(), info.Name)
		noErrors(t, err)
		all[info.Name] = fmt.Sprintf("%v %q", object.Version, object.Xattrs[filestat.Attr])
	}
	return all
}

func TestSyncDownAndUpChangesNoObject(t *testing.T) {
	p := zephtest.Start(t, 1, 1).Pool("demo")
	for seed := range uint64(40) {
		rng := rand.New(rand.NewPCG(seed, 0))
		others := func() fs.FileMode { // any bits of the group and of other users, but mostly the usual ones
			return []fs.FileMode{0, 0o022, 0o027, 0o044, 0o055, 0o077, fs.FileMode(rng.IntN(0o100))}[rng.IntN(7)]
		}
		prefix, dir, mask := fmt.Sprintf("%d/", seed), t.TempDir(), others()
		noErrors(t, os.Chmod(dir, 0o700|others()))
		for _, sub := range []string{"old", "old/deep"} {
			noErrors(t, os.Mkdir(filepath.Join(dir, sub), 0o700), os.Chmod(filepath.Join(dir, sub), 0o700|others()))
		}
		const files = 8
		for i := range files {
			name := fmt.Sprint([]string{"", "old/", "old/deep/", "new/"}[rng.IntN(4)], i)
			var opt client.PutOptions
			hasMode, isAppended := rng.IntN(3) > 0, rng.IntN(3) == 0
			if hasMode {
				opt.SumXattrs = attrOf(filestat.Stat{Mode: 0o600 | others(), Modified: time.Unix(1e9, 0)})
			}
			_, err := p.Put(t.Context(), prefix+name, strings.NewReader("data"), opt)
			noErrors(t, err)
			if isAppended { // the object loses its checksum, and its mode becomes only a limit
				_, err = p.Apply(t.Context(), prefix+name, new(client.Write).Append([]byte("more")))
				noErrors(t, err)
			}
			// An existing file that is private keeps its mode unless the object has a current one. That is a chmod.
			mode := 0o600 | others()
			if !hasMode || isAppended {
				mode |= 0o044 &^ mask
			}
			if path := filepath.Join(dir, name); rng.IntN(2) == 0 && !strings.HasPrefix(name, "new/") {
				content := []string{"data", "other"}[rng.IntN(2)]
				noErrors(t, os.WriteFile(path, []byte(content), 0o600), os.Chmod(path, mode))
			}
		}
		before := describeObjects(t, p, prefix)
		syncUnder(t, mask, p, prefix, dir, "", false)
		syncUnder(t, mask, p, prefix, dir, "", true)
		fresh, cache := t.TempDir(), filepath.Join(t.TempDir(), "test.sums")
		noErrors(t, os.Chmod(fresh, 0o700|others()))
		for _, upload := range []bool{false, true, false, true} { // with a cache, the umask may differ each time
			syncUnder(t, others(), p, prefix, fresh, cache, upload)
		}
		if after := describeObjects(t, p, prefix); len(before) != files || !maps.Equal(before, after) {
			t.Errorf("seed %d, umask %03o: the objects were\n%v\nand are\n%v", seed, uint32(mask), before, after)
		}
	}
}

func TestSyncStoresWhatTheUmaskDoesNotExplain(t *testing.T) {
	p := zephtest.Start(t, 1, 1).Pool("demo")
	const none = 0
	for i, c := range []struct {
		name                          string
		stored, umask, dir, own, want fs.FileMode
		content                       string
	}{
		{"an edit in a private checkout", 0o644, 0o022, 0o700, 0o644, 0o644, "edited"},
		{"a get into a private directory", 0o664, 0o022, 0o700, 0o644, 0o644, "data"},
		{"a get of a script into a private directory", 0o755, 0o022, 0o700, 0o644, 0o644, "data"},
		{"a chmod in a private directory", 0o644, 0o022, 0o700, 0o640, 0o640, "data"},
		{"a wider mode in a private directory", 0o640, 0o022, 0o700, 0o666, 0o640, "data"},
		{"a chmod", 0o644, 0o077, 0o755, 0o600, 0o600, "data"},
		{"a wider mode", 0o600, 0o022, 0o755, 0o644, 0o644, "data"},
		{"a chmod without a stored mode", none, 0o022, 0o755, 0o600, 0o600, "data"},
		{"a strict umask", none, 0o077, 0o755, 0o600, none, "data"},
		{"new data under a strict umask", none, 0o077, 0o755, 0o600, 0o600, "secret"},
		{"new data in a private directory", none, 0o022, 0o700, 0o644, 0o600, "secret"},
	} {
		prefix, dir := fmt.Sprintf("%d/", i), t.TempDir()
		var opt client.PutOptions
		if c.stored != none {
			opt.SumXattrs = attrOf(filestat.Stat{Mode: c.stored, Modified: time.Unix(1e9, 0)})
		}
		_, err := p.Put(t.Context(), prefix+"a", strings.NewReader("data"), opt)
		noErrors(t, err, os.WriteFile(dir+"/a", []byte(c.content), 0o600), os.Chmod(dir+"/a", c.own), os.Chmod(dir, c.dir))
		syncUnder(t, c.umask, p, prefix, dir, "", true)
		object, err := p.State(t.Context(), prefix+"a")
		noErrors(t, err)
		if got := statOfObject(object).Mode; got != c.want {
			t.Errorf("%s: the stored mode is %04o, want %04o", c.name, got, c.want)
		}
	}
}

func TestSyncStoresAChmodOfAnOriginalUnderAnyUmask(t *testing.T) {
	p := zephtest.Start(t, 1, 1).Pool("demo")
	const none = 0
	for i, c := range []struct {
		name                  string
		umask, dir, own, want fs.FileMode
		age                   time.Duration // of the file, when its object was written
	}{
		{"a chmod to what umask 077 gives", 0o077, 0o755, 0o600, 0o600, time.Hour},
		{"a chmod to what umask 027 gives", 0o027, 0o755, 0o640, 0o640, time.Hour},
		{"an original in a private directory", 0o077, 0o700, 0o644, none, time.Hour},
		{"a download whose time tar has rounded down", 0o077, 0o755, 0o600, none, time.Second},
	} {
		prefix, dir := fmt.Sprintf("%d/", i), t.TempDir()
		_, err := p.Put(t.Context(), prefix+"a", strings.NewReader("data"), client.PutOptions{})
		noErrors(t, err, os.WriteFile(dir+"/a", []byte("data"), 0o600), os.Chmod(dir+"/a", c.own), os.Chmod(dir, c.dir))
		object, err := p.State(t.Context(), prefix+"a")
		noErrors(t, err)
		noErrors(t, os.Chtimes(dir+"/a", time.Time{}, object.Modified.Add(-c.age)))
		syncUnder(t, c.umask, p, prefix, dir, "", true)
		object, err = p.State(t.Context(), prefix+"a")
		noErrors(t, err)
		if got := statOfObject(object).Mode; got != c.want {
			t.Errorf("%s: the stored mode is %04o, want %04o", c.name, got, c.want)
		}
	}
}

func TestSyncTellsItsOwnModesFromAChmod(t *testing.T) {
	p := zephtest.Start(t, 1, 1).Pool("demo")
	dir, cache := t.TempDir(), filepath.Join(t.TempDir(), "test.sums")
	noErrors(t, os.Chmod(dir, 0o755))
	want := map[string]fs.FileMode{"untouched": 0, "replaced": 0, "rewritten": 0, "chmod": 0o400, "chmod, replaced": 0o400, "edited": 0o600}
	put := func(name, content string) {
		_, err := p.Put(t.Context(), name, strings.NewReader(content), client.PutOptions{})
		noErrors(t, err)
	}
	for name := range want {
		put(name, "data")
	}
	syncUnder(t, 0o077, p, "", dir, cache, false)
	noErrors(t, os.Chmod(dir+"/chmod", 0o400), os.Chmod(dir+"/chmod, replaced", 0o400))
	put("replaced", "newer")
	put("chmod, replaced", "newer")
	put("rewritten", "data")
	syncUnder(t, 0o022, p, "", dir, cache, false)
	noErrors(t, os.WriteFile(dir+"/edited", []byte("mine"), 0))
	syncUnder(t, 0o022, p, "", dir, cache, true)
	for name, mode := range want {
		object, err := p.State(t.Context(), name)
		noErrors(t, err)
		if got := statOfObject(object).Mode; got != mode {
			t.Errorf("%s: the stored mode is %04o, want %04o", name, got, mode)
		}
	}
}
