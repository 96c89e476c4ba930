package v1

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"zeph/internal/core/pg"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/pkg/store/disk"
	"zeph/pkg/wire"
)

// The tests in this file open recordings of rare states, which have stored formats of their own.

// TestRecoveredMonitors starts a cluster whose monitor a release has rebuilt. The monitor must remember the pool ids
// that the lost epochs may have used. One OSD has a record of the epochs that it has skipped, and the monitor's log has
// a rejected command.
func TestRecoveredMonitors(t *testing.T) { forEachRecorded(t, "recovered", v05, testRecoveredMonitors) }

func testRecoveredMonitors(t *testing.T, r release) {
	dir := r.recording(t, "recovered", recordRecovered)
	checkGaps(t, filepath.Join(dir, "osd.3"))
	c := startRecorded(t, dir)
	c.waitHealthy(0)
	c.checkPool("demo", objects{"x": repeating(1000)})
	c.run(current.programs(t).zeph(), "pool", "create", "later", "--pg-num", "1")
	conn := c.connect()
	defer conn.Close()
	demo, err := conn.Pool(t.Context(), "demo")
	must(t, err)
	later, err := conn.Pool(t.Context(), "later")
	must(t, err)
	if later.ID() <= demo.ID()+1 {
		t.Errorf("the new pool has the id %d, which a lost one may have had", later.ID())
	}
}

// checkGaps decodes a store's record of skipped epochs, because an OSD would also start with one that it cannot read.
func checkGaps(t *testing.T, dir string) {
	s, err := disk.Open(dir, disk.Config{})
	must(t, err)
	defer func() { must(t, s.Close()) }()
	record, _, err := s.Read(nil, store.Key{Name: "gaps"}, 0, store.MaxWrite)
	must(t, err)
	var gaps pg.Gaps
	if record[0] != 1 || wire.ParseBody(record[1:], &gaps, true) != nil || gaps.Unproven != 0 {
		t.Errorf("the record of skipped epochs is %x, which reads as %+v", record, gaps)
	}
}

func recordRecovered(t *testing.T, r release, dir string) {
	old := r.programs(t)
	c := startReleased(t, old, "--mons", "1", "--osds", "4", "--hosts", "4", "--no-page")
	c.withPool(func(pool client.Pool) { objects{}.store(t, pool, "x", repeating(1000)) })
	c.outliveMaps(old, "osd.3")
	c.killAll()
	must(t, os.RemoveAll(filepath.Join(c.Dir(), "mon.a")))
	must(t, command(c.Dir(), old.daemons().Mon, "recover", "--name", "a", "--data", "mon.a", "--cluster", "zeph.yaml",
		"--yes", "--from-osds", "osd.0", "osd.1", "osd.2", "osd.3"))
	c.run(filepath.Join(c.bin, "zeph"), "lab", "up", "--dir", c.Dir(), "--no-page")
	c.waitHealthy(0)
	c.fails(c.command(old.zeph(), "pool", "set", "demo", "min_size", "9"), "min_size")
	c.killAll()
	c.saveLab(dir)
}

// outliveMaps keeps an OSD down until the maps that it needs have been trimmed, so that it has to skip them.
func (c *cluster) outliveMaps(p programs, name string) {
	c.run(p.zeph(), "config", "set", "mon", "mon_min_osdmap_epochs", "1")
	must(c.t, c.Stop(c.t.Context(), name))
	c.run(p.zeph(), "osd", "out", name)
	hasExisted := false
	c.waitFor("the maps are trimmed", func() bool {
		c.run(p.zeph(), "flag", "set", "noscrub")
		c.run(p.zeph(), "flag", "unset", "noscrub")
		exists := c.command(p.zeph(), "osd", "dump", "40").Run() == nil
		hasExisted = hasExisted || exists
		return hasExisted && !exists
	})
	must(c.t, c.Start(c.t.Context(), name))
	c.waitHealthy(0)
	if log := readFile(c.t, c.Dir(), name, "log"); !bytes.Contains(log, []byte("skipping trimmed osdmaps")) {
		c.t.Fatalf("%s has skipped no maps:\n%s", name, log)
	}
}

