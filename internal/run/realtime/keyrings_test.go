package realtime

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/net/auth"
)

// writeKeyring writes a keyring file with new keys for some entities.
func writeKeyring(t *testing.T, path string, names ...string) {
	t.Helper()
	var ring auth.Keyring
	for _, name := range names {
		ring.Entries = append(ring.Entries, auth.Entry{Name: name, Key: auth.NewKey()})
	}
	if err := os.WriteFile(path, ring.Encode(), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestFindKey(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "zeph.yaml")
	if err := os.WriteFile(file, []byte("fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11\nmons: {a: {control: \"tcp://h:1\"}}\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	runtime := filepath.Join(dir, "runtime")
	if err := os.MkdirAll(filepath.Join(runtime, "zeph"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("XDG_RUNTIME_DIR", runtime)
	t.Setenv(KeyringVariable, "")
	writeKeyring(t, filepath.Join(dir, "zeph.client.app.keyring"), "client.app")
	writeKeyring(t, filepath.Join(dir, "zeph.client.wrong.keyring"), "client.other")
	writeKeyring(t, filepath.Join(dir, "all"), "client.app", "client.bob")
	c, err := ReadCluster(file)
	if err != nil {
		t.Fatal(err)
	}
	writeKeyring(t, LoginKeyring(c.FSID, "client.login"), "client.login")
	find := func(keys Keyrings, name, want string) {
		t.Helper()
		e, err := keys.Find(name)
		if want == "" && (err != nil || e.Name != name || e.Key.IsZero()) {
			t.Errorf("%s: %+v, %v", name, e, err)
		}
		if want != "" && (!errors.As(err, new(*NoKeyError)) || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v; want an error with %q", name, err, want)
		}
	}
	find(c.Keys, "client.app", "")
	find(c.Keys, "client.login", "")
	find(c.Keys, "client.bob", "zeph.client.bob.keyring: no such file")
	find(c.Keys, "client.wrong", "it has no section [client.wrong]")
	if _, err := c.Keys.Find("client.bob"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%v: not recognized as a missing file", err)
	}
	if _, err := c.Keys.FindComplete("client.app"); err == nil || !strings.Contains(err.Error(), `no line "cluster`) {
		t.Errorf("a section with only a key: got %v", err)
	}

	for _, place := range []string{filepath.Join(dir, "all"), dir} {
		t.Setenv(KeyringVariable, place)
		if c, err = ReadCluster(file); err != nil {
			t.Fatal(err)
		}
		find(c.Keys, "client.app", "")
	}
	find(Keyrings{Path: filepath.Join(dir, "all")}, "client.bob", "")
	find(Keyrings{Ring: &auth.Keyring{Entries: []auth.Entry{{Name: "client.bob", Key: auth.NewKey()}}}}, "client.bob", "")
	find(Keyrings{}, "client.bob", "there is no key for client.bob")

	if err := os.WriteFile(filepath.Join(dir, "zeph.client.app.keyring"), []byte("[client.app]\nkey = x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Keys.Find("client.app"); err == nil || errors.As(err, new(*NoKeyError)) {
		t.Errorf("a damaged keyring: %v", err)
	}
}

// TestFindLogin checks that a client whose own keyring has no key falls back to the keyring written by zeph login, and
// that the cluster's public key can be found before the login.
func TestFindLogin(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "zeph.yaml")
	if err := os.WriteFile(file, []byte("fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11\nmons: {a: {control: \"tcp://h:1\"}}\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Setenv("XDG_RUNTIME_DIR", dir)
	t.Setenv(KeyringVariable, "")
	public := auth.NewClusterKey().Public()
	keyless := auth.Keyring{Entries: []auth.Entry{{Name: "client.app", Cluster: []auth.ClusterPublic{public}}}}
	selected := filepath.Join(dir, "app.keyring")
	for _, path := range []string{selected, KeyringOf(file, "client.app")} {
		if err := os.WriteFile(path, keyless.Encode(), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c, err := ReadCluster(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"", selected} {
		keys := c.Keys
		keys.Path = path
		if e, err := keys.Find("client.app"); !errors.As(err, new(*NoKeyError)) || !strings.Contains(err.Error(), "log in first: zeph login client.app") {
			t.Errorf("before the login, with --keyring %q: %v, %v", path, e, err)
		}
		if got, err := keys.ClusterKeys("client.app"); err != nil || len(got) != 1 || got[0] != public {
			t.Errorf("public key of the cluster, with --keyring %q: %v, %v", path, got, err)
		}
	}
	if got, err := c.Keys.ClusterKeys("client.other"); err == nil || !strings.Contains(err.Error(), "zeph auth get client.other") {
		t.Errorf("a client without a keyring: %v, %v", got, err)
	}
	if err := os.Mkdir(filepath.Join(dir, "zeph"), 0o700); err != nil {
		t.Fatal(err)
	}
	writeKeyring(t, LoginKeyring(c.FSID, "client.app"), "client.app")
	for _, path := range []string{"", selected} {
		keys := c.Keys
		keys.Path = path
		if e, err := keys.Find("client.app"); err != nil || e.Key.IsZero() {
			t.Errorf("after the login, with --keyring %q: %v, %v", path, e, err)
		}
	}
}
