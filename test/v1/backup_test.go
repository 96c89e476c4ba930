package v1

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/lab"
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

// The files in a recording of backups, beside the lab that they were taken from.
const (
	poolArchive   = "pool.tar"
	monitorBackup = "monitors.json"
	exportedMaps  = "maps"
	generations   = "generations" // a backup directory with all pools
	withCopy      = "with-copy"   // a backup directory with the pool demo and its copy, yesterday
)

var (
	backupLabFlags = []string{"--mons", "1", "--osds", "3", "--auth", "cephx", "--no-page"}
	rootKey        = accessKey{"root", "secret-of-root"}
)

// asRoot returns the flags of a gateway that accepts rootKey.
func asRoot(more ...string) []string {
	return append([]string{"--access-key", rootKey.ID, "--secret-key", rootKey.Secret}, more...)
}

// backedUpObjects returns the objects of the pool demo in a recording of backups.
func backedUpObjects() objects {
	all := recordedObjects(false)
	all["x"] = repeating(1000)
	return all
}

// recordBackups fills a cluster whose buckets have a data pool, and makes every kind of backup. It restores the pool
// demo as yesterday, and the buckets as drill.
func recordBackups(t *testing.T, r release, dir string) {
	old := r.installed(t)
	c := startReleased(t, old, backupLabFlags...)
	zeph := func(args ...string) { c.run(old.zeph(), args...) }
	c.withPool(func(pool client.Pool) { objects{}.storeAll(t, pool, backedUpObjects()) })
	zeph("pool", "export", "demo", filepath.Join(dir, poolArchive))
	backups := filepath.Join(dir, withCopy)
	zeph("backup", "create", backups)
	zeph("backup", "restore", backups, "--pool", "demo", "--as", "yesterday")
	zeph("backup", "create", backups, "--keep", "1")

	zeph("pool", "create", "s3", "--pg-num", "4")
	zeph("pool", "create", "s3-data", "--pg-num", "4")
	c.addClient(old, "client.s3", "allow rw")
	c.addClient(old, "client.reader", "allow r pool=demo")
	url, stop := c.startGateway(r.gateway(t), asRoot("--data-pool", "s3-data")...)
	writeJSON(t, filepath.Join(dir, factsName), rootKey.use(t, url, "fill", "encrypt", "dump"))
	stop()
	zeph("backup", "create", filepath.Join(dir, generations))
	zeph("backup", "restore", filepath.Join(dir, generations), "--pool", "s3", "--as", "drill")

	zeph("mon", "backup", filepath.Join(dir, monitorBackup))
	c.killAll()
	c.saveLab(filepath.Join(dir, labName))
	c.run(old.daemons().OSD, "export-maps", "--data", filepath.Join(c.Dir(), "osd.0"), filepath.Join(dir, exportedMaps))
}

// backups extracts the release's recording of backups.
func (r release) backups(t *testing.T) (dir string) {
	t.Helper()
	return r.recording(t, "backups", recordBackups)
}

// backedUpBuckets returns the check of the buckets in a recording of backups.
func backedUpBuckets(t *testing.T, dir string) (check func(when, url string, more ...string)) {
	t.Helper()
	needPython(t, "boto3")
	var dump []string
	readJSON(t, filepath.Join(dir, factsName), &dump)
	return rootKey.expect(t, dump)
}

// checkPool compares a pool with its expected objects.
func (c *cluster) checkPool(name string, want objects) {
	c.t.Helper()
	conn := c.connect()
	defer conn.Close()
	pool, err := conn.Pool(c.t.Context(), name)
	must(c.t, err)
	want.check(c.t, pool)
}

// TestBackups rebuilds a monitor from a release's monitor backup and exported maps, and imports the release's archive
// of a pool.
func TestBackups(t *testing.T) { forEachRecorded(t, "backups", v04, testBackups) }

func testBackups(t *testing.T, r release) {
	now, dir, stored := current.programs(t), r.backups(t), backedUpObjects()
	must(t, os.RemoveAll(filepath.Join(dir, labName, "mon.a")))
	must(t, command(dir, now.daemons().Mon, "recover", "--name", "a", "--data", labName+"/mon.a", "--yes",
		"--cluster", labName+"/zeph.yaml", "--backup", monitorBackup, "--from-osds", exportedMaps))
	c := startRecorded(t, filepath.Join(dir, labName))
	c.waitHealthy(0)
	c.checkPool("demo", stored)
	c.checkReader(now, string(stored["x"].data))

	c.run(now.zeph(), "pool", "create", "restored", "--pg-num", "4")
	c.run(now.zeph(), "pool", "import", filepath.Join(dir, poolArchive), "restored")
	c.checkPool("restored", stored)
}

