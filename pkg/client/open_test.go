package client

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/internal/run/runninglab"
)

// TestOpen checks that Open finds the cluster in the places that docs/use/cli.md lists, in that order.
func TestOpen(t *testing.T) {
	one, two := newFake(t), newFake(t)
	file := func(f *fake) string {
		path := filepath.Join(t.TempDir(), "zeph.yaml")
		if err := os.WriteFile(path, f.cluster.Encode(), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	nowhere := filepath.Join(t.TempDir(), "nowhere.yaml")
	for _, tt := range []struct {
		name            string
		flag, env, here string // cluster files
		labs            []*fake
		want            *fake
		err             string // a substring of the expected error
	}{
		{name: "option", flag: file(one), env: file(two), here: file(two), want: one},
		{name: "environment", env: file(one), here: file(two), want: one},
		{name: "this folder", here: file(one), labs: []*fake{two}, want: one},
		{name: "running lab", labs: []*fake{one}, want: one},
		{name: "two labs", labs: []*fake{one, two}, err: "2 labs are running: "},
		{name: "nothing", err: "no cluster file: $ZEPH_CLUSTER is not set, there is no ./zeph.yaml, and no lab is running (to start a lab: zeph lab up)"},
		{name: "missing file", env: nowhere, err: "cluster file " + nowhere + ": no such file or directory (a lab's directory has one: zeph lab up)"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Setenv("XDG_RUNTIME_DIR", t.TempDir()) // isolate the test from the user's lab registries
			t.Setenv("XDG_STATE_HOME", t.TempDir())
			t.Setenv(realtime.KeyringVariable, "")
			t.Setenv("ZEPH_CLUSTER", tt.env)
			t.Chdir(t.TempDir())
			if tt.here != "" {
				t.Chdir(filepath.Dir(tt.here))
			}
			for _, f := range tt.labs {
				pretendLab(t, f)
			}
			c, err := Open(t.Context(), func(o *OpenOptions) {
				o.ClusterFile, o.Transport = tt.flag, one.transport
				if tt.want == two {
					o.Transport = two.transport
				}
			})
			if tt.want == nil {
				if err == nil || !strings.Contains(err.Error(), tt.err) || !errors.As(err, new(*OpenError)) {
					t.Errorf("%v", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			if got := c.Cluster().FSID; got != tt.want.cluster.FSID {
				t.Errorf("connected to %v, want %v", got, tt.want.cluster.FSID)
			}
		})
	}
}

// pretendLab registers a fake lab whose only daemon is an idle child process. The test process would not do, because
// under qemu it sees a start time of its own that varies by thread.
func pretendLab(t *testing.T, f *fake) {
	dir := t.TempDir()
	daemon := exec.CommandContext(t.Context(), "sleep", "3600")
	wantError(t, daemon.Start(), nil)
	t.Cleanup(func() { _ = daemon.Wait() })
	pid := daemon.Process.Pid
	process, _ := runninglab.FindProcess(pid)
	at, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	lab, err := json.Marshal(map[string]any{"daemons": []map[string]any{{"name": "mon.a", "pid": pid, "began": process.Began}}})
	if err == nil {
		err = errors.Join(os.WriteFile(runninglab.ClusterFile(dir), f.cluster.Encode(), 0o644), os.WriteFile(filepath.Join(dir, "lab.json"), lab, 0o644),
			os.Symlink(at, filepath.Join(dir, "mon.a")), runninglab.Register(dir))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestOpenWithoutKey checks that Open rejects a keyring without the client's key.
func TestOpenWithoutKey(t *testing.T) {
	f := newFake(t)
	ring := filepath.Join(t.TempDir(), "keyring")
	if err := os.WriteFile(ring, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := Open(t.Context(), func(o *OpenOptions) { o.Cluster, o.Transport, o.Keyring, o.Name = f.cluster, f.transport, ring, "bob" })
	if err == nil || !strings.Contains(err.Error(), "client.bob") || !strings.Contains(err.Error(), "zeph auth get client.bob") {
		t.Errorf("%v", err)
	}
}

// TestOpenCanceled checks that Open's error contains no troubleshooting advice about the cluster if the caller canceled
// the context.
func TestOpenCanceled(t *testing.T) {
	f := newFake(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := Open(ctx, func(o *OpenOptions) { o.Cluster, o.Transport = f.cluster, f.transport })
	if !errors.Is(err, context.Canceled) || errors.As(err, new(*OpenError)) {
		t.Errorf("%v", err)
	}
}

// TestKeyFile checks that a key file overrides the client's key, that the cluster's public key still comes from a
// keyring, and that an unusable key file is an error rather than silently ignored.
func TestKeyFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		wantError(t, os.WriteFile(path, []byte(text), 0o600), nil)
		return path
	}
	key, public := auth.NewKey(), auth.NewClusterKey().Public()
	good := write("app.key", key.Text()+"\r\n")
	ring := write("ring", "[client.admin]\ncluster = "+public.String()+"\n")
	o := OpenOptions{KeyFile: good, Config: Config{Name: "app"}}
	c, err := o.withKeyFile(realtime.Cluster{Keys: realtime.Keyrings{Path: ring}})
	wantError(t, err, nil)
	if e, err := c.Keys.Find("client.app"); err != nil || e.Key.Public() != key.Public() || e.Cluster[0] != public {
		t.Errorf("%+v, %v", e, err)
	}
	for _, tt := range []struct{ file, keyring, want string }{
		{filepath.Join(dir, "missing"), ring, "no such file"},
		{ring, ring, "base64"},
		{good, write("empty", ""), "the public key of the cluster is not known"},
	} {
		_, err := Open(t.Context(), func(o *OpenOptions) { o.Cluster, o.KeyFile, o.Keyring = &realtime.Cluster{}, tt.file, tt.keyring })
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%+v: %v", tt, err)
		}
	}
}
