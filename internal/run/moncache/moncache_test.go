package moncache

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/run/realtime"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// monmap builds a monmap from words of the form NAME=HOST. Each monitor's store UUID is derived from its name.
func monmap(version uint64, mons string) *wire.Monmap {
	m := &wire.Monmap{Version: version}
	for word := range strings.FieldsSeq(mons) {
		name, host, _ := strings.Cut(word, "=")
		m.Mons = append(m.Mons, wire.MonInfo{Name: name, Control: "tcp://" + host + ":1", Store: osdmap.UUID{name[0]}})
	}
	return m
}

func file(mons string) *realtime.Cluster { return realtime.ClusterOf(osdmap.UUID{1}, monmap(0, mons)) }

func text(mons []realtime.ClusterMon) string {
	var words []string
	for _, m := range mons {
		words = append(words, m.Name+"="+hostOf(m))
	}
	return strings.Join(words, " ")
}

func hostOf(m realtime.ClusterMon) string {
	return strings.TrimSuffix(strings.TrimPrefix(m.Control, "tcp://"), ":1")
}

func TestCache(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	old := file("b=b")
	if path := Path(old); !strings.HasSuffix(path, ".db656e3c7515b1b6.json") { // the Python tests expect the same hash
		t.Errorf("path %s", path)
	}
	for _, step := range []struct {
		why     string
		version uint64
		mons    string
		seeds   string
		cached  int
	}{
		{"the file is current", 1, "b=b", "b=b", 0},
		{"the file is for a copy of the cluster", 2, "b=original", "b=b", 0},
		{"a monitor is added", 3, "b=b c=c", "b=b c=c", 1},
		{"the last monitor of the file is removed", 5, "c=c d=d", "c=c d=d b=b", 1},
		{"a removed monitor sends an old monmap", 4, "b=b", "c=c d=d b=b", 1},
	} {
		Save(old, monmap(step.version, step.mons))
		if got, files := text(Seeds(old)), OldFiles(old.FSID); got != step.seeds || len(files) != step.cached {
			t.Errorf("%s: seeds %q, expected %q; old files %v", step.why, got, step.seeds, files)
		}
	}
	if got := text(Seeds(file("b=copy"))); got != "b=copy" {
		t.Errorf("another file with the same fsid has the seeds %q", got)
	}
	for _, corrupt := range []string{"", "{", `{"mons": [{"name": "a b", "control": "tcp://x:1"}, {"name": "e"}]}`} {
		if err := os.WriteFile(Path(old), []byte(corrupt), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := text(Seeds(old)); got != "b=b" {
			t.Errorf("cache file %q: seeds %q", corrupt, got)
		}
	}
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(Path(old)), ".new-*")); len(left) > 0 {
		t.Errorf("temporary files: %v", left)
	}
}

func TestAt(t *testing.T) {
	for addr, hints := range map[string]string{
		"h1": "tcp://h1:7102", "10.0.0.1:80": "tcp://10.0.0.1:82", "::1": "tcp://[::1]:7102", "[::1]:80": "tcp://[::1]:82",
		"": "", ":80": "", "h1:0": "", "h1:65534": "", "h1:x": "", "a:b:c": "", "tcp://h1:80": "", "10.0.0.0/24": "",
	} {
		if m, err := At("a", addr); m.Hints != hints || (err == nil) != (hints != "") {
			t.Errorf("%q: %+v, %v", addr, m, err)
		}
	}
}
