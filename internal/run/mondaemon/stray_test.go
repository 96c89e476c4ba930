package mondaemon

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/pkg/status"
)

// eventually waits until a condition holds.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for start := time.Now(); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Since(start) > testenv.Patience {
			t.Fatalf("not within %v: %s", testenv.Patience, what)
		}
	}
}

// TestFirstHostReinstalled lets mon.a found a second log from a cluster file that lists only mon.a, and then follows
// the advice of health.
func TestFirstHostReinstalled(t *testing.T) {
	testenv.Long(t, "starts processes")
	if runtime.GOOS != "linux" {
		t.Skip("needs more than one loopback address")
	}
	t.Parallel()
	dir := t.TempDir()
	m := &trio{t: t, dir: dir, file: filepath.Join(dir, "zeph.yaml"), runs: make(map[string]*process)}
	t.Cleanup(func() { m.kill("a", "b", "c") })
	cli := filepath.Join(dir, "zeph")
	if err := programs.Put("client", cli); err != nil {
		t.Fatal(err)
	}
	on := func(host, program string, args ...string) *exec.Cmd { // each host has its own cache of monitors
		cmd := exec.Command(program, args...)
		cmd.Env = append(os.Environ(), "XDG_STATE_HOME="+filepath.Join(dir, host), "ZEPH_CLUSTER="+m.file)
		return cmd
	}
	start := func(host, name string, more ...string) {
		args := append([]string{"run", "--mkfs", "--name", name, "--data", m.directory(name)}, more...)
		p := &process{cmd: on(host, built(), args...)}
		p.cmd.Stdout, p.cmd.Stderr = p, p
		if err := p.cmd.Start(); err != nil {
			t.Fatal(err)
		}
		m.runs[name] = p
		m.until(name, "ready mon."+name)
	}
	zeph := func(host string, args ...string) string {
		t.Helper()
		out, err := on(host, cli, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("zeph %v: %v: %s", args, err, out)
		}
		return string(out)
	}
	look := func() (s status.Status, stray int) {
		out, _ := on("h2", cli, "status", "-o", "json").Output()
		_ = json.Unmarshal(out, &s) // there is no output during an election
		return s, slices.IndexFunc(s.Health.Checks, func(c status.Check) bool { return c.Code == "MON_STRAY" })
	}
	isWhole := func() bool {
		s, stray := look()
		return len(s.Mons.Quorum) == 3 && stray < 0
	}

	subnet := fmt.Sprintf("127.%d.%d.", 1+rand.N(250), rand.N(256))
	if out, code := zephMon(t, "new-cluster", "--auth", "cephx", "--cluster", m.file, "a="+subnet+"1"); code != 0 {
		t.Fatal(out)
	}
	start("h1", "a")
	zeph("h1", "pool", "create", "demo")
	start("h2", "b", "--public-addr", subnet+"2")
	start("h3", "c", "--public-addr", subnet+"3")
	eventually(t, "three monitors", isWhole)

	m.kill("a")
	m.empty("a")
	m.kill("b", "c") // otherwise their leader may reach mon.a before it has founded anything
	start("reinstalled", "a")
	zeph("reinstalled", "pool", "ls")
	start("h2", "b")
	start("h3", "c")
	var advice []string
	eventually(t, "health names mon.a", func() bool {
		s, stray := look()
		if stray >= 0 && strings.HasPrefix(s.Health.Checks[stray].Summary, "mon.a ") && len(s.Mons.Quorum) == 2 {
			advice = s.Health.Checks[stray].Next
		}
		return advice != nil
	})
	m.until("b c", "founded separately")
	for range 10 {
		if out := zeph("h2", "pool", "ls"); !strings.Contains(out, "demo") {
			t.Fatalf("a client has used the stray: %s", out)
		}
	}

	m.kill("a")
	m.empty("a")
	_, refresh, _ := strings.Cut(advice[2], ": zeph ")
	zeph("reinstalled", strings.Fields(refresh)...)
	start("reinstalled", "a")
	m.until("a", joined)
	eventually(t, "three monitors again", isWhole)
}
