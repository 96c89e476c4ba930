package v1

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// switchToKeys adds keys to a cluster that was created without them, requires authentication of daemons and clients,
// and then lifts both requirements. The cluster keeps working throughout.
func (c *cluster) switchToKeys(p programs, notes string) {
	c.t.Helper()
	endWithout := c.load(notes, "without a key")
	mon, original := p.daemons().Mon, readFile(c.t, c.ClusterFile())
	must(c.t, command(".", mon, "new-keys", "--cluster", c.ClusterFile(), "--out", filepath.Dir(c.ClusterFile())))
	for _, name := range []string{"mon.a", "mon.b", "mon.c", "osd.0", "osd.1", "osd.2"} {
		c.replace(name, p)
	}
	endWith := c.load(notes, "with a key")
	set := func(want string, args ...string) {
		c.t.Helper()
		cmd := exec.Command(p.zeph(), append([]string{"--cluster", c.ClusterFile(), "config", "set", "global"}, args...)...)
		if out, err := cmd.CombinedOutput(); (err == nil) != (want == "") || !strings.Contains(string(out), want) {
			c.t.Errorf("%s: %v: %s", cmd, err, out)
		}
	}
	keyless := filepath.Join(c.t.TempDir(), "zeph.yaml")
	must(c.t, os.WriteFile(keyless, original, 0o600))
	withoutKey := func() *exec.Cmd { return exec.Command(p.zeph(), "--cluster", keyless, "status") }
	set("", "auth_cluster_required", "cephx")
	set("add --force", "auth_service_required", "cephx") // needs --force, because it would lock out a running client
	endWithout()
	set("", "auth_service_required", "cephx", "--force")
	c.waitFor("a client without a key is rejected", func() bool {
		out, err := withoutKey().CombinedOutput()
		return err != nil && strings.Contains(string(out), "key")
	})
	c.waitHealthy(0)
	set("", "auth_service_required", "none")
	set("", "auth_cluster_required", "none")
	run(c.t, withoutKey())
	endWith()
}
