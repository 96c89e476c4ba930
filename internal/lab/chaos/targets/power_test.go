package targets

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

// A powered-off machine drops connection attempts, whereas the host of a killed process refuses them. When power
// returns, the daemon is reachable again.
func TestPower(t *testing.T) {
	testenv.Needs(t, lab.CanCut("127.0.0.1"))
	dir := t.TempDir() // the lab finds the daemons in PATH
	if err := errors.Join(programs.Put("mon", filepath.Join(dir, "zeph-mon")), programs.Put("osd", filepath.Join(dir, "zeph-osd"))); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir()) // isolate the test from the user's lab registries
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	s, err := scenario.Parse("f", []byte("cluster: {mons: 1, osds: 1, size: 1, min_size: 1, pg_num: 1}"))
	if err != nil {
		t.Fatal(err)
	}
	target := newLabTarget(Options{Folder: t.TempDir()}, false)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		if err := target.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	must(target.Up(t.Context(), s))
	dial := func(duration time.Duration) error {
		d, err := target.daemon("osd.0")
		must(err)
		c, err := net.DialTimeout("tcp", strings.TrimPrefix(d.Addresses[0].Addr, "tcp://"), duration)
		if err == nil {
			c.Close()
		}
		return err
	}
	dead, dark := fault.Fault{Verb: "kill", Side: []string{"osd.0"}}, fault.Fault{Verb: "kill", Side: []string{"osd.0"}, Power: true}
	must(target.Inject(t.Context(), dead))
	if err := dial(time.Minute); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("connect to a killed process: %v, want a refusal", err)
	}
	must(target.Undo(t.Context(), dead))
	must(target.Inject(t.Context(), dark))
	var silence net.Error
	if err := dial(300 * time.Millisecond); !errors.As(err, &silence) || !silence.Timeout() {
		t.Errorf("connect to a machine without power: %v, want a timeout", err)
	}
	must(target.Undo(t.Context(), dark))
	must(dial(time.Minute))
}
