package v1

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/testenv"
	"zeph/pkg/client"
	"zeph/pkg/lab"
)

var record = flag.Bool("record", false, "record the releases that have no recording (make record-releases)")

// A recording is an archive of the directory that a release's lab left when its daemons were killed. Its keys were
// generated for that lab, and protect nothing.
const (
	maxRecording = 1_000_000 // bytes
	factsName    = "recording.json"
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
	repeating := func(size int) object {
		const period = 251 // a prime, so that a misplaced block shows
		pattern := make([]byte, period)
		rand.NewChaCha8([32]byte{byte(size), byte(size >> 8)}).Read(pattern)
		return objectWith(bytes.Repeat(pattern, size/period+1)[:size])
	}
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

// TestRecordings starts the current daemons on the recording of each release, which needs no released binary.
// TestRollingUpgrade01 covers 0.1.
func TestRecordings(t *testing.T) { forEachSince(t, v02, testRecording) }

func testRecording(t *testing.T, r release) {
	needPython(t, "boto3")
	testenv.Program(t, "xz", "xz-utils")
	archive := filepath.Join("testdata", "recordings", r.name+".tar.xz")
	if _, err := os.Stat(archive); err != nil && *record {
		recordRelease(t, r, archive)
	}
	switch info, err := os.Stat(archive); {
	case err != nil:
		t.Fatalf("%v; run make record-releases", err)
	case info.Size() > maxRecording:
		t.Errorf("%s has %d bytes, more than %d", archive, info.Size(), maxRecording)
	}
	dir := t.TempDir()
	must(t, command(".", "tar", "-xJf", archive, "-C", dir))
	var f facts
	readJSON(t, filepath.Join(dir, factsName), &f)

	now := current.programs(t)
	for _, name := range recordedOSDs {
		must(t, command(dir, now.daemons().OSD, "store", "fsck", "--deep", "--data", name))
	}
	// The lab notices that its directory is a copy, and picks new ports.
	l, err := lab.Up(t.Context(), lab.Options{Dir: dir, Bin: now.daemons(), Progress: t.Output()})
	must(t, err)
	c := &filled{cluster: &cluster{Lab: l, t: t}, pools: map[string]objects{}, monday: recordedObjects(false)}
	c.endWithTest()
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
	url, _ := c.startGateway(current.gateway(t))
	f.Key.expect(t, f.Buckets)("after the upgrade", url, "resume")
}

// recordRelease fills a released cluster, kills it while one OSD has missed writes, and archives its directory.
func recordRelease(t *testing.T, r release, archive string) {
	old, gateway := r.programs(t), r.gateway(t)
	flags := strings.Fields("--mons 1 --osds 4 --hosts 4 --auth cephx --no-page")
	c := &filled{cluster: startReleased(t, old, flags...), pools: map[string]objects{"demo": {}}}
	f := facts{HasSnap: r != v02}
	c.run(old.zeph(), "pool", "create", "s3", "--pg-num", "4")
	if r != v02 {
		c.run(old.zeph(), "pool", "create", "cold", "erasure", "--pg-num", "4")
		c.pools["cold"] = objects{}
	}
	c.eachPool(func(pool client.Pool, stored objects) {
		for name, o := range recordedObjects(false) {
			stored.store(t, pool, name, o)
		}
	})
	if f.HasSnap {
		c.run(old.zeph(), "snap", "create", "demo", "monday")
	}
	f.Pools, f.Key = slices.Sorted(maps.Keys(c.pools)), c.addAccessKey(old, gateway)
	url, stop := c.startGateway(gateway)
	f.Buckets = f.Key.use(t, url, "fill", "dump")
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

	dir := t.TempDir()
	must(t, command(c.Dir(), "cp", "-a", ".", dir))
	writeJSON(t, filepath.Join(dir, factsName), f)
	forgetMachine(t, dir)
	partial := filepath.Join(t.TempDir(), "partial")
	must(t, command(dir, "tar", "--owner=0", "--group=0", "--numeric-owner", "-cJf", partial, "."))
	must(t, command(".", "mv", partial, archive))
}

// forgetMachine removes the logs, paths and ids of this machine from a copy of a lab.
func forgetMachine(t *testing.T, dir string) {
	var state map[string]any
	readJSON(t, filepath.Join(dir, "lab.json"), &state)
	delete(state, "home")
	state["binaries"] = map[string]string{"mon": "/zeph-mon", "osd": "/zeph-osd"}
	for _, d := range state["daemons"].([]any) {
		daemon := d.(map[string]any)
		daemon["folder"] = "/recorded/" + daemon["name"].(string)
	}
	writeJSON(t, filepath.Join(dir, "lab.json"), state)
	must(t, os.RemoveAll(filepath.Join(dir, "cuts")))
	must(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if slices.Contains([]string{"log", "stdout", "pid", "place"}, entry.Name()) {
			return os.Remove(path)
		}
		content, err := os.ReadFile(path)
		if bytes.Contains(content, []byte(os.TempDir()+"/")) {
			return fmt.Errorf("%s names a path of this machine", path)
		}
		return err
	}))
}

func readJSON(t *testing.T, path string, v any) {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	must(t, json.Unmarshal(text, v))
}

func writeJSON(t *testing.T, path string, v any) {
	t.Helper()
	text, err := json.MarshalIndent(v, "", "  ")
	must(t, err)
	must(t, os.WriteFile(path, text, 0o600))
}
