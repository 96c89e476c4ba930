package cli

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/cmdline"
	"zeph/internal/lab"
	"zeph/internal/test/testenv"
	"zeph/pkg/status"
)

// faultLab is a lab of three OSDs, each on a host of its own.
type faultLab struct{ *terminal }

// withFaultLab runs a test on a new lab.
func withFaultLab(t *testing.T, mons string, test func(x faultLab)) {
	testenv.Long(t, "starts processes")
	t.Parallel()
	x := faultLab{newTerminal(t)}
	defer x.command("lab", "down").Run() // not t.Cleanup, where the test's context has been canceled
	x.run(cmdline.ExitDone, "lab", "up", "--mons", mons, "--osds", "3", "--pg-num", "4", "--no-page")
	test(x)
}

// try runs a command, which may take as long as a busy machine needs unless it has a timeout of its own.
func (x faultLab) try(line string) (code int, output string) {
	cmd := x.command(slices.Concat([]string{"--timeout", testenv.Patience.String()}, strings.Fields(line))...)
	out, _ := cmd.CombinedOutput() // the caller checks the exit code
	return cmd.ProcessState.ExitCode(), string(out)
}

func (x faultLab) says(code int, line string, want ...string) string {
	x.t.Helper()
	got, out := x.try(line)
	if got != code || slices.ContainsFunc(want, func(text string) bool { return !strings.Contains(out, text) }) {
		x.t.Fatalf("zeph %s: exit code %d, want %d and %q: %s", line, got, code, want, out)
	}
	return out
}

// awaits repeats a command until it succeeds and prints a text.
func (x faultLab) awaits(line, want string) string {
	x.t.Helper()
	for end := time.Now().Add(testenv.Patience); ; time.Sleep(50 * time.Millisecond) {
		code, out := x.try(line)
		if code == cmdline.ExitDone && strings.Contains(out, want) {
			return out
		}
		if time.Now().After(end) {
			x.t.Fatalf("zeph %s: gave up waiting for %q: %s", line, want, out)
		}
	}
}

func (x faultLab) stateOf(daemon string) lab.State {
	x.t.Helper()
	var list struct{ Daemons []lab.Daemon }
	if err := json.Unmarshal([]byte(x.run(cmdline.ExitDone, "lab", "ls", "-o", "json")), &list); err != nil {
		x.t.Fatal(err)
	}
	return list.Daemons[slices.IndexFunc(list.Daemons, func(d lab.Daemon) bool { return d.Name == daemon })].State
}

// TestFaultsAndObservers injects each kind of fault, asks every observer, and follows its advice. The walk "compose" in
// internal/test/manual does so with containers.
func TestFaultsAndObservers(t *testing.T) {
	withFaultLab(t, "3", func(x faultLab) {
		const ok, wholeLog = cmdline.ExitDone, "log --last 1000"
		rows := []struct{ inject, fault, heal string }{
			{"chaos kill osd.0", "osd.0 killed", "0"},
			{"chaos stop host h2", "osd.1 stopped", "h2"},
			{"chaos pause 2", "osd.2 paused", ""},
			{"chaos cut h1 --for 1h", "osd.0 partitioned from all other daemons and clients", "host=h1"},
			{"chaos cut 1 --from h3 --way out --for 1h", "osd.1 blocked when sending to osd.2", "osd.2"},
			{"chaos delay all osds --by 1ms --for 1h", "osd.0, osd.1, osd.2 delayed by 1ms", "osds"},
			{"chaos pause the leader", " paused", "leader"},
			{"chaos cut leader --for 1h", " partitioned from all", "the leader"},
			{"lab osd kill 1", "osd.1 killed", ""},
			{"lab osd cut 2 --from mons", "osd.2 partitioned from mon.a, mon.b, mon.c", ""},
		}
		for _, row := range rows {
			x.awaits(row.inject, "") // a command that finds no leader yet injects nothing
			x.says(ok, "chaos faults", row.fault)
			for _, observer := range []string{"status", "health detail"} {
				out := x.awaits(observer, "")
				if !strings.Contains(out, row.fault) || !strings.Contains(out, "zeph chaos heal") || strings.Contains(out, "All is well") {
					t.Fatalf("after zeph %s, zeph %s says: %s", row.inject, observer, out)
				}
			}
			x.says(ok, "chaos heal "+row.heal, "healed: ", row.fault)
			x.says(ok, "chaos heal", "nothing was healed")
		}

		// Without a quorum.
		x.says(ok, "chaos cut mon.a mon.b mon.c --for 1h", "on the other side: osd.0, osd.1, osd.2, clients")
		x.says(ok, "chaos kill h3", "osd.2 killed")
		x.says(cmdline.ExitNoAnswer, "status --timeout 100ms", "mon.a, mon.b, mon.c partitioned", "osd.2 killed", "zeph chaos heal")
		x.says(ok, "chaos heal mons", "healed: mon.a", "still active: osd.2 killed")
		x.says(cmdline.ExitFailed, "lab up", "osd.2 killed", "zeph chaos heal")
		x.says(ok, "chaos heal", "healed: osd.2")

		x.says(ok, "chaos delay 0 --by 2ms --for 1ms")
		log := x.awaits(wholeLog, "(expired): osd.0 delayed by 2ms")
		for _, event := range []string{"fault injected at", "fault ended at"} {
			if n := strings.Count(log, event); n != len(rows)+3 {
				t.Errorf("the log has %q %d times, want %d: %s", event, n, len(rows)+3, log)
			}
		}
		x.awaits("status", "All is well")
	})
}

