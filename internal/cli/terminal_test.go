package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"zeph/internal/cli/cmdline"
	"zeph/internal/lab"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/pkg/status"
)

// terminal runs commands as a user would, with freshly built binaries. It registers its labs in a private directory,
// isolated from the user's own labs.
type terminal struct {
	t   *testing.T
	dir string
}

// newTerminal returns a terminal whose directory holds the binaries.
func newTerminal(t *testing.T) *terminal {
	t.Helper()
	x := &terminal{t, t.TempDir()}
	for name, pkg := range map[string]string{"zeph": "client", "zeph-mon": "mon", "zeph-osd": "osd"} {
		if err := programs.Put(pkg, filepath.Join(x.dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	return x
}

// TestReleaseVersion checks that the linker flag of scripts/release sets the version.
func TestReleaseVersion(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "links another binary")
	const flag = "-ldflags=-X zeph/internal/run/daemon.release=v1+tried"
	out, err := exec.Command("go", "run", "-buildvcs=false", flag, "zeph/cmd/client", "version").CombinedOutput()
	if err != nil || !bytes.HasPrefix(out, []byte("zeph v1+tried, ")) {
		t.Errorf("%v: %s", err, out)
	}
}

// state returns the directory that holds the lab registry and any labs started without --dir.
func (x *terminal) state() string { return filepath.Join(x.dir, "state") }

func (x *terminal) command(words ...string) *exec.Cmd {
	cmd := exec.CommandContext(x.t.Context(), filepath.Join(x.dir, "zeph"), words...)
	cmd.Dir = x.dir
	cmd.Env = append(os.Environ(), "XDG_RUNTIME_DIR="+x.state(), "XDG_STATE_HOME="+x.state(), "ZEPH_CLUSTER=")
	return cmd
}

// run runs a zeph command, checks its exit code, and returns its stdout.
func (x *terminal) run(want int, words ...string) string {
	x.t.Helper()
	cmd := x.command(words...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	code := 0
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		code = exit.ExitCode()
	} else if err != nil {
		x.t.Fatal(err)
	}
	if code != want {
		x.t.Fatalf("zeph %s: exit code %d, want %d\n%s%s", strings.Join(words, " "), code, want, out, stderr.String())
	}
	return string(out)
}

// TestRealLab runs the README's commands on real processes. An object must survive an OSD crash, and no process may be
// left behind.
func TestRealLab(t *testing.T) {
	t.Parallel()
	x := newTerminal(t)
	x.run(cmdline.ExitFailed, "status")
	x.run(cmdline.ExitFailed, "lab", "ls")
	if out := x.run(cmdline.ExitDone, "lab", "up", "--mons", "1", "--osds", "4", "--hosts", "4"); !strings.Contains(out, "ready in") {
		t.Errorf("lab up: %s", out)
	}
	t.Cleanup(func() {
		if dir := filepath.Join(x.state(), "zeph", "lab"); t.Failed() {
			exec.Command(filepath.Join(x.dir, "zeph"), "lab", "down", "--dir", dir).Run()
		}
	})
	var ls struct{ Daemons []lab.Daemon }
	if err := json.Unmarshal([]byte(x.run(cmdline.ExitDone, "lab", "ls", "-o", "json")), &ls); err != nil || len(ls.Daemons) != 5 {
		t.Fatalf("lab ls: %v, %d daemons", err, len(ls.Daemons))
	}
	x.run(cmdline.ExitDone, "health", "--check")
	pageEnded := testPage(x)
	x.waitStatus("healthy", func(st *status.Status) bool { return st.Health.Status == status.OK })

	data := make([]byte, 6<<20)
	rand.NewChaCha8([32]byte{1}).Read(data)
	file := filepath.Join(x.dir, "a.bin")
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Fatal(err)
	}
	x.run(cmdline.ExitDone, "put", "demo/a.bin", file)
	x.run(cmdline.ExitDone, "lab", "osd", "kill", "1")
	x.run(cmdline.ExitDone, "get", "demo/a.bin", filepath.Join(x.dir, "b.bin"))
	if back, err := os.ReadFile(filepath.Join(x.dir, "b.bin")); err != nil || !bytes.Equal(back, data) {
		t.Errorf("%d bytes came back of %d: %v", len(back), len(data), err)
	}
	x.waitStatus("osd.1 is down", func(st *status.Status) bool { return st.OSDs.Up == 3 })
	x.run(1, "health", "--check")
	x.run(cmdline.ExitDone, "lab", "osd", "start", "1")
	x.waitStatus("healthy", func(st *status.Status) bool { return st.Health.Status == status.OK })
	x.run(cmdline.ExitDone, "osd", "ok-to-stop", "2")
	x.run(1, "osd", "ok-to-stop", "1", "2", "3")
	x.run(cmdline.ExitFailed, "osd", "purge", "2")
	x.run(cmdline.ExitFailed, "osd", "purge", "2", "--yes") // fails because the OSD is still up
	x.run(cmdline.ExitDone, "flag", "set", "noout")
	if out := x.run(cmdline.ExitDone, "log"); !strings.Contains(out, "noout") || !strings.Contains(out, "osd.1 (host h2) is down: reported by") {
		t.Errorf("log: %s", out)
	}
	x.run(cmdline.ExitDone, "pg", "scrub", "1.0")
	for _, words := range []string{"osd tree", "osd df", "osd ls", "osd stats 1", "osd dump", "pool ls", "pool get demo", "pg ls", "pg dump", "pg map demo/a.bin", "pg query 1.0",
		"pg list-inconsistent 1.0", "pg unfound list 1.0", "crush dump", "crush rule ls", "config ls", "config get osd.1", "mon ls", "mon dump", "df", "health detail"} {
		x.run(cmdline.ExitDone, strings.Fields(words)...)
		x.run(cmdline.ExitDone, strings.Fields(words+" -o yaml")...)
	}
	x.run(cmdline.ExitDone, "lab", "down", "--rm")
	pageEnded()
	for _, d := range ls.Daemons {
		x.waitGone(d)
	}
	x.run(cmdline.ExitFailed, "lab", "ls")
	t.Run("foreground", func(t *testing.T) { testForeground(t, &terminal{t, x.dir}) })
	t.Run("temporary", func(t *testing.T) { testTemporary(t, &terminal{t, x.dir}) })
	t.Run("power failure", func(t *testing.T) { testPowerFailure(t, &terminal{t, x.dir}) })
}

// waitGone waits until an exited daemon disappears from the process table. It has been reparented to init, which may
// need a moment to reap it.
func (x *terminal) waitGone(d lab.Daemon) {
	for end := time.Now().Add(testenv.Patience); !errors.Is(syscall.Kill(d.Pid, 0), syscall.ESRCH); {
		if time.Now().After(end) {
			x.t.Errorf("%s, pid %d, is still there", d.Name, d.Pid)
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// waitStatus waits until the cluster's status meets a condition.
func (x *terminal) waitStatus(what string, is func(*status.Status) bool) {
	x.t.Helper()
	for end := time.Now().Add(testenv.Patience); ; time.Sleep(50 * time.Millisecond) {
		var st status.Status
		if err := json.Unmarshal([]byte(x.run(cmdline.ExitDone, "status", "-o", "json")), &st); err != nil {
			x.t.Fatal(err)
		}
		if is(&st) {
			return
		}
		if time.Now().After(end) {
			x.t.Fatalf("gave up waiting: %s: %s", what, st.Health.Status)
		}
	}
}