// TestDormantUpmaps starts a cluster in which an upmap names an OSD that is out. It must apply once the OSD is in.
func TestDormantUpmaps(t *testing.T) { forEachRecorded(t, "upmap", v011, testDormantUpmaps) }

func testDormantUpmaps(t *testing.T, r release) {
	now, dir := current.programs(t), r.recording(t, "upmap", recordDormantUpmap)
	var want []osdmap.OSDID
	readJSON(t, filepath.Join(dir, factsName), &want)
	c := startRecorded(t, dir)
	c.waitFor("the upmap applies", func() bool { return slices.Equal(c.upSet(now, "1.0"), want) })
}

func recordDormantUpmap(t *testing.T, r release, dir string) {
	old := r.programs(t)
	c := startReleased(t, old, "--mons", "1", "--osds", "4", "--hosts", "4", "--no-page")
	c.run(old.zeph(), "balancer", "off")
	up := c.upSet(old, "1.0")
	spare := 0 + 1 + 2 + 3 - up[0] - up[1] - up[2]
	c.run(old.zeph(), "osd", "upmap", "1.0", strconv.Itoa(int(up[2])), strconv.Itoa(int(spare)))
	c.waitHealthy(0)
	writeJSON(t, filepath.Join(dir, factsName), c.upSet(old, "1.0"))
	c.run(old.zeph(), "config", "set", "mon", "mon_osd_down_out_interval", "1s")
	must(t, c.Kill(t.Context(), spare.String()))
	c.waitFor("the OSD is out", func() bool { return slices.Equal(c.upSet(old, "1.0"), up) })
	c.run(old.zeph(), "config", "rm", "mon", "mon_osd_down_out_interval")
	c.killAll()
	c.saveLab(dir)
}

func (c *cluster) upSet(p programs, pg string) []osdmap.OSDID {
	c.t.Helper()
	var at status.PGMap
	must(c.t, json.Unmarshal(c.run(p.zeph(), "pg", "map", pg, "-o", "json"), &at))
	return at.Up
}

// TestOwedPlans starts a cluster whose balancer was holding PGs on a drained OSD, and had yet to plan their moves. It
// must make that plan, although the flag norebalance stops all optional ones.
func TestOwedPlans(t *testing.T) { forEachRecorded(t, "plan", v012, testOwedPlans) }

func testOwedPlans(t *testing.T, r release) {
	now, c := current.programs(t), startRecorded(t, r.recording(t, "plan", recordOwedPlan))
	c.waitFor("the balancer has planned", func() bool {
		_, hasPlanned := balancerProgress(c.run(now.zeph(), "log"))
		return hasPlanned
	})
}

// balancerProgress reports whether a cluster log says that the balancer has held PGs, and has moved one since.
func balancerProgress(log []byte) (hasHeld, hasPlanned bool) {
	_, since, hasHeld := bytes.Cut(log, []byte("until it has planned"))
	return hasHeld, bytes.Contains(since, []byte("balancer: pg ")) || bytes.Contains(since, []byte("balancer: changed "))
}

func recordOwedPlan(t *testing.T, r release, dir string) {
	old := r.programs(t)
	c := startReleased(t, old, "--mons", "1", "--osds", "4", "--hosts", "4", "--no-page")
	c.run(old.zeph(), "balancer", "on")
	c.run(old.zeph(), "flag", "set", "norebalance")
	c.withPool(func(pool client.Pool) { objects{}.storeAll(t, pool, recordedObjects(false)) })
	c.waitFor("the OSDs have reported the objects", func() bool {
		return bytes.Contains(c.run(old.zeph(), "status"), []byte("objects 35 "))
	})
	for _, name := range recordedOSDs { // the plan waits for the PGs to peer
		must(t, c.Pause(t.Context(), name))
	}
	c.run(old.zeph(), "ceph", "osd", "crush", "reweight", "osd.3", "0.001")
	log := c.run(old.zeph(), "log")
	must(t, c.Kill(t.Context(), "mon.a"))
	if hasHeld, hasPlanned := balancerProgress(log); !hasHeld || hasPlanned {
		t.Fatalf("no plan is owed:\n%s", log)
	}
	c.killAll()
	c.saveLab(dir)
}