// TestFaultCommands checks what the commands reject, replace, hide and leave alone.
func TestFaultCommands(t *testing.T) {
	withFaultLab(t, "1", func(x faultLab) {
		const ok = cmdline.ExitDone
		for line, want := range map[string]string{
			"cut h99": `"h99" is neither`, "delay 0 --from h99": `"h99" is neither`, "heal osd.9": `"osd.9" is neither`,
			"cut 0 --from osd.0": "no daemon is on the other side", "cut clients": "--from clients",
			"cut 0 --for 0s": "--for", "delay 0 --by 0s": "--by", "cut 0 --way up": "--way",
			"delay 0 --by 200": "as in 200ms", "kill 0 --for 1m": "only cut and delay end by themselves",
		} {
			x.says(cmdline.ExitUsage, "chaos "+line, want)
		}

		x.says(ok, "chaos delay 0 --from 1 --by 4ms --for 1h")
		x.says(ok, "chaos delay 1 --from 0 --by 3ms --for 1h", "this replaces: osd.0 delayed by 4ms")
		x.says(ok, "chaos delay 0 --by 1ms --for 1h", "still applies instead: osd.1 delayed by 3ms")
		x.says(ok, "chaos heal 2", "nothing was healed", "still active")
		x.says(ok, "lab up --no-page", "injected fault: ", "zeph chaos heal")
		x.says(ok, "lab mend")

		x.says(ok, "chaos kill 2 --hidden")
		for _, observer := range []string{"status", "health detail", "log", "chaos faults"} {
			if out := x.says(ok, observer); strings.Contains(out, "osd.2 killed") {
				t.Errorf("zeph %s shows the hidden fault: %s", observer, out)
			}
		}
		x.says(ok, "chaos faults --reveal", "osd.2 killed")
		x.says(ok, "lab osd start 2")
		x.awaits("log --last 1000", "osd.2 killed, until")

		// The kill has lapsed, and an operator's stop is not a fault.
		x.says(ok, "lab osd stop 2")
		x.says(ok, "chaos heal", "nothing was healed")
		if state := x.stateOf("osd.2"); state != lab.Stopped {
			t.Errorf("the OSD that an operator has stopped is %s", state)
		}
		x.says(ok, "lab osd start 2")
		x.awaits("status", "All is well")

		x.write("cut.yaml", "steps: [{do: pause, osd: 2}, {do: cut, osd: 2}]\nseconds: 1000\n")
		run := x.startUntilFault(filepath.Join(x.dir, "run"), "chaos", "run", "cut.yaml", "--target", "running", "--yes")
		x.awaits("chaos faults", "osd.2 partitioned")
		x.awaits("chaos faults", "osd.2 paused")
		x.says(ok, "chaos heal", "nothing was healed", "osd.2 paused, by a chaos run")
		if err := run.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		_ = run.Wait() // the error only says that the program was killed
		x.says(ok, "chaos heal", "abandoned chaos run")
		x.says(ok, "chaos faults", "no fault")

		x.says(ok, "lab osd add 3 --location host=h1")
		x.says(ok, "chaos kill 3")
		x.waitStatus("osd.3 is down", func(st *status.Status) bool { return st.OSDs.Up == 3 && st.OSDs.Total == 4 })
		x.says(ok, "osd out 3")
		x.awaits("osd purge 3 --yes", "")
		x.says(ok, "chaos heal", "osd.3 is not started")
		if state := x.stateOf("osd.3"); state != lab.Dead {
			t.Errorf("the OSD that an operator has removed is %s", state)
		}
	})
}
