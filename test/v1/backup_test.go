package v1

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"zeph/pkg/client"
)

// installed returns a release's binaries with zeph-s3 beside them, where zeph backup looks for it.
func (r release) installed(t *testing.T) programs {
	t.Helper()
	p, dir := r.programs(t), filepath.Join(t.TempDir(), r.name)
	must(t, os.Mkdir(dir, 0o755))
	for name, file := range map[string]string{
		"zeph": p.zeph(), "zeph-mon": p.daemons().Mon, "zeph-osd": p.daemons().OSD, "zeph-s3": r.gateway(t),
	} {
		must(t, os.Link(file, filepath.Join(dir, name)))
	}
	return programs(dir)
}

// TestGenerations has a release back up a cluster whose buckets have a bound data pool, and restore them beside the
// original. The current binaries must serve both, restore the generation into a new cluster, and continue the release's
// backup directory.
func TestGenerations(t *testing.T) { forEachSince(t, v05, testGenerations) }

func testGenerations(t *testing.T, r release) {
	needPython(t, "boto3")
	old, now := r.installed(t), current.installed(t)
	oldGateway, newGateway, unboundGateway := r.gateway(t), current.gateway(t), v04.gateway(t)
	flags := []string{"--mons", "1", "--osds", "3", "--auth", "cephx", "--no-page"}
	c := startReleased(t, old, flags...)
	stored := c.fill()
	c.run(old.zeph(), "pool", "create", "s3", "--pg-num", "4")
	c.run(old.zeph(), "pool", "create", "s3-data", "--pg-num", "4")
	c.addClient(old, "client.s3", "allow rw")
	c.addClient(old, "client.reader", "allow r pool=demo")
	key := accessKey{"root", "secret-of-root"}
	root := []string{"--access-key", key.ID, "--secret-key", key.Secret}
	url, stop := c.startGateway(oldGateway, append(root, "--data-pool", "s3-data")...)
	check := key.fill(t, url, "encrypt")
	stop()
	backups := filepath.Join(t.TempDir(), "backups")
	c.run(old.zeph(), "backup", "create", backups)
	c.run(old.zeph(), "backup", "restore", backups, "--pool", "s3", "--as", "drill")

	// The release's bindings lead each copy of the buckets to its own data pool.
	for _, name := range []string{"mon.a", "osd.0", "osd.1", "osd.2"} {
		c.replace(name, now)
	}
	c.fails(c.command(unboundGateway, "features", "--pool", "drill"), "newer release")
	url, stop = c.startGateway(newGateway, append(root, "--pool", "drill")...)
	check("in the release's copy", url, "wipe")
	stop()
	url, stop = c.startGateway(newGateway, root...)
	check("after the copy was wiped", url)
	stop()

	fresh := startReleased(t, now, append(flags, "--no-pool")...)
	fresh.run(now.zeph(), "backup", "verify", backups)
	fresh.run(now.zeph(), "backup", "restore", backups, "--credentials")
	fresh.withPool(func(pool client.Pool) { stored.check(t, pool) })
	for _, name := range []string{"client.reader", "client.s3"} {
		fresh.run(now.zeph(), "auth", "get", name, "--out", filepath.Join(fresh.Dir(), "zeph."+name+".keyring"))
	}
	fresh.checkReader(now, string(stored["x"].data))
	url, stop = fresh.startGateway(newGateway, root...)
	check("in a new cluster", url)
	stop()

	// The nightly job runs again after the upgrade. It replaces the release's generation, and the release can read the
	// new one.
	before, err := filepath.Glob(filepath.Join(backups, "*Z*"))
	must(t, err)
	c.run(now.zeph(), "backup", "create", backups, "--keep", "1")
	after, err := filepath.Glob(filepath.Join(backups, "*Z*"))
	if err != nil || len(before) != 1 || len(after) != 1 || before[0] == after[0] {
		t.Errorf("--keep 1 left %q of %q: %v", after, before, err)
	}
	c.run(old.zeph(), "backup", "verify", backups)
}

// TestCopyOrigins has a release restore a pool beside its original. The current binaries must know it as a copy, both
// from the release's generation and from its monitor, so that a backup does not take the copy's removal for data loss.
func TestCopyOrigins(t *testing.T) { forEachSince(t, v07, testCopyOrigins) }

func testCopyOrigins(t *testing.T, r release) {
	old, now := r.programs(t), current.programs(t)
	c := startReleased(t, old, "--mons", "1", "--osds", "3", "--no-page")
	c.fill()
	byRelease, byCurrent := filepath.Join(t.TempDir(), "release"), filepath.Join(t.TempDir(), "current")
	c.run(old.zeph(), "backup", "create", byRelease)
	c.run(old.zeph(), "backup", "restore", byRelease, "--pool", "demo", "--as", "drill")
	c.run(old.zeph(), "backup", "create", byRelease, "--keep", "1")

	c.replace("mon.a", now)
	c.run(now.zeph(), "backup", "create", byCurrent)
	c.run(now.zeph(), "pool", "rm", "drill", "drill", "--yes")
	for _, backups := range []string{byRelease, byCurrent} {
		c.run(now.zeph(), "backup", "create", backups, "--keep", "1")
		if left, err := filepath.Glob(filepath.Join(backups, "*Z*")); err != nil || len(left) != 1 {
			t.Errorf("--keep 1 left %q: %v", left, err)
		}
	}
}

// TestArchiveStamps destroys the headers of an object in a release's archive. The current zeph must use the release's
// stamps to name that object, and to import all others.
func TestArchiveStamps(t *testing.T) { forEachSince(t, v05, testArchiveStamps) }

func testArchiveStamps(t *testing.T, r release) {
	const lost, block = "small 14", 512 // an object without an omap, and tar's block size
	old, now := r.programs(t), current.programs(t)
	c := startReleased(t, old, "--mons", "1", "--osds", "3", "--no-page")
	stored := c.fill()
	archive := c.run(old.zeph(), "pool", "export", "demo", "-")
	record := bytes.Index(archive, []byte(`"name":"`+lost+`"`))
	data := bytes.Index(archive, stored[lost].data)
	if record < 0 || data < record {
		t.Fatalf("%s has its record at %d and its data at %d", lost, record, data)
	}
	clear(archive[record-record%block-block : data])
	file := filepath.Join(t.TempDir(), "pool.tar")
	must(t, os.WriteFile(file, archive, 0o600))

	c.run(old.zeph(), "pool", "create", "restored", "--pg-num", "4")
	c.fails(c.command(now.zeph(), "pool", "import", file, "restored"), lost)
	delete(stored, lost)
	conn := c.connect()
	defer conn.Close()
	restored, err := conn.Pool(t.Context(), "restored")
	must(t, err)
	stored.check(t, restored)
}
