package lab

import (
	"bytes"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

// TestKeysAreOnlyInPrivateFiles searches a cluster's files for keys. Only keyrings and monitor data may contain them,
// and only their owner may read those files. An OSD has no key but its own.
func TestKeysAreOnlyInPrivateFiles(t *testing.T) {
	testenv.Long(t, "starts processes")
	debug := []string{"--log-level", "debug"}
	opts := Options{Dir: filepath.Join(t.TempDir(), "lab"), Mons: 1, OSDs: 1, Auth: true, MonArgs: debug, OSDArgs: debug, Bin: daemons(t), Progress: progressLog{t}}
	l, err := Up(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Down(context.Background()) })
	secrets := useKeys(t, l)
	found := make(map[string]bool)
	err = filepath.WalkDir(l.Dir(), func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		rel, _ := filepath.Rel(l.Dir(), path)
		for name, secret := range secrets {
			if !bytes.Contains(text, []byte(secret)) {
				continue
			}
			found[name] = true
			info, err := d.Info()
			isSecret := strings.HasSuffix(rel, "keyring") || strings.HasPrefix(rel, "mon.a/") && rel != "mon.a/log" && !strings.HasSuffix(rel, ".jsonl")
			if err != nil || !isSecret || info.Mode().Perm() != 0o600 {
				t.Errorf("%s has the key of %s, mode %v, %v", rel, name, info.Mode(), err)
			}
			if strings.HasPrefix(rel, "osd.0/") && name != "osd.0" {
				t.Errorf("the folder of osd.0 has the key of %s", name)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for name := range secrets {
		if !found[name] {
			t.Errorf("no file has the key of %s: the search finds nothing", name)
		}
	}
}

// useKeys creates, reads and replaces keys, and returns the secret halves of all keys of the cluster, keyed by owner.
func useKeys(t *testing.T, l *Lab) map[string]string {
	t.Helper()
	c, err := l.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	first, second := auth.NewKey().Text(), auth.NewKey().Text()
	for _, command := range []client.Args{
		{"": "auth get-or-create", "name": "client.app", "key": first, "mon": "allow r"},
		{"": "auth get", "name": "client.app"},
		{"": "auth rotate", "name": "client.app", "key": second},
		// "key" is not a valid argument here; the error must not echo its value
		{"": "auth get", "name": "client.app", "key": second},
		{"": "status"},
	} {
		name := command[""]
		delete(command, "")
		if _, err := c.MonCommand(t.Context(), name, command); err != nil && strings.Contains(err.Error(), second[:40]) {
			t.Errorf("%s: the error has the key: %v", name, err)
		}
	}
	ring, err := auth.ReadKeyring(realtime.KeyringOf(l.ClusterFile(), auth.MonName))
	if err != nil {
		t.Fatal(err)
	}
	// the first 40 base64 characters encode 30 bytes of the private key
	secrets := map[string]string{"client.app": second[:40]}
	for _, e := range ring.Entries {
		if text := e.Key.Text(); e.Name != auth.MonName {
			secrets[e.Name] = text[:40]
		} else {
			secrets[e.Name] = e.Signer.Text()[:40]
		}
	}
	return secrets
}
