package mondaemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/run/daemon"
	"zeph/internal/run/realtime"
)

// TestMonitorTakesItsKeyring checks that a monitor copies the keyring next to the cluster file into its data directory
// at startup, and uses that copy from then on.
func TestMonitorTakesItsKeyring(t *testing.T) {
	t.Setenv(realtime.KeyringVariable, "")
	dir := t.TempDir()
	s := &settings{Common: daemon.Common{Data: filepath.Join(dir, "data"), Cluster: filepath.Join(dir, "c.yaml")}, name: "a"}
	if err := os.Mkdir(s.Data, 0o755); err != nil {
		t.Fatal(err)
	}
	if k, err := s.keys(realtime.NewFSID(false)); err != nil || k.core != nil || k.world != nil {
		t.Fatalf("without a keyring: %+v, %v", k, err)
	}
	if _, err := runMon("new-cluster", "--cluster", s.Cluster, "--auth", "cephx", "a=h"); err != nil {
		t.Fatal(err)
	}
	k, err := s.keys(realtime.NewFSID(false))
	if err != nil || k.core == nil || k.world == nil || len(k.core.First) != 2 || len(k.settings) != 2 || k.settings[0].Value != "cephx" {
		t.Fatalf("with a keyring: %+v, %v", k, err)
	}
	if err := k.core.Validate(); err != nil {
		t.Error(err)
	}
	if info, err := os.Stat(s.KeyringPath()); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the copy: %v, %v", info, err)
	}

	beside := realtime.KeyringOf(s.Cluster, "mon.")
	if err := os.Remove(beside); err != nil {
		t.Fatal(err)
	}
	if again, err := s.keys(realtime.NewFSID(false)); err != nil || again.core == nil || again.core.Cluster != k.core.Cluster {
		t.Errorf("with the copy alone: %+v, %v", again, err)
	}
	if err := os.WriteFile(s.KeyringPath(), []byte("[mon.]\n\tkey = abc\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := s.keys(realtime.NewFSID(false)); err == nil || strings.Contains(err.Error(), "abc") {
		t.Errorf("a damaged keyring: %v", err)
	}
}

// TestMonitorNeedsTheKeyringOfAStrictCluster gives a monitor only the cluster file, and then a keyring that does not
// require authentication by itself.
func TestMonitorNeedsTheKeyringOfAStrictCluster(t *testing.T) {
	t.Setenv(realtime.KeyringVariable, "")
	dir := t.TempDir()
	s := &settings{Common: daemon.Common{Data: t.TempDir(), Cluster: filepath.Join(dir, "c.yaml")}, name: "a"}
	if _, err := runMon("new-cluster", "--cluster", s.Cluster, "--keyring", t.TempDir(), "a=h"); err != nil {
		t.Fatal(err)
	}
	cluster, err := s.ReadCluster()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.keys(cluster.FSID); err == nil || !strings.Contains(err.Error(), "copy "+filepath.Join(dir, "c.mon.keyring")) {
		t.Errorf("without a keyring: %v", err)
	}
	lax := realtime.NewKeys{Cluster: s.Cluster, Keep: true}
	if _, err := lax.Write(); err != nil {
		t.Fatal(err)
	}
	if k, err := s.keys(cluster.FSID); err != nil || len(k.settings) != 2 || k.settings[1].Value != realtime.AuthCephx {
		t.Errorf("with a keyring that has no settings: %v, %v", k.settings, err)
	}
}
