package v1

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"zeph/pkg/client"
)

const (
	// corruptedKey is the omap key in which a recording has a flipped bit. The key stays in order with the bit flipped.
	corruptedKey = "key-3-corrupted"
	// identifiedMark is the bit with which a store marks the value of an entry whose corrupt key it has identified.
	identifiedMark = 0x80
)

// TestCorruptKeys opens a store in which a release has identified an omap entry with a corrupt key, and has marked it.
// The entry must still count as corrupt, and not as absent, so that the other replicas repair it.
func TestCorruptKeys(t *testing.T) { forEachRecorded(t, "keys", v012, testCorruptKeys) }

func testCorruptKeys(t *testing.T, r release) {
	now, dir := current.programs(t), r.recording(t, "keys", recordCorruptKey)
	if !hasMarkedEntry(readFile(t, dir, "osd.0", "kv.db")) {
		t.Fatal("the recording has no marked entry")
	}
	if command(dir, now.daemons().OSD, "store", "fsck", "--data", "osd.0") == nil {
		t.Error("fsck finds nothing wrong")
	}
	c := startRecorded(t, dir)
	c.run(now.zeph(), "osd", "primary-affinity", "0", "1")
	for _, other := range []string{"1", "2"} {
		c.run(now.zeph(), "osd", "primary-affinity", other, "0")
	}
	if got := c.run(now.zeph(), "omap", "get", "demo/index", corruptedKey); !bytes.HasPrefix(got, []byte("precious")) {
		t.Errorf("the entry has the value %q", got)
	}
}

func hasMarkedEntry(index []byte) bool {
	for _, after := range bytes.Split(index, []byte(corruptedKey))[1:] { // a value follows its key
		if len(after) > 0 && after[0]&identifiedMark != 0 {
			return true
		}
	}
	return false
}

func recordCorruptKey(t *testing.T, r release, dir string) {
	old := r.programs(t)
	c := startReleased(t, old, "--mons", "1", "--osds", "3", "--pg-num", "1", "--no-page")
	c.run(old.zeph(), "flag", "set", "noscrub")
	c.run(old.zeph(), "flag", "set", "nodeep-scrub")
	c.run(old.zeph(), "osd", "primary-affinity", "0", "0") // a primary would repair the entry at once
	set := func(rows map[string][]byte) {
		c.withPool(func(pool client.Pool) { must(t, pool.SetOmap(t.Context(), "index", rows)) })
	}
	rows := map[string][]byte{corruptedKey: []byte("precious")}
	for i := range 6 {
		rows[fmt.Sprint("key-", i)] = []byte("value")
	}
	set(rows)

	must(t, c.Stop(t.Context(), "osd.0"))
	index := filepath.Join(c.Dir(), "osd.0", "kv.db")
	flipped := []byte(corruptedKey)
	flipped[len(flipped)-1] ^= 1
	must(t, os.WriteFile(index, bytes.ReplaceAll(readFile(t, index), []byte(corruptedKey), flipped), 0o600))
	must(t, c.Start(t.Context(), "osd.0"))
	c.waitFor("osd.0 is back", func() bool { return bytes.Contains(c.run(old.zeph(), "pg", "ls"), []byte("active+clean")) })
	set(map[string][]byte{"key-4-later": []byte("value")})
	must(t, c.Stop(t.Context(), "osd.0")) // its checkpoint rewrites the page
	if !hasMarkedEntry(readFile(t, index)) {
		t.Fatal("the store has not marked the entry")
	}
	c.killAll()
	c.saveLab(dir)
}
