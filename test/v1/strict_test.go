package v1

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"zeph/internal/lab"
)

// TestAuthenticationRejects01 starts a cluster that requires authentication. Client programs built with release 0.1 are
// rejected and print the reason. A 0.1 OSD is also rejected but does not print the reason, so the monitors log it. The
// same program works once rebuilt with the current tree, because it finds its key next to the cluster file.
func TestAuthenticationRejects01(t *testing.T) {
	begin(t)
	old := v01.programs(t)
	newNotes := current.notes(t)
	c := startPresent(t, lab.Options{Auth: true})
	end := c.load(newNotes, "present")
	for _, refused := range []*exec.Cmd{
		exec.Command(old.zeph(), "--cluster", c.ClusterFile(), "--timeout", "2s", "status"),
		c.pyclient(v01, "map"),
	} {
		if refused.Args[0] == python && !hasZMQ() {
			continue
		}
		c.refuse(refused)
	}
	c.join(old, "osd.3")
	c.waitForLog("mon.", "osd.3 has shown none")
	c.script(current.programs(t))
	c.waitHealthy(0)
	end()
}

// waitForLog waits until any daemon whose name starts with prefix has logged text.
func (c *cluster) waitForLog(prefix, text string) {
	c.t.Helper()
	daemons, err := c.List()
	must(c.t, err)
	c.waitFor(prefix+" logs "+text, func() bool {
		return slices.ContainsFunc(daemons, func(d lab.Daemon) bool {
			log, _ := os.ReadFile(d.Log())
			return strings.HasPrefix(d.Name, prefix) && strings.Contains(string(log), text)
		})
	})
}

// refuse checks that a command fails with an error saying that the cluster requires a key.
func (c *cluster) refuse(cmd *exec.Cmd) {
	c.t.Helper()
	// An old client reports the rejection only when its short timeout expires, which can be before the first reply.
	c.waitFor(cmd.String()+" says that the cluster demands a key", func() bool {
		again := exec.Command(cmd.Path, cmd.Args[1:]...)
		again.Dir, again.Env = cmd.Dir, cmd.Env
		out, err := again.CombinedOutput()
		if err == nil {
			c.t.Fatalf("%s was not rejected: %s", cmd, out)
		}
		c.t.Logf("%s: %v: %s", cmd, err, out)
		return strings.Contains(string(out), "demands a key")
	})
}
