package osddaemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/disk"
)

// stoppedStore creates a store with an object, and returns its directory.
func stoppedStore(t *testing.T) string {
	t.Helper()
	data := filepath.Join(t.TempDir(), "osd.3")
	if out, code := zephOSD(t, "mkfs", "--id", "3", "--data", data, "--cluster", clusterFile(t, fsid)); code != 0 {
		t.Fatal(out)
	}
	st, err := disk.Open(data, disk.Config{})
	if err != nil {
		t.Fatal(err)
	}
	cat, txn := store.Key{Pool: 1, Hash: 5, Name: "cat.jpg"}, new(store.Txn)
	txn.MakePG(osdmap.PGID{Pool: 1}, 1)
	txn.Write(cat, 0, make([]byte, 100_000))
	txn.SetAttr(cat, "colour", []byte("red"))
	if err := errors.Join(submit(st, txn), st.Close()); err != nil {
		t.Fatal(err)
	}
	return data
}

func TestStoreCommands(t *testing.T) {
	t.Parallel()
	data := stoppedStore(t)
	expect := func(args string, code int, want ...string) string {
		t.Helper()
		out, got := zephOSD(t, append(strings.Fields("store "+args), "--data", data)...)
		for _, w := range want {
			if !strings.Contains(out, w) {
				t.Errorf("store %s: %q is not in: %s", args, w, out)
			}
		}
		if got != code {
			t.Errorf("store %s: exit code %d: %s", args, got, out)
		}
		return out
	}
	expect("inspect", 0, "osd.3 of cluster "+fsid, "format 2", "1.0", "kv.db")
	expect("inspect 1/cat.jpg", 0, "pg 1.0", "100000 bytes", `"colour"`, `"red"`, "in the block file")
	expect("inspect 1/dog.jpg", 1, data, "no object dog.jpg in pool 1")
	expect("inspect cat.jpg", 2, "expected POOL-ID/OBJECT")
	expect("inspect 1/a 1/b", 2)
	expect("stats", 0, "block: object data", "O: objects")
	expect("stats -o yaml", 2, "expected text or json")
	expect("fsck", 0, "found no problems")
	expect("compact", 0, "freed ")
	var records []disk.ObjectRecord
	if out := expect("inspect -o json 1/cat.jpg", 0); json.Unmarshal([]byte(out), &records) != nil || len(records) != 1 || records[0].Bytes != 100_000 {
		t.Errorf("json: %s", out)
	}
	block, err := os.OpenFile(filepath.Join(data, "block"), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = block.WriteAt([]byte("rot"), int64(records[0].Blocks[0].At)+5000)
	if err := errors.Join(err, block.Close()); err != nil {
		t.Fatal(err)
	}
	expect("fsck", 0)
	expect("fsck --deep", 1, "cat.jpg: bytes 4096 to 8192 are corrupt", "fsck found 1 problem")
	expect("compact", 0)
	expect("fsck --deep -o json", 1, `"part": "data"`, `"object": "1:00000005:cat.jpg"`)
	if err := os.Remove(filepath.Join(data, "super")); err != nil {
		t.Fatal(err)
	}
	expect("inspect", 1, "osd.3 of cluster "+fsid, "problem: ", "no store")
}

func TestCompletion(t *testing.T) {
	t.Parallel()
	if out, code := zephOSD(t, "__complete", "store", ""); code != 0 || !strings.Contains(out, "compact\t") {
		t.Errorf("exit code %d: %s", code, out)
	}
	if out, code := zephOSD(t, "completion", "bash"); code != 0 || !strings.Contains(out, "zeph-osd") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestStoreInUse(t *testing.T) {
	t.Parallel()
	data := stoppedStore(t)
	st, err := disk.Open(data, disk.Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	for _, verb := range []string{"inspect", "stats", "fsck", "compact"} {
		if out, code := zephOSD(t, "store", verb, "--data", data); code != 1 || !strings.Contains(out, fmt.Sprintf("%s, process %d: directory is in use: stop the OSD first", data, os.Getpid())) {
			t.Errorf("%s: exit code %d: %s", verb, code, out)
		}
	}
}
