package v1

import (
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/lab"
	"zeph/pkg/client"
)

// TestRollingUpgrade02 upgrades the daemons of a 0.2 cluster one by one, with authentication required and under load
// from an old and a new client. No operation may fail. Afterwards the objects, keyrings and audit files that 0.2 wrote
// must be intact, and the 0.2 CLI must still work and print the same JSON.
func TestRollingUpgrade02(t *testing.T) {
	begin(t)
	old, now := v02.programs(t), current.programs(t)
	oldNotes, newNotes := v02.notes(t), current.notes(t)
	c := startReleased(t, old, "--osds", "3", "--auth", "cephx", "--no-page")
	stored := c.fill()
	printed := c.output(old)
	c.addClient(old, "client.reader", "allow r pool=demo")
	head := strings.TrimSpace(string(c.run(old.zeph(), "audit", "head")))

	endOld, endNew := c.load(oldNotes, "released"), c.load(newNotes, "present")
	for _, name := range []string{"mon.a", "osd.0", "mon.b"} {
		c.replace(name, now)
	}
	for _, name := range []string{"mon.a", "osd.0"} { // both kinds of daemon can be downgraded
		c.replace(name, old)
	}
	c.replace("osd.1", now)
	c.script(now) // both the monitors and the OSDs now run mixed releases
	for _, name := range []string{"mon.c", "osd.2", "mon.a", "osd.0"} {
		c.replace(name, now)
	}
	c.script(old)
	endOld()
	endNew()

	c.withPool(func(pool client.Pool) { stored.check(t, pool) })
	c.waitHealthy(0)
	for _, p := range []programs{old, now} {
		printed.compare(t, c.output(p))
		c.checkReader(p, string(stored["x"].data))
		for _, mon := range []string{"mon.a", "mon.b", "mon.c"} {
			c.checkAudit(p, mon, head)
		}
	}
}

// checkReader checks that the keyring of client.reader permits reading object x, and no more.
func (c *cluster) checkReader(p programs, want string) {
	c.t.Helper()
	if got := c.run(p.zeph(), "--name", "client.reader", "cat", "demo/x"); string(got) != want {
		c.t.Errorf("%s: client.reader reads %d bytes that differ from the %d stored", p, len(got), len(want))
	}
	const denied = 3 // exit code
	rm := c.command(p.zeph(), "--name", "client.reader", "rm", "demo/x")
	if out, _ := rm.CombinedOutput(); rm.ProcessState.ExitCode() != denied {
		c.t.Errorf("%s: %v: %s", rm, rm.ProcessState, out)
	}
}

// checkAudit verifies a monitor's audit files, which both releases have written to, against a hash noted earlier.
func (c *cluster) checkAudit(p programs, mon, head string) {
	c.t.Helper()
	files, err := filepath.Glob(filepath.Join(c.Dir(), mon, "audit/*.jsonl"))
	must(c.t, err)
	c.run(p.zeph(), append([]string{"audit", "verify", "--offline", "--head", head}, files...)...)
}

// TestKilled02 kills all daemons of a 0.2 cluster, so that its data directories have journals to replay, and starts the
// current daemons on them. Then it writes more data and repeats the kill and restart with the current daemons.
func TestKilled02(t *testing.T) {
	begin(t)
	old, now := v02.programs(t), current.programs(t)
	c := startReleased(t, old, "--osds", "3", "--no-page")
	head := strings.TrimSpace(string(c.run(old.zeph(), "audit", "head")))
	stored := c.fill()
	c.use(now)
	for _, size := range []int{5 << 20, 100} {
		c.killAll()
		for _, name := range []string{"osd.0", "osd.1", "osd.2"} {
			c.run(now.daemons().OSD, "store", "fsck", "--deep", "--data", filepath.Join(c.Dir(), name))
		}
		_, err := lab.Up(t.Context(), lab.Options{Dir: c.Dir(), Bin: programs(c.bin).daemons(), Progress: t.Output()})
		must(t, err)
		c.waitHealthy(0)
		c.withPool(func(pool client.Pool) {
			stored.check(t, pool)
			stored.put(t, pool, "striped 1", size)
		})
	}
	c.checkAudit(now, "mon.a", head)
}
