package v1

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/lab"
)

// TestNewClusterServesOldReleases starts a current cluster and checks that it works with the scripts and programs of
// both older releases, and with the Python client of 0.1. An OSD of each release also joins it.
func TestNewClusterServesOldReleases(t *testing.T) {
	begin(t)
	oldest, old := v01.programs(t), v02.programs(t)
	notes := map[string]string{v01.name: v01.notes(t), v02.name: v02.notes(t), current.name: current.notes(t)}
	c := startPresent(t, lab.Options{})
	for namespace, program := range notes {
		defer c.load(program, namespace)()
	}
	c.script(oldest)
	c.python()
	c.join(oldest, "osd.3")
	c.join(old, "osd.4")
	c.waitHealthy(2)
}

// join starts an OSD of the given release with a new store. The lab does not manage this OSD.
func (c *cluster) join(p programs, name string) {
	c.t.Helper()
	cmd, _, log := c.osd(p, name, "--mkfs", "--id", strings.TrimPrefix(name, "osd."), "--crush-location", "host=other")
	must(c.t, cmd.Start())
	c.t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		if c.t.Failed() {
			c.t.Logf("%s: %s", name, log)
		}
	})
}

// hasZMQ reports whether Python has the binding for libzmq.
func hasZMQ() bool { return exec.Command(python, "-c", "import zmq").Run() == nil }

// pyclient returns a command that runs a release's scripts/pyclient.py.
func (c *cluster) pyclient(r release, args ...string) *exec.Cmd {
	script := filepath.Join(r.source(c.t), "scripts", "pyclient.py")
	return exec.Command(python, append([]string{"-B", script, "--cluster", c.ClusterFile()}, args...)...)
}

// python runs the Python client of release 0.1, if the libzmq binding is installed.
func (c *cluster) python() {
	c.t.Helper()
	run := func(stdin []byte, args ...string) []byte {
		c.t.Helper()
		cmd := c.pyclient(v01, args...)
		cmd.Stdin = bytes.NewReader(stdin)
		var log strings.Builder
		cmd.Stderr = &log
		out, err := cmd.Output()
		if err != nil {
			c.t.Errorf("pyclient.py %s: %v: %s", strings.Join(args, " "), err, &log)
		}
		return out
	}
	if !hasZMQ() {
		c.t.Log("pyclient.py is not tested: it needs python3-zmq")
		return
	}
	run(nil, "map")
	run(nil, "where", "demo/python")
	data := bytes.Repeat([]byte("python "), 700_000)
	run(data, "put", "demo/python")
	if got := run(nil, "get", "demo/python"); !bytes.Equal(got, data) {
		c.t.Errorf("pyclient.py reads %d bytes that differ from the %d stored", len(got), len(data))
	}
}
