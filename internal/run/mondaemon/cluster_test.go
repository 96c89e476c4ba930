package mondaemon

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
)

func TestNewCluster(t *testing.T) {
	t.Parallel()
	c, err := newCluster([]string{"a=mon-a", "b=10.0.0.2:7300", "c=::1"})
	if err != nil {
		t.Fatal(err)
	}
	if c, err = realtime.ParseCluster(c.Encode()); err != nil {
		t.Fatal(err)
	}
	var at []string
	for _, m := range c.Mons {
		at = append(at, m.Name, m.Control, m.Hints)
		if m.Store.IsZero() {
			t.Errorf("mon.%s has no store", m.Name)
		}
	}
	const want = "a tcp://mon-a:7100 tcp://mon-a:7102 b tcp://10.0.0.2:7300 tcp://10.0.0.2:7302 c tcp://[::1]:7100 tcp://[::1]:7102"
	if got := strings.Join(at, " "); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	for _, args := range [][]string{{}, {"a"}, {"=h"}, {"a=h", "a=i"}, {"a=h:x"}, {"a=h:65535"}, {"a b=h"}, {"a=h:1:2"}} {
		if c, err := newCluster(args); err == nil {
			t.Errorf("%q: %s", args, c.Encode())
		}
	}
}

// TestNamesInNewCluster checks that names remain strings in the cluster file, even those that YAML would parse as
// numbers or null.
func TestNamesInNewCluster(t *testing.T) {
	t.Parallel()
	names := []string{"007", "01", "0x10", "1", "1e3", "a:b", "null", "true", "~"} // sorted
	var args []string
	for _, n := range names {
		args = append(args, n+"=h")
	}
	c, err := newCluster(args)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "zeph.yaml")
	if _, err := create(file, c.Encode(), false); err != nil {
		t.Fatal(err)
	}
	for i, n := range names {
		s := settings{name: n}
		s.Cluster = file
		if m, _, err := s.mine(); err != nil || m.Name != n || m.Store != c.Mons[i].Store {
			t.Errorf("--name %s: %+v, %v; want %+v", n, m, err, c.Mons[i])
		}
	}
	for _, n := range []string{"a/b", "a b", strings.Repeat("x", 30)} {
		if _, err := newCluster([]string{n + "=h"}); err == nil || !strings.Contains(err.Error(), "expected a short name") {
			t.Errorf("%q: %v", n, err)
		}
	}
}

// TestClusterFileStays checks that an existing cluster file is never overwritten: it may belong to
// a running cluster.
func TestClusterFileStays(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "zeph.yaml")
	for i, keep := range []bool{false, true, false} {
		made, err := create(file, []byte{byte('0' + i)}, keep)
		if made != (i == 0) || (err != nil) != (i == 2) {
			t.Errorf("%d: made %v, %v", i, made, err)
		}
	}
	if text, err := os.ReadFile(file); err != nil || string(text) != "0" {
		t.Errorf("the file has %q, %v", text, err)
	}
}

// runMon runs a zeph-mon command and returns its output.
func runMon(args ...string) (string, error) {
	cmd := Command()
	var out strings.Builder
	cmd.SetOut(&out)
	cmd.SetErr(&out)
	cmd.SetArgs(args)
	err := cmd.Execute()
	return out.String(), err
}

