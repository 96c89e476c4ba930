package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// TestKeyringFile checks that --out writes a usable keyring that only its owner can read, regardless of the mode of the
// file it replaces.
func TestKeyringFile(t *testing.T) {
	t.Chdir("testdata")
	file := filepath.Join(t.TempDir(), "app.keyring")
	for _, command := range []string{"auth get-or-create client.app --out ", "auth rotate client.app --out "} {
		stdout, stderr, code := zeph(strings.Fields(command + file)...)
		if code != cmdline.ExitDone || stdout != "" || stderr != "wrote the keyring of client.app to "+file+"\n" {
			t.Errorf("%s: exit code %d, stdout %q, stderr %q", command, code, stdout, stderr)
		}
		info, err := os.Stat(file)
		if err != nil || info.Mode() != 0o600 {
			t.Errorf("%s: %v, %v", command, info, err)
		}
		ring, err := auth.ReadKeyring(file)
		if err != nil || len(ring.Entries) != 1 || ring.Entries[0].Key.IsZero() || len(ring.Entries[0].Cluster) != 1 {
			t.Errorf("%s: %v, %v", command, ring, err)
		}
		if err := os.Chmod(file, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// TestOutKeepsTheRestOfAKeyring checks what --out does with an existing file.
func TestOutKeepsTheRestOfAKeyring(t *testing.T) {
	t.Chdir("testdata")
	file := filepath.Join(t.TempDir(), "keyring")
	fresh, _, _ := zeph("auth", "get", "client.app")
	other := strings.Replace(fresh, "client.app", "client.other", 1)
	for _, c := range []struct{ old, want, warning string }{
		{"# ours\n[client.app]\n\tkey = old\n\n" + other, "# ours\n" + fresh + "\n" + other, ""},
		{other + "[mgr.x]\n", other + "[mgr.x]\n\n" + fresh, ""},
		{"[client.b]\nkey = ?\n", "[client.b]\nkey = ?\n\n" + fresh, "line 2: [client.b]"},
		{other, fresh, ""}, // a single-entry keyring, such as an earlier --out would write, is replaced
		{"no keyring\n", fresh, ""},
	} {
		if err := os.WriteFile(file, []byte(c.old), 0o600); err != nil {
			t.Fatal(err)
		}
		_, stderr, code := zeph("auth", "get", "client.app", "--out", file)
		if got, _ := os.ReadFile(file); code != cmdline.ExitDone || string(got) != c.want || !strings.Contains(stderr, c.warning) {
			t.Errorf("%q: exit code %d, stderr %q, file %q", c.old, code, stderr, got)
		}
	}
}

// TestRotationNeedsWritableFile checks that a key stays valid if its successor could not be stored.
func TestRotationNeedsWritableFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, out := range []string{filepath.Join(dir, "none", "keyring"), dir, ""} {
		var key string
		var said bytes.Buffer
		a := &app.App{Stdout: &said, Stderr: &said, Connect: func(context.Context, *app.App) (app.Commander, error) {
			return rotating{key: &key}, nil
		}}
		code := runApp(t.Context(), a, []string{"auth", "rotate", "client.app", "--out", out})
		if code == cmdline.ExitDone || key != "" || !strings.Contains(said.String(), "is unchanged") {
			t.Errorf("--out %q: exit code %d, new key %q\n%s", out, code, key, &said)
		}
	}
}

// TestRotatedKeyIsNotLost checks that if a write fails after the rotation, the error says that the key has changed, and
// that the new key is printed if possible.
func TestRotatedKeyIsNotLost(t *testing.T) {
	t.Parallel()
	const cluster = "fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11\nmons: {a: {control: \"tcp://127.0.0.1:1\"}}\n"
	old := auth.Entry{Name: "client.app", Key: auth.NewKey(), Cluster: []auth.ClusterPublic{auth.NewClusterKey().Public()}}
	for _, c := range []struct {
		flags, advice string
		stdoutErr     error
	}{
		{"--out DIR/keyring", "printed to stdout", nil},
		{"--name client.app", "printed to stdout", nil},
		{"--out DIR/keyring", "zeph auth get client.app", io.ErrClosedPipe},
		{"--out -", "zeph auth get client.app", io.ErrClosedPipe},
	} {
		dir := t.TempDir()
		err := errors.Join(os.WriteFile(filepath.Join(dir, "zeph.yaml"), []byte(cluster), 0o600),
			os.WriteFile(filepath.Join(dir, "zeph.client.app.keyring"), (&auth.Keyring{Entries: []auth.Entry{old}}).Encode(), 0o600))
		if err != nil {
			t.Fatal(err)
		}
		var key string
		var printed, said bytes.Buffer
		stdout := writerFunc(func(b []byte) (int, error) { printed.Write(b); return len(b), c.stdoutErr })
		a := &app.App{Stdout: stdout, Stderr: &said, Connect: func(context.Context, *app.App) (app.Commander, error) {
			return rotating{key: &key}, os.RemoveAll(dir)
		}}
		line := strings.ReplaceAll("auth rotate client.app --cluster DIR/zeph.yaml "+c.flags, "DIR", dir)
		code := runApp(t.Context(), a, strings.Fields(line))
		if code != cmdline.ExitFailed || !strings.Contains(printed.String(), "key = "+key+"\n") ||
			!strings.Contains(said.String(), "the key of client.app has changed") || !strings.Contains(said.String(), c.advice) {
			t.Errorf("%s: exit code %d, stdout %q\n%s", c.flags, code, &printed, &said)
		}
	}
}

// TestRotateOwnKey checks that the new key replaces the old one in the file that it came from, and nothing else.
func TestRotateOwnKey(t *testing.T) {
	t.Parallel()
	const cluster = "fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11\nmons: {a: {control: \"tcp://127.0.0.1:1\"}}\n"
	old := auth.Entry{Name: "client.app", Key: auth.NewKey(), Cluster: []auth.ClusterPublic{auth.NewClusterKey().Public()}}
	ring := "# ours\n" + string((&auth.Keyring{Entries: []auth.Entry{old}}).Encode())
	inline := cluster + "keyring: |\n  " + strings.NewReplacer("\n", "\n  ", "\t", "").Replace(ring)
	for _, c := range []struct {
		file, text, flags string
		isReplaced        bool
	}{
		{"zeph.client.app.keyring", ring, "--name client.app", true},
		{"zeph.yaml", inline, "", true},
		{"zeph.client.app.keyring", ring, "--name client.app --out -", false},
		{"zeph.client.app.keyring", ring, "", false}, // the administrator rotates it
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, c.file)
		err := errors.Join(os.WriteFile(filepath.Join(dir, "zeph.yaml"), []byte(cluster), 0o600), os.WriteFile(file, []byte(c.text), 0o600))
		if err != nil {
			t.Fatal(err)
		}
		var key string
		a := &app.App{Stdout: io.Discard, Stderr: t.Output(), Connect: func(context.Context, *app.App) (app.Commander, error) {
			return rotating{key: &key}, nil
		}}
		code := runApp(t.Context(), a, append(strings.Fields("auth rotate client.app "+c.flags), "--cluster", filepath.Join(dir, "zeph.yaml")))
		want := c.text
		if c.isReplaced {
			want = strings.Replace(want, old.Key.Text(), key, 1)
		}
		if got, _ := os.ReadFile(file); code != cmdline.ExitDone || string(got) != want {
			t.Errorf("%s %s: exit code %d, file %q, want %q", c.file, c.flags, code, got, want)
		}
	}
}

// rotating is a cluster that accepts a rotation. It records the new key.
type rotating struct {
	recorded
	key *string
}

func (r rotating) MonCommand(_ context.Context, _ string, args map[string]string) ([]byte, string, error) {
	*r.key = args["key"]
	return []byte(`{"entity": "client.app", "key": "` + *r.key + `"}`), "", nil
}

// lostReply is a cluster whose replies never arrive. It records the key that it was sent.
type lostReply struct {
	recorded
	key *string
}

func (l lostReply) MonCommand(_ context.Context, _ string, args map[string]string) ([]byte, string, error) {
	*l.key = args["key"]
	return nil, "", client.ErrUnknown
}

// TestRotationWithUnknownOutcome checks that the new key is printed if it may have replaced the old one.
func TestRotationWithUnknownOutcome(t *testing.T) {
	t.Parallel()
	var key string
	var out bytes.Buffer
	a := &app.App{Stdout: &out, Stderr: io.Discard, Connect: func(context.Context, *app.App) (app.Commander, error) {
		return lostReply{key: &key}, nil
	}}
	code := runApp(t.Context(), a, []string{"auth", "rotate", "client.admin"})
	if code == cmdline.ExitDone || out.String() != "[client.admin]\n\tkey = "+key+"\n" {
		t.Errorf("exit code %d, stdout %q", code, &out)
	}
}

// TestDeniedCommandNamesMissingCap checks that a client cannot do more than its caps permit, that the exit code is 3,
// and that the message names the missing cap.
func TestDeniedCommandNamesMissingCap(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3, zephtest.Auth())
	c.Pool("app")
	c.Pool("other")
	key := auth.NewKey()
	c.Command(nil, "auth get-or-create", client.Args{"name": "client.bob", "key": key.Text(), "mon": "allow r", "osd": "allow rw pool=app, allow r pool=other"})
	file := *c.File()
	admin, err := file.Keys.Find(auth.AdminName)
	if err != nil {
		t.Fatal(err)
	}
	file.Keys = realtime.Keyrings{Ring: &auth.Keyring{Entries: []auth.Entry{{Name: "client.bob", Key: key, Cluster: admin.Cluster}}}}
	open := func(ctx context.Context, a *app.App) (*client.Client, error) {
		return client.Connect(ctx, client.Config{Cluster: &file, Transport: c.Transport(), Name: strings.TrimPrefix(cmp.Or(a.Name, "client.bob"), "client.")})
	}
	for _, test := range []struct {
		command string
		code    int
		want    string
	}{
		{"put app/x -", cmdline.ExitDone, ""},
		{"put other/x -", cmdline.ExitDenied, `allow rw pool=app, allow r pool=other`},
		{"ls other", cmdline.ExitDone, ""},
		{"osd out 1", cmdline.ExitDenied, `needs "allow w"`},
		{"auth get client.admin", cmdline.ExitDenied, `mon caps are "allow r"`},
		{"config set global auth_service_required none", cmdline.ExitDenied, `mon caps are "allow r"`},
		{"status --name client.eve", cmdline.ExitDenied, "there is no key for client.eve"},
		{"put app/x - --name client.eve", cmdline.ExitDenied, "there is no key for client.eve"},
	} {
		var out bytes.Buffer
		a := &app.App{Stdin: strings.NewReader("x"), Stdout: &out, Stderr: &out, Open: open, Connect: func(ctx context.Context, a *app.App) (app.Commander, error) {
			cl, err := open(ctx, a)
			return app.ClusterConnection{Client: cl}, err
		}}
		if code := runApp(t.Context(), a, strings.Fields(test.command)); code != test.code || !strings.Contains(out.String(), test.want) {
			t.Errorf("zeph %s: exit code %d, want %d with %q: %s", test.command, code, test.code, test.want, out.String())
		}
	}
}
