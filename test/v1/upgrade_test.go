package v1

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"testing"

	"zeph/internal/lab"
	"zeph/pkg/client"
)

// filled is a cluster that one release has created and filled: a replicated pool with a snapshot, an erasure pool, and S3 buckets.
type filled struct {
	*cluster
	pools        map[string]objects
	monday       objects // the pool demo in its snapshot
	checkBuckets func(when, url string, more ...string)
}

// startFilled starts and fills a cluster. more names further steps of testdata/buckets.py.
func startFilled(t *testing.T, r release, mons string, more ...string) *filled {
	t.Helper()
	needPython(t, "boto3")
	old, gateway := r.programs(t), r.gateway(t)
	c := &filled{cluster: startReleased(t, old, "--mons", mons, "--osds", "4", "--hosts", "4", "--auth", "cephx", "--no-page")}
	c.run(old.zeph(), "pool", "create", "cold", "erasure", "--pg-num", "4")
	c.run(old.zeph(), "pool", "create", "s3", "--pg-num", "4")
	c.pools = map[string]objects{"demo": c.fill(), "cold": {}}
	c.run(old.zeph(), "snap", "create", "demo", "monday")
	c.monday = maps.Clone(c.pools["demo"])
	c.eachPool(func(pool client.Pool, stored objects) {
		if len(stored) == 0 {
			stored.fill(t, pool)
		}
	})
	c.change(1)
	key := c.addAccessKey(old, gateway)
	url, stop := c.startGateway(gateway)
	defer stop()
	c.checkBuckets = key.fill(t, url, more...)
	return c
}

func (c *filled) eachPool(do func(client.Pool, objects)) {
	c.t.Helper()
	conn := c.connect()
	defer conn.Close()
	for name, stored := range c.pools {
		pool, err := conn.Pool(c.t.Context(), name)
		must(c.t, err)
		do(pool, stored)
	}
}

// change overwrites a small and a striped object in each pool, with data that depends on n.
func (c *filled) change(n int) {
	c.t.Helper()
	c.eachPool(func(pool client.Pool, stored objects) {
		stored.put(c.t, pool, "small 20", 500+n)
		stored.put(c.t, pool, "striped 1", 9<<20+n)
	})
}

// check compares the pools and the snapshot with what was written.
func (c *filled) check() {
	c.t.Helper()
	c.eachPool(func(pool client.Pool, stored objects) { stored.check(c.t, pool) })
	c.withPool(func(pool client.Pool) {
		monday, err := pool.Snap(c.t.Context(), "monday")
		must(c.t, err)
		c.monday.check(c.t, monday)
	})
}

// recoverOSD stops an OSD, writes while it is down, and starts it from the binaries of a release.
func (c *filled) recoverOSD(name string, p programs, n int) {
	c.t.Helper()
	must(c.t, c.Stop(c.t.Context(), name))
	c.change(n)
	c.use(p)
	must(c.t, c.Start(c.t.Context(), name))
	c.waitHealthy(0)
}

// TestRollingUpgrade upgrades a released cluster one daemon at a time, under load from an old and a new client. While
// the releases are mixed, OSDs of each one recover from the other, and gateways of both serve the same buckets.
func TestRollingUpgrade(t *testing.T) { forPrevious(t, testRollingUpgrade) }

func testRollingUpgrade(t *testing.T, r release) {
	old, now := r.programs(t), current.programs(t)
	oldNotes, newNotes, newGateway := r.notes(t), current.notes(t), current.gateway(t)
	c := startFilled(t, r, "3")
	printed := c.output(old)
	oldURL, _ := c.startGateway(r.gateway(t))
	newURL, _ := c.startGateway(newGateway)
	c.checkBuckets("with old daemons", newURL)

	endOld, endNew := c.load(oldNotes, "released"), c.load(newNotes, "present")
	c.replace("mon.a", now)
	c.recoverOSD("osd.0", now, 2)
	c.recoverOSD("osd.1", now, 3)
	c.recoverOSD("osd.2", old, 4)
	c.replace("mon.b", now)
	for _, name := range []string{"mon.a", "osd.0"} { // both kinds of daemon can be downgraded
		c.replace(name, old)
	}
	c.check()
	c.checkMixedVersions(old, now)
	c.script(now)
	for _, name := range []string{"mon.c", "osd.2", "osd.3", "mon.a", "osd.0"} {
		c.replace(name, now)
	}
	c.script(old)
	endOld()
	endNew()

	c.check()
	c.waitHealthy(0)
	for _, p := range []programs{old, now} {
		printed.compare(t, c.output(p))
	}
	c.checkBuckets("through the old gateway, with upgraded daemons", oldURL)
	c.checkBuckets("after the upgrade", newURL, "resume")
}

// checkMixedVersions checks that the CLIs of both releases show two versions for each kind of daemon.
func (c *cluster) checkMixedVersions(old, now programs) {
	c.t.Helper()
	for _, p := range []programs{old, now} {
		c.waitFor("ceph versions lists two releases", func() bool {
			var versions struct{ Mon, OSD map[string]int }
			must(c.t, json.Unmarshal(c.run(p.zeph(), "ceph", "versions"), &versions))
			return len(versions.Mon) == 2 && len(versions.OSD) == 2
		})
	}
}

// TestKilled kills all daemons of a released cluster while one OSD has missed writes, and starts the current daemons on
// their directories.
func TestKilled(t *testing.T) { forPrevious(t, testKilled) }

func testKilled(t *testing.T, r release) {
	now, gateway := current.programs(t), current.gateway(t)
	c := startFilled(t, r, "1")
	must(t, c.Stop(t.Context(), "osd.3"))
	c.change(2)
	for _, name := range []string{"osd.0", "osd.1", "osd.2", "mon.a"} {
		must(t, c.Kill(t.Context(), name))
	}
	c.use(now)
	for _, name := range []string{"osd.0", "osd.1", "osd.2", "osd.3"} {
		c.run(now.daemons().OSD, "store", "fsck", "--deep", "--data", filepath.Join(c.Dir(), name))
	}
	_, err := lab.Up(t.Context(), lab.Options{Dir: c.Dir(), Bin: programs(c.bin).daemons(), Progress: t.Output()})
	must(t, err)
	c.waitHealthy(0)
	c.check()
	url, _ := c.startGateway(gateway)
	c.checkBuckets("after the upgrade", url, "resume")
}
