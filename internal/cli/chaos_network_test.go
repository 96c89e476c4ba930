package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/test/testenv"
	"zeph/pkg/status"
)

// TestNetworkFaultsOnLab partitions a default lab, with single commands and with a run. The walk "compose" in
// internal/test/manual does so with containers.
func TestNetworkFaultsOnLab(t *testing.T) {
	testenv.Long(t, "starts processes")
	t.Parallel()
	x := newTerminal(t)
	defer x.command("lab", "down").Run() // not t.Cleanup, where the test's context has been canceled
	x.run(cmdline.ExitDone, "lab", "up", "--mons", "1", "--osds", "3", "--no-page")
	says := func(code int, want, line string) {
		t.Helper()
		cmd := x.command(strings.Fields(line)...)
		out, _ := cmd.CombinedOutput() // the exit code is checked below
		if cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), want) {
			t.Fatalf("zeph %s: exit code %d, want %d and %q: %s", line, cmd.ProcessState.ExitCode(), code, want, out)
		}
	}
	awaitUp := func(n int) {
		t.Helper()
		x.waitStatus("the number of OSDs that are up", func(st *status.Status) bool { return st.OSDs.Up == n })
	}
	for line, want := range map[string]string{
		"cut h99": `"h99" is neither`, "delay 0 --from h99": `"h99" is neither`, "heal osd.9": `"osd.9" is neither`,
		"cut 0 --from osd.0": "no daemon is on the other side", "cut clients": "--from clients",
		"cut 0 --for 0s": "--for", "delay 0 --by 0s": "--by", "cut 0 --way up": "--way",
	} {
		says(cmdline.ExitUsage, want, "chaos "+line)
	}

	says(cmdline.ExitDone, "osd.0 partitioned from all other daemons and clients, for 10m0s", "chaos cut h1")
	awaitUp(2)
	says(cmdline.ExitDone, "partitioned from all", "lab ls")
	says(cmdline.ExitDone, "osd.1 delayed by 1ms when sending to osd.2", "chaos delay host=h2 --from h3 --way out --by 1ms")
	says(cmdline.ExitDone, "still active: osd.1 delayed", "chaos heal h1")
	awaitUp(3)

	says(cmdline.ExitDone, "mon.a partitioned", "chaos cut leader")
	says(cmdline.ExitDone, "healed: mon.a partitioned", "chaos heal mon.a") // without any monitor
	says(cmdline.ExitDone, "", "lab mend")
	says(cmdline.ExitDone, "no partition or delay", "chaos faults")
	awaitUp(3)

	x.write("cut.yaml", "steps: [{do: cut, osd: 2}]\nseconds: 1000\n")
	run := x.startUntilFault(filepath.Join(x.dir, "run"), "chaos", "run", "cut.yaml", "--target", "running", "--yes")
	awaitUp(2)
	says(cmdline.ExitDone, "by a chaos run", "chaos heal")
	if err := run.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = run.Wait() // the error only says that the program was killed
	says(cmdline.ExitDone, "undid", "chaos clean")
	says(cmdline.ExitDone, "no partition or delay", "chaos faults")
	awaitUp(3)
}