// unreadableObjects returns the objects in a recording of corruption. All but "intact" are corrupt on every OSD.
func unreadableObjects() objects {
	return objects{"intact": repeating(300_000), "corrupt": repeating(300_001), "interrupted": repeating(300_002)}
}

// TestIncompleteBackups opens a generation from which a release had to leave out corrupt objects, and the cluster that
// it was taken from. Interrupted puts have left placeholders there, for a new object and, in 0.9, for a corrupt one.
func TestIncompleteBackups(t *testing.T) { forEachRecorded(t, "corrupt", v09, testIncompleteBackups) }

func testIncompleteBackups(t *testing.T, r release) {
	now, dir, stored := current.programs(t), r.recording(t, "corrupt", recordCorruption), unreadableObjects()
	both, err := filepath.Glob(filepath.Join(dir, generations, "*Z*"))
	if len(both) != 2 {
		t.Fatalf("the generations are %q: %v", both, err)
	}
	complete, incomplete := both[0], both[1]
	c := startRecorded(t, filepath.Join(dir, labName))
	zeph := func(args ...string) []byte { return c.run(now.zeph(), args...) }
	zeph("backup", "verify", complete)
	c.fails(c.command(now.zeph(), "backup", "verify", incomplete), "is incomplete")
	c.fails(c.command(now.zeph(), "backup", "restore", incomplete, "--pool", "demo", "--as", "rest"), "demo/corrupt")
	c.checkPool("rest", objects{"intact": stored["intact"]})
	if r != v09 { // its archives do not say what they are missing
		zeph("pool", "create", "imported", "--pg-num", "2")
		c.fails(c.command(now.zeph(), "pool", "import", filepath.Join(incomplete, "demo.tar"), "imported"), "corrupt")
	}

	c.withPool(func(pool client.Pool) {
		for _, name := range []string{"corrupt", "interrupted", "unborn"} {
			if data, _, err := pool.Get(t.Context(), name); err == nil {
				t.Errorf("%s can be read, and has %d bytes", name, len(data))
			}
		}
	})
	zeph("backup", "restore", complete, "--pool", "demo", "--overwrite")
	c.checkPool("demo", stored)
}

func recordCorruption(t *testing.T, r release, dir string) {
	old, stored, backups := r.programs(t), unreadableObjects(), filepath.Join(dir, generations)
	c := startReleased(t, old, "--mons", "1", "--osds", "3", "--pg-num", "2", "--no-page")
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		c.withPool(func(pool client.Pool) { objects{}.store(t, pool, name, stored[name]) })
	}
	c.run(old.zeph(), "backup", "create", backups)
	c.corruptEverywhere(stored["corrupt"].data[:64])
	c.corruptEverywhere(stored["interrupted"].data[:64])
	c.fails(c.command(old.zeph(), "backup", "create", backups), "2 objects could not be read")
	c.interruptPut(old, "demo/unborn")
	c.killAll()
	c.saveLab(filepath.Join(dir, labName))
}

// interruptPut kills a put of a large object after it has stored a chunk.
func (c *cluster) interruptPut(p programs, name string) {
	c.t.Helper()
	count := func() int {
		var df struct{ Pools []struct{ Objects int } }
		must(c.t, json.Unmarshal(c.run(p.zeph(), "df", "-o", "json"), &df))
		return df.Pools[0].Objects
	}
	before, put := count(), c.command(p.zeph(), "put", name, "-")
	stdin, err := put.StdinPipe()
	must(c.t, err)
	put.Stderr = c.t.Output()
	must(c.t, put.Start())
	defer put.Wait()
	defer put.Process.Kill()
	_, err = stdin.Write(repeating(2*client.PieceSize + 1).data)
	must(c.t, err)
	c.waitFor("the put has stored its chunks", func() bool { return count() >= before+2 })
}
