package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestCephDumpAsFile passes an osdmap in Ceph's JSON format to the flags that read a map from a file. The resulting
// mappings must match the cluster's.
func TestCephDumpAsFile(t *testing.T) {
	t.Chdir("testdata")
	file := filepath.Join(t.TempDir(), "osdmap.json")
	for _, epoch := range []string{"", "40"} {
		dump, talk, code := zeph(strings.Fields("osd dump --format ceph " + epoch)...)
		if code != 0 || talk != "" {
			t.Fatalf("exit code %d: %s", code, talk)
		}
		if err := os.WriteFile(file, []byte(dump), 0o666); err != nil {
			t.Fatal(err)
		}
		got, talk, code := zeph("place", "pgs", "--osdmap", file, "--crush", "maps/small.crush.json")
		want, _, _ := zeph("place", "pgs", "--osdmap", "maps/small.osdmap.json", "--crush", "maps/small.crush.json")
		if code != 0 || talk != "" || (got == want) != (epoch == "") { // in epoch 40, osd.3 was down
			t.Errorf("epoch %q: exit code %d: %s\n%s\nthe newest:\n%s", epoch, code, talk, got, want)
		}
	}
}

// TestDumpedMapIsTheSame dumps the CRUSH map in each format and installs it again. Each dump must be recognized as
// identical to the cluster's current map.
func TestDumpedMapIsTheSame(t *testing.T) {
	t.Chdir("testdata")
	for _, form := range []string{"text", "json", "cbor"} {
		dump, talk, code := zeph("crush", "dump", "--to", form)
		if code != 0 || talk != "" {
			t.Fatalf("%s: exit code %d: %s", form, code, talk)
		}
		_, talk, code = zephWith([]byte(dump), "crush", "set", "-")
		if code != 0 || talk != "the cluster already has this CRUSH map\n" {
			t.Errorf("%s: exit code %d: %s", form, code, talk)
		}
	}
}