// TestNewClusterWithKeys checks which files new-cluster writes, and that rerunning it with --keep completes an
// interrupted run.
func TestNewClusterWithKeys(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "c.yaml")
	files := func() string {
		t.Helper()
		var names []string
		entries, err := os.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			names = append(names, e.Name())
		}
		return strings.Join(names, " ")
	}
	const all = "c.client.admin.keyring c.client.bootstrap-osd.keyring c.mon.keyring c.yaml"
	if _, err := runMon("new-cluster", "--cluster", file, "--auth", "yes", "a=h"); err == nil || !strings.Contains(err.Error(), "expected none or cephx") || files() != "" {
		t.Errorf("--auth yes: %v, files %s", err, files())
	}
	if out, err := runMon("new-cluster", "--cluster", file, "--auth", "cephx", "a=h"); err != nil || files() != all || !strings.Contains(out, "key of client.admin in "+dir) {
		t.Errorf("files %s, %v: %s", files(), err, out)
	}
	if ring, err := auth.ReadKeyring(filepath.Join(dir, "c.mon.keyring")); err != nil || ring.Entries[0].Settings["auth_service_required"] != "cephx" {
		t.Errorf("the keyring of the monitors: %v, %v", ring, err)
	}
	if _, err := runMon("new-cluster", "--cluster", file, "--keys", "a=h"); !errors.Is(err, fs.ErrExist) {
		t.Errorf("a second run: %v", err)
	}
	for _, name := range []string{"c.yaml", "c.client.admin.keyring"} {
		// Simulate an interrupted run. Such a run never leaves a cluster file without its keyrings, so remove the
		// cluster file too.
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := runMon("new-cluster", "--cluster", file, "--keys", "a=h"); err == nil || !strings.Contains(err.Error(), "--keep") {
		t.Errorf("after an interrupted run: %v", err)
	}
	if _, err := runMon("new-cluster", "--cluster", file, "--keys", "--keep", "a=h"); err != nil || files() != all {
		t.Errorf("with --keep: files %s, %v", files(), err)
	}
	if err := os.Remove(filepath.Join(dir, "c.mon.keyring")); err != nil {
		t.Fatal(err)
	}
	left := files()
	_, err := runMon("new-cluster", "--cluster", file, "--keys", "--keep", "a=h")
	if err == nil || !strings.Contains(err.Error(), "left from an earlier cluster") || files() != left {
		t.Errorf("without the monitors' keyring: files %s, %v", files(), err)
	}
}

// TestNewClusterAuth checks which clusters have keys, and which require them. An earlier command may have left files.
func TestNewClusterAuth(t *testing.T) {
	for _, tt := range []struct{ earlier, flags, variable, want string }{
		{want: "required"},
		{flags: "--keep", want: "required"},
		{flags: "--keys", variable: "cephx", want: "required"},
		{flags: "--auth cephx", variable: "none", want: "required"},
		{flags: "--keys", want: "optional"},
		{flags: "--keys --auth none", want: "optional"},
		{flags: "--auth none", want: "no keys"},
		{variable: "none", want: "no keys"},
		{earlier: "--auth none", flags: "--keep", want: "no keys"},
		{earlier: "--auth none", flags: "--keep --keys", want: "optional"},
		{earlier: "--keys", flags: "--keep --keys", variable: "cephx", want: "optional"}, // an upgrade under Compose
	} {
		file := filepath.Join(t.TempDir(), "zeph.yaml")
		run := func(flags, variable string) {
			t.Setenv(realtime.AuthVariable, variable)
			if variable == "" {
				os.Unsetenv(realtime.AuthVariable)
			}
			if _, err := runMon(append(strings.Fields("new-cluster a=127.0.0.1 "+flags), "--cluster", file)...); err != nil {
				t.Fatalf("%+v: %v", tt, err)
			}
		}
		if tt.earlier != "" {
			run(tt.earlier, "")
		}
		run(tt.flags, tt.variable)
		cluster, err := realtime.ReadCluster(file)
		if err != nil {
			t.Fatal(err)
		}
		got := "no keys"
		if ring, err := auth.ReadKeyring(realtime.KeyringOf(file, auth.MonName)); err == nil {
			got = "optional"
			if len(ring.Entries[0].Settings) > 0 {
				got = "required"
			}
		}
		if got != tt.want || realtime.IsStrictFSID(cluster.FSID) != (got == "required") {
			t.Errorf("%+v: got %s, and the fsid %v", tt, got, cluster.FSID)
		}
	}
}

// TestOpenClusterBesideStrictKeys checks that --auth none is not silently overruled by an earlier cluster's keyring.
func TestOpenClusterBesideStrictKeys(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "zeph.yaml")
	_, err := runMon("new-cluster", "--cluster", file, "a=127.0.0.1")
	if err := errors.Join(err, os.Remove(file)); err != nil {
		t.Fatal(err)
	}
	if _, err := runMon("new-cluster", "--cluster", file, "--auth", "none", "a=127.0.0.1"); err == nil || !strings.Contains(err.Error(), "move it away") {
		t.Errorf("got %v", err)
	}
}

// TestNewKeys checks that new-keys writes only the keyrings for an existing cluster.
func TestNewKeys(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "keys")
	if _, err := runMon("new-keys"); err == nil || !strings.Contains(err.Error(), "--out") {
		t.Errorf("without a folder: %v", err)
	}
	if _, err := runMon("new-keys", "--out", dir, "--cluster", "/etc/c.yaml"); err != nil {
		t.Fatal(err)
	}
	found, err := filepath.Glob(filepath.Join(dir, "c.*.keyring"))
	if err != nil || len(found) != 3 {
		t.Errorf("files %s, %v", found, err)
	}
}
