package mondaemon

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

// TestOutgrowTheClusterFile adds monitors to a cluster whose file lists only mon.a and never changes.
func TestOutgrowTheClusterFile(t *testing.T) {
	testenv.Long(t, "replaces monitors that are real processes")
	if runtime.GOOS != "linux" {
		t.Skip("needs more than one loopback address")
	}
	dir := testenv.SocketDir(t)
	t.Setenv("XDG_STATE_HOME", dir)
	m := &trio{t: t, dir: dir, file: filepath.Join(dir, "zeph.yaml"), runs: make(map[string]*process)}
	t.Cleanup(func() { m.kill("a", "b", "c", "d") })
	subnet := fmt.Sprintf("127.%d.%d.", 1+rand.N(250), rand.N(256)) // so that concurrent runs do not share addresses
	args := func(name string, more ...string) []string {
		return append([]string{"run", "--mkfs", "--name", name, "--data", m.directory(name), "--cluster", m.file}, more...)
	}
	start := func(name string, more ...string) {
		p := &process{cmd: exec.Command(built(), args(name, more...)...)}
		p.cmd.Stdout, p.cmd.Stderr = p, p
		if err := p.cmd.Start(); err != nil {
			t.Fatal(err)
		}
		m.runs[name] = p
		m.until(name, "ready mon."+name)
	}
	// command runs a monitor command from a newly opened client.
	command := func(name string, args client.Args) string {
		t.Helper()
		c, err := client.Open(t.Context(), func(o *client.OpenOptions) { o.ClusterFile = m.file })
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		answer, err := c.MonCommand(t.Context(), name, args)
		if err != nil {
			t.Fatal(err)
		}
		return string(answer.JSON)
	}
	rejected := func(want, name string, more ...string) {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), built(), args(name, more...)...).CombinedOutput()
		if _, made := os.Stat(m.directory(name)); err == nil || made == nil || !strings.Contains(string(out), want) {
			t.Errorf("mon.%s %v: %v, expected %q and no directory: %s", name, more, err, want, out)
		}
	}

	if out, code := zephMon(t, "new-cluster", "--cluster", m.file, "a="+subnet+"1"); code != 0 {
		t.Fatal(out)
	}
	start("a")
	rejected("give its address with --public-addr", "b")
	rejected("at which others reach this monitor", "b", "--public-addr", "0.0.0.0")
	start("b", "--public-addr", subnet+"2")
	start("c", "--public-addr", subnet+"3")

	// Recreating mon.a's data directory must not bootstrap a second cluster.
	m.kill("a")
	m.empty("a")
	rejected("is the address of mon.a", "d", "--public-addr", subnet+"1")
	start("a")
	m.until("a", joined)

	// mon.b moves to a new address, and must remember that address.
	m.kill("b")
	m.empty("b")
	start("b", "--public-addr", subnet+"4")
	m.kill("b")
	start("b")

	// No monitor remains at an address listed in the cluster file, so the client must use its cached monitor addresses.
	command("mon rm", client.Args{"name": "a", "yes": "true"})
	m.kill("a")
	if list := command("mon ls", nil); !strings.Contains(list, subnet+"4") {
		t.Errorf("mon ls: %s", list)
	}

	// A client with no cached monitor addresses can connect again once mon.d has taken over the address of mon.a.
	start("d", "--public-addr", subnet+"1")
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	if list := command("mon ls", nil); !strings.Contains(list, subnet+"1") {
		t.Errorf("mon ls: %s", list)
	}
}
