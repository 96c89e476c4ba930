package v1

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/run/realtime"
	"zeph/pkg/client"
)

// facts holds what a recording's test cannot compute.
type facts struct {
	Pools     []string
	HasSnap   bool
	AuditHead string
	Key       accessKey
	Buckets   []string // the dump of testdata/buckets.py
}

var recordedOSDs = []string{"osd.0", "osd.1", "osd.2", "osd.3"}

// recordedObjects returns the objects of each pool, before or after the writes that osd.3 has missed. The recordings
// depend on this function, so it must not change.
func recordedObjects(isChanged bool) objects {
	all := objects{"striped": repeating(5 << 20), "overwritten": repeating(7000), "removed": repeating(100)}
	for i := range 30 {
		all[fmt.Sprint("small ", i)] = repeating(i * i * 100)
	}
	if isChanged {
		all["overwritten"], all["added"] = repeating(90_000), repeating(4<<20+1)
		delete(all, "removed")
	}
	return all
}

// repeating returns an object whose data compresses well. The recordings depend on it, so it must not change.
func repeating(size int) object {
	const period = 251 // a prime, so that a misplaced block shows
	pattern := make([]byte, period)
	rand.NewChaCha8([32]byte{byte(size), byte(size >> 8)}).Read(pattern)
	return objectWith(bytes.Repeat(pattern, size/period+1)[:size])
}

// TestRecordings starts the current daemons on the recording of each release, which needs no released binary.
// TestRecording01 covers 0.1.
func TestRecordings(t *testing.T) { forEachSince(t, v02, testRecording) }

func testRecording(t *testing.T, r release) {
	needPython(t, "boto3")
	dir := r.recording(t, "", recordCluster)
	var f facts
	readJSON(t, filepath.Join(dir, factsName), &f)

	now := current.programs(t)
	for _, name := range recordedOSDs {
		must(t, command(dir, now.daemons().OSD, "store", "fsck", "--deep", "--data", name))
	}
	c := &filled{cluster: startRecorded(t, dir), pools: map[string]objects{}, monday: recordedObjects(false)}
	for _, name := range f.Pools {
		c.pools[name] = recordedObjects(true)
	}
	c.waitHealthy(0)
	if f.HasSnap {
		c.check()
	}
	c.change(1)
	c.eachPool(func(pool client.Pool, stored objects) { stored.check(t, pool) })
	c.checkAudit(now, "mon.a", f.AuditHead)
	gateway, check := current.gateway(t), f.Key.expect(t, f.Buckets)
	if r == v02 { // its secret keys are stored in plaintext until the operator opts in
		url, stop := c.startGateway(gateway)
		check("before the keys are encrypted", url)
		c.run(gateway, "features", "enable", "inline", "encrypted-keys")
		if keys := c.run(gateway, "key", "ls", "-o", "json"); !bytes.Contains(keys, []byte(`"encrypted": true`)) {
			t.Errorf("the secret key is not encrypted: %s", keys)
		}
		stop()
	}
	url, _ := c.startGateway(gateway)
	check("after the upgrade", url, "resume")
	if r.isSince(v013) {
		f.Key.use(t, url, "finish_copies")
		file, err := client.ReadCluster(c.ClusterFile())
		must(t, err)
		if !realtime.IsStrictFSID(file.FSID) {
			t.Errorf("the fsid %v does not show that the cluster requires keys", file.FSID)
		}
	}
}

// recordCluster fills a released cluster, and kills it while one OSD has missed writes.
func recordCluster(t *testing.T, r release, dir string) {
	old, gateway := r.programs(t), r.gateway(t)
	flags := strings.Fields("--mons 1 --osds 4 --hosts 4 --auth cephx --no-page")
	c := &filled{cluster: startReleased(t, old, flags...), pools: map[string]objects{"demo": {}}}
	f := facts{HasSnap: true}
	c.run(old.zeph(), "pool", "create", "s3", "--pg-num", "4")
	c.run(old.zeph(), "pool", "create", "cold", "erasure", "--pg-num", "4")
	c.pools["cold"] = objects{}
	c.eachPool(func(pool client.Pool, stored objects) { stored.storeAll(t, pool, recordedObjects(false)) })
	c.run(old.zeph(), "snap", "create", "demo", "monday")
	f.Pools, f.Key = slices.Sorted(maps.Keys(c.pools)), c.addAccessKey(old, gateway)
	url, stop := c.startGateway(gateway)
	f.Buckets = f.Key.use(t, url, "fill", "start_copies", "dump")
	stop()
	f.AuditHead = strings.TrimSpace(string(c.run(old.zeph(), "audit", "head")))

	must(t, c.Stop(t.Context(), "osd.3"))
	c.eachPool(func(pool client.Pool, stored objects) {
		must(t, pool.Remove(t.Context(), "removed"))
		for _, name := range []string{"overwritten", "added"} {
			stored.store(t, pool, name, recordedObjects(true)[name])
		}
	})
	for _, name := range []string{"osd.0", "osd.1", "osd.2", "mon.a"} {
		must(t, c.Kill(t.Context(), name))
	}

	c.saveLab(dir)
	writeJSON(t, filepath.Join(dir, factsName), f)
}
