package cli

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/test/testenv"
	"zeph/pkg/status"
)

// TestChaosOnRunningLab interrupts one run on the user's lab and kills another. Each must leave the lab as it was. The
// walks in internal/test/manual complete a run on a lab and on Compose.
func TestChaosOnRunningLab(t *testing.T) {
	testenv.Long(t, "starts processes")
	t.Parallel()
	x := newTerminal(t)
	defer x.command("lab", "down").Run() // not t.Cleanup, where the test's context has been canceled
	x.run(cmdline.ExitDone, "lab", "up", "--mons", "1", "--osds", "3")
	x.run(cmdline.ExitDone, "flag", "set", "noout")
	x.write("long.yaml", `
steps:
  - {do: flag, flag: noout}
  - {do: flag, flag: noscrub}
  - {do: kill, on: "osd.1, mon.a"}
seconds: 100
`)
	x.run(cmdline.ExitDone, "put", "demo/mine", "long.yaml")
	expectUnchanged := func() {
		t.Helper()
		x.waitStatus("only the user's pool and flag", func(st *status.Status) bool {
			return st.OSDs.Up == 3 && st.Data.Pools == 1 && strings.Join(st.Flags, ",") == "noout"
		})
		x.run(cmdline.ExitDone, "cat", "demo/mine")
	}
	run := []string{"chaos", "run", "long.yaml", "--target", "running"}
	expectRefusal := func(want string, flags ...string) {
		t.Helper()
		out, err := x.command(append(run, flags...)...).CombinedOutput()
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("%v: %s", err, out)
		}
	}
	expectRefusal("confirm with --yes")
	list := x.run(cmdline.ExitDone, "chaos", "ls", "--target", "running")
	if _, rejected, _ := strings.Cut(list, "cannot run on"); !strings.Contains(rejected, "lost-quorum: ") { // it needs three monitors
		t.Error(list)
	}
	for _, how := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		directory := filepath.Join(x.dir, how.String())
		cmd := x.startUntilFault(directory, append(run, "--yes")...)
		expectRefusal("another chaos run", "--yes")
		if err := cmd.Process.Signal(how); err != nil {
			t.Fatal(err)
		}
		_ = cmd.Wait()              // the error only says that the program was interrupted
		if how == syscall.SIGKILL { // the only monitor is dead, so the advice has to come from the journal
			if out, _ := x.command("status", "--timeout", "100ms").CombinedOutput(); !strings.Contains(string(out), "zeph chaos clean") {
				t.Errorf("status after a killed run: %s", out)
			}
		}
		if out := x.run(cmdline.ExitDone, "chaos", "clean"); strings.Contains(out, directory) != (how == syscall.SIGKILL) {
			t.Errorf("after %v: %s", how, out)
		}
		expectUnchanged()
	}
}
