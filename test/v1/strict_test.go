package v1

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/lab"
)

// TestAttack38_StrictCluster starts a cluster that requires authentication. It rejects the programs of release 0.1,
// which print the reason. A 0.1 OSD does not print the reason, so the monitors log it instead. A program that is
// rebuilt with this tree works, because it finds its key next to the cluster file.
func TestAttack38_StrictCluster(t *testing.T) {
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

// waitForLog waits until one of the daemons whose names start with a prefix has logged a text.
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

// refuse checks that a program fails, and prints that it needs a key.
func (c *cluster) refuse(cmd *exec.Cmd) {
	c.t.Helper()
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "demands a key") {
		c.t.Errorf("%s: %v: %s", cmd, err, out)
	}
}
