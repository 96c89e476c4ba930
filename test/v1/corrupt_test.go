package v1

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"zeph/pkg/client"
)

// TestCorruptEverywhere backs up, removes and replaces objects that are corrupt on every OSD. Only the primary and the
// monitor have been upgraded from the previous release, whose zeph must take the backup for incomplete.
func TestCorruptEverywhere(t *testing.T) {
	begin(t)
	old, now, dir := previous.programs(t), current.programs(t), t.TempDir()
	c := startReleased(t, old, "--mons", "1", "--osds", "3", "--pg-num", "2", "--no-page")
	c.replace("mon.a", now)
	c.replace("osd.0", now)
	zeph := func(args ...string) []byte { return c.run(now.zeph(), args...) }
	zeph("osd", "primary-affinity", "1", "0")
	zeph("osd", "primary-affinity", "2", "0")
	content := map[string][]byte{}
	put := func(name string, size int) {
		content[name] = make([]byte, size)
		rand.Read(content[name])
		must(t, os.WriteFile(filepath.Join(dir, name), content[name], 0o600))
		zeph("put", "demo/"+name, filepath.Join(dir, name))
	}
	const small, large = 300_000, client.PieceSize + 300_000
	doomed := map[string]int{"removed": small, "replaced": small, "grown": small, "restored": small, "striped": large}
	put("intact", small)
	for name, size := range doomed {
		put(name, size)
		zeph("xattr", "set", "demo/"+name, "owner", "ann")
	}
	backups := filepath.Join(dir, "backups")
	zeph("backup", "create", backups)
	for name := range doomed {
		c.corruptEverywhere(content[name][:64])
	}

	c.fails(c.command(now.zeph(), "backup", "create", backups, "--keep", "1"), "5 objects could not be read: demo/grown, ")
	generations, _ := filepath.Glob(filepath.Join(backups, "*Z*"))
	if len(generations) != 2 {
		t.Fatalf("--keep 1 left %q", generations)
	}
	for _, p := range []programs{old, now} {
		c.fails(c.command(p.zeph(), "backup", "verify", generations[1]), "is incomplete")
	}

	zeph("rm", "demo/removed", "demo/intact")
	put("replaced", small)
	c.fails(c.command(now.zeph(), "put", "demo/grown", filepath.Join(dir, "striped")), "must be emptied or removed")
	zeph("put", "demo/grown", os.DevNull)
	put("grown", large)
	put("striped", large)
	for _, p := range []programs{old, now} { // the current one brings back "intact", and leaves the new objects alone
		c.fails(c.command(p.zeph(), "backup", "restore", generations[1], "--pool", "demo", "--overwrite"), "demo/restored")
	}
	zeph("pool", "import", filepath.Join(generations[0], "demo.tar"), "demo", "--object", "restored", "--overwrite")
	delete(content, "removed")
	for name, want := range content {
		if !bytes.Equal(zeph("cat", "demo/"+name), want) {
			t.Errorf("%s has the wrong data", name)
		}
		if doomed[name] > 0 && !bytes.HasPrefix(zeph("xattr", "get", "demo/"+name, "owner"), []byte("ann")) {
			t.Errorf("%s has lost its attribute", name)
		}
	}
	c.waitFor("only the warning about the disks", func() bool {
		health := zeph("health")
		return bytes.HasPrefix(health, []byte("HEALTH_WARN (1 check)")) && bytes.Contains(health, []byte("OSD_TOO_MANY_REPAIRS"))
	})

	zeph("backup", "create", filepath.Join(dir, "afterwards"))
	c.run(old.zeph(), "backup", "create", backups, "--keep", "2")
	if _, err := os.Stat(generations[0]); err != nil {
		t.Errorf("the incomplete generation has displaced a complete one: %v", err)
	}
}

// corruptEverywhere overwrites some bytes of an object in the block files of three OSDs.
func (c *cluster) corruptEverywhere(data []byte) {
	for id := range 3 {
		name := filepath.Join(c.Dir(), fmt.Sprint("osd.", id), "block")
		blocks, err := os.ReadFile(name)
		must(c.t, err)
		f, err := os.OpenFile(name, os.O_WRONLY|os.O_SYNC, 0)
		must(c.t, err)
		_, err = f.WriteAt(make([]byte, len(data)), int64(bytes.Index(blocks, data)))
		must(c.t, err)
		must(c.t, f.Close())
	}
}
