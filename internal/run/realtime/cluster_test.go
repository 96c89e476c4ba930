package realtime

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
)

func TestClusterFile(t *testing.T) {
	t.Parallel()
	const text = `fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11
mons:
  a: {control: "tcp://127.0.0.1:41001", bulk: "tcp://127.0.0.1:41002", hints: "tcp://127.0.0.1:41003", store: 0a000000-0000-0000-0000-000000000001}
  b: {control: "tcp://127.0.0.1:41004"}
`
	c, err := ParseCluster([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if got := string(c.Encode()); got != text {
		t.Errorf("Encode returned\n%s", got)
	}
	a, _ := c.Mon("a")
	if len(c.Mons) != 2 || a.Control != "tcp://127.0.0.1:41001" || a.Store != (osdmap.UUID{0: 0x0a, 15: 1}) {
		t.Errorf("%+v", c)
	}
	if d := c.Dests()[1]; d.Entity.String() != "mon.b" || len(d.Addrs) != 1 {
		t.Errorf("%+v", d)
	}
}

// A monitor's name stays a string, quoted or not, whatever type YAML would give it.
func TestMonitorNames(t *testing.T) {
	t.Parallel()
	const fsid = "fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11\n"
	for _, name := range []string{"a", "01", "007", "0x10", "0o17", "1_000", "1e3", "1.10", "+1", ".inf", "true", "Yes", "null", "~", "on", "2001-01-01", "12:30", "a:b", "-", "mon-b.example"} {
		for _, text := range []string{name, QuoteName(name), "'" + name + "'"} {
			c, err := ParseCluster([]byte(fsid + "mons:\n  " + text + ": {control: x}\n"))
			if err != nil || c.Mons[0].Name != name {
				t.Errorf("%s: %+v, %v; want %q", text, c, err, name)
			}
		}
	}
	all := &Cluster{FSID: osdmap.UUID{1}}
	for c := byte('!'); c <= '~'; c++ { // all characters that a name may contain
		all.Mons = append(all.Mons, ClusterMon{Name: string(c), Control: "x"}, ClusterMon{Name: string(c) + "1", Control: "x"})
	}
	all.sort()
	back, err := ParseCluster(all.Encode())
	if err != nil || !slices.Equal(back.Mons, all.Mons) {
		t.Errorf("%v:\n%s\n%+v", err, all.Encode(), back)
	}
}

func TestInvalidClusterFiles(t *testing.T) {
	t.Parallel()
	const fsid = "fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11\n"
	for text, want := range map[string]string{
		"":                                     "fsid",
		"fsid: x\n":                            "uuid",
		fsid:                                   "at least one monitor",
		fsid + "mons: {a: {}}\n":               "control address is missing",
		fsid + "mons: {a: {contrl: x}}\n":      "unknown field",
		fsid + "mons: {'a b': {control: x}}\n": "entity",
		fsid + "mons: {a: {control: x, store: y}}\n": "store: uuid",
		fsid + "mons: [1]\n":                         "sequence",
	} {
		if _, err := ParseCluster([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want something about %q", text, err, want)
		}
	}
}

// TestClusterFileAsSaved checks that the parser drops nothing from a cluster file that has, for example, a byte-order
// mark, CRLF line endings or YAML anchors.
func TestClusterFileAsSaved(t *testing.T) {
	const head = "fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11\r\nmons:\r\n"
	c, err := ParseCluster([]byte("\xef\xbb\xbf---\r\n" + head + "  a: &same {control: tcp://h:1}\r\n  b: *same\r\n"))
	if err != nil || len(c.Mons) != 2 || c.Mons[1].Control != "tcp://h:1" {
		t.Errorf("%+v, %v", c, err)
	}
	for mons, want := range map[string]string{
		"  a: {control: x}\n---\n" + head:        "a second document",
		"  1: {control: x}\n  '1': {control: y}": `"1"`,
		"  a: {control: [x, y]}":                 "[3:16]",
		"  a: {control: !env X}":                 "the tag !env",
		"  a:":                                   "mapping is expected",
	} {
		if _, err := ParseCluster([]byte(head + mons)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", mons, err, want)
		}
	}
}

func TestClusterFileCorpus(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "zeph.yaml")
	testenv.Corpus(t, "testdata/cluster_files.txt", func(text []byte) (string, error) {
		if err := os.WriteFile(file, text, 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := ReadCluster(file)
		if err != nil {
			return "", err
		}
		var all []string
		for _, m := range c.Mons {
			all = append(all, m.Name+"="+m.Control)
		}
		if c.Proxy != "" {
			all = append(all, c.Proxy)
		}
		if e := c.Keys.Inline; e != nil {
			all = append(all, e.Name+"="+e.Key.Text()[:4])
		}
		if again, err := ParseCluster(c.Encode()); err != nil || again.Proxy != c.Proxy || !reflect.DeepEqual(again.Keys.Inline, c.Keys.Inline) {
			t.Errorf("Encode loses the proxy or the key: %v\n%s", err, c.Encode())
		}
		return strings.Join(all, " "), nil
	})
}
