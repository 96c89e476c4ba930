package realtime

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/net/auth"
)

// TestNewKeys simulates an interruption after each keyring file is written, and checks that a rerun writes the missing
// files with the same keys.
func TestNewKeys(t *testing.T) {
	t.Parallel()
	for missing := range KeyNames {
		dir := t.TempDir()
		n := NewKeys{Cluster: filepath.Join(dir, "c.yaml"), Settings: map[string]string{"auth_cluster_required": "cephx"}}
		if made, err := n.Write(); made != 3 || err != nil {
			t.Fatalf("%d files, %v", made, err)
		}
		texts := make(map[string][]byte)
		files := n.Files()
		for name, file := range files {
			info, err := os.Stat(file)
			if err != nil || info.Mode() != 0o600 {
				t.Fatalf("%s: %v, %v", file, info, err)
			}
			texts[name], _ = os.ReadFile(file)
		}
		if _, err := n.Write(); !errors.Is(err, fs.ErrExist) {
			t.Errorf("a second run: %v", err)
		}
		for _, name := range KeyNames[1+missing:] {
			os.Remove(files[name])
		}
		n.Keep, n.Settings = true, nil
		if made, err := n.Write(); made != len(KeyNames)-1-missing || err != nil {
			t.Errorf("%d files, %v", made, err)
		}
		for name, file := range files {
			if text, err := os.ReadFile(file); !bytes.Equal(text, texts[name]) || err != nil {
				t.Errorf("%s has %s, %v; want %s", file, text, err, texts[name])
			}
		}
	}
}

// TestDirOfKeys checks that the secrets of monitors and administrators can be stored separately from the files that
// OSD hosts need.
func TestDirOfKeys(t *testing.T) {
	t.Parallel()
	all, secret := t.TempDir(), t.TempDir()
	n := NewKeys{Cluster: filepath.Join(all, "c.yaml"), Dir: secret}
	if _, err := n.Write(); err != nil {
		t.Fatal(err)
	}
	if files, err := os.ReadDir(all); err != nil || len(files) != 1 || files[0].Name() != "c.client.bootstrap-osd.keyring" {
		t.Errorf("beside the cluster file: %v, %v", files, err)
	}
	keys := Keyrings{Path: secret, cluster: n.Cluster}
	for _, name := range []string{auth.MonName, auth.AdminName} {
		if e, err := keys.Find(name); err != nil || e.Name != name {
			t.Errorf("%s: %v, %v", name, e, err)
		}
	}
}