// TestGenerations starts a cluster in which a release has restored buckets beside the original. The current binaries
// must serve both, restore the release's generation into a new cluster, and continue its backup directory.
func TestGenerations(t *testing.T) { forEachRecorded(t, "backups", v05, testGenerations) }

func testGenerations(t *testing.T, r release) {
	now, newGateway, dir, stored := current.installed(t), current.gateway(t), r.backups(t), backedUpObjects()
	check, backups := backedUpBuckets(t, dir), filepath.Join(dir, generations)

	// The release's bindings lead each copy of the buckets to its own data pool.
	c := startRecorded(t, filepath.Join(dir, labName))
	c.waitHealthy(0)
	url, stop := c.startGateway(newGateway, asRoot("--pool", "drill")...)
	check("in the release's copy", url, "wipe")
	stop()
	url, stop = c.startGateway(newGateway, asRoot()...)
	check("after the copy was wiped", url)
	stop()

	fresh := startReleased(t, now, append(backupLabFlags, "--no-pool")...)
	fresh.run(now.zeph(), "backup", "verify", backups)
	fresh.run(now.zeph(), "backup", "restore", backups, "--credentials")
	fresh.withPool(func(pool client.Pool) { stored.check(t, pool) })
	for _, name := range []string{"client.reader", "client.s3"} {
		fresh.run(now.zeph(), "auth", "get", name, "--out", filepath.Join(fresh.Dir(), "zeph."+name+".keyring"))
	}
	fresh.checkReader(now, string(stored["x"].data))
	url, stop = fresh.startGateway(newGateway, asRoot()...)
	check("in a new cluster", url)
	stop()

	// The nightly job runs again after the upgrade. It replaces the release's generation.
	before, err := filepath.Glob(filepath.Join(backups, "*Z*"))
	must(t, err)
	c.run(now.zeph(), "backup", "create", backups, "--keep", "1")
	after, err := filepath.Glob(filepath.Join(backups, "*Z*"))
	if err != nil || len(before) != 1 || len(after) != 1 || before[0] == after[0] {
		t.Errorf("--keep 1 left %q of %q: %v", after, before, err)
	}
}

// TestCopyOrigins starts a cluster in which a release has restored a pool beside its original. The current binaries
// must know it as a copy, both from the release's generation and from its monitor, so that a backup does not take the
// copy's removal for data loss.
func TestCopyOrigins(t *testing.T) { forEachRecorded(t, "backups", v07, testCopyOrigins) }

func testCopyOrigins(t *testing.T, r release) {
	now, dir := current.installed(t), r.backups(t)
	byRelease, byCurrent := filepath.Join(dir, withCopy), filepath.Join(t.TempDir(), "current")
	c := startRecorded(t, filepath.Join(dir, labName))
	c.waitHealthy(0)
	c.run(now.zeph(), "backup", "create", byCurrent)
	c.run(now.zeph(), "pool", "rm", "yesterday", "yesterday", "--yes")
	for _, backups := range []string{byRelease, byCurrent} {
		c.run(now.zeph(), "backup", "create", backups, "--keep", "1")
		if left, err := filepath.Glob(filepath.Join(backups, "*Z*")); err != nil || len(left) != 1 {
			t.Errorf("--keep 1 left %q: %v", left, err)
		}
	}
}

// TestArchiveStamps destroys the headers of an object in a release's archive. The current zeph must use the release's
// stamps to name that object, and to import all others.
func TestArchiveStamps(t *testing.T) { forEachRecorded(t, "backups", v05, testArchiveStamps) }

func testArchiveStamps(t *testing.T, r release) {
	const lost, block = "small 14", 512 // an object without an omap, and tar's block size
	now, stored, archive := current.programs(t), backedUpObjects(), readFile(t, r.backups(t), poolArchive)
	record := bytes.Index(archive, []byte(`"name":"`+lost+`"`))
	data := bytes.Index(archive, stored[lost].data)
	if record < 0 || data < record {
		t.Fatalf("%s has its record at %d and its data at %d", lost, record, data)
	}
	clear(archive[record-record%block-block : data])
	file := filepath.Join(t.TempDir(), "pool.tar")
	must(t, os.WriteFile(file, archive, 0o600))

	c := startPresent(t, lab.Options{Mons: 1})
	c.fails(c.command(now.zeph(), "pool", "import", file, "demo"), lost)
	delete(stored, lost)
	c.checkPool("demo", stored)
}
