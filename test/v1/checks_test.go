package v1

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"zeph/internal/lab"
	"zeph/internal/test/testenv"
)

// fails runs a command that must exit promptly with an error and print all the given strings. The test fails if the
// command instead keeps retrying until it times out.
func (c *cluster) fails(cmd *exec.Cmd, texts ...string) {
	c.t.Helper()
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	must(c.t, cmd.Start())
	defer time.AfterFunc(testenv.Patience, func() { cmd.Process.Kill() }).Stop()
	cmd.Wait()
	missing := slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(out.String(), text) })
	if cmd.ProcessState.ExitCode() <= 0 || missing || strings.Contains(out.String(), "timed out") {
		c.t.Errorf("%s: %v, want an error with %q: %s", cmd, cmd.ProcessState, texts, &out)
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
