package v1

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/fault"
	"zeph/internal/lab"
)

// TestPolicies runs a release's example policies in the current simulator, with the release's own module for the policy
// protocol.
func TestPolicies(t *testing.T) { forEachSince(t, v06, testPolicies) }

func testPolicies(t *testing.T, r release) {
	needPython(t, "json")
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(filepath.Join(r.source(t), "docs/examples/policies"))))
	pkg := "internal/policyproc"
	if r.isSince(v013) {
		pkg = "internal/sim/policyproc"
	}
	module, err := os.ReadFile(filepath.Join(r.source(t), pkg, "zeph_policy.py"))
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "zeph_policy.py"), module, 0o644)) // Python looks beside the script first
	for name, command := range map[string]string{"demote": "primary-affinity", "throttle": "config set", "balance": "upmap"} {
		cmd := exec.Command(current.programs(t).zeph(), "sim", "run", "--seed", "1", "--scenario", name+".yaml",
			"--policy", python+" "+name+".py", "-o", "json")
		cmd.Dir = dir
		if out := run(t, cmd); !bytes.Contains(out, []byte(command)) {
			t.Errorf("%s.py has not sent %s:\n%s", name, command, out)
		}
	}
}

// chaos returns a zeph chaos command that keeps its journals in the directory state.
func (c *cluster) chaos(p programs, state string, args ...string) *exec.Cmd {
	cmd := c.command(p.zeph(), append([]string{"chaos"}, args...)...)
	cmd.Dir, cmd.Env = state, append(cmd.Env, "XDG_STATE_HOME="+state)
	return cmd
}

// abandonRun starts a cluster of a release, and kills a chaos run on it that has paused an OSD and set a flag.
func abandonRun(t *testing.T, old programs, state string) *cluster {
	const scenario = `
name: abandoned
cluster: {osds: 4, pg_num: 4}
steps:
  - {at: 1s, do: pause, on: osd.1, for: 9m}
  - {at: 2s, do: flag, flag: noout, for: 9m}
seconds: 600
`
	c := startReleased(t, old, "--mons", "1", "--osds", "4", "--hosts", "4", "--no-page")
	abandoned := c.chaos(old, state, "run", "--target", "running", "--yes", "-")
	abandoned.Stdin, abandoned.Stdout = strings.NewReader(scenario), t.Output()
	abandoned.Stderr = abandoned.Stdout
	must(t, abandoned.Start())
	kill := func() {
		abandoned.Process.Kill()
		abandoned.Wait()
	}
	t.Cleanup(kill)
	c.waitFor("the run has set its flag", func() bool { return bytes.Contains(c.zeph(old, "health", "detail"), []byte("noout")) })
	kill()
	return c
}

// checkClean has the current zeph undo an abandoned run, which includes removing the run's pool.
func (c *cluster) checkClean(state string) {
	now := current.programs(c.t)
	pools := func() []string { return strings.Fields(string(c.run(now.zeph(), "ceph", "osd", "pool", "ls"))) }
	before := pools()
	run(c.t, c.chaos(now, state, "clean"))
	c.waitHealthy(0)
	if after := pools(); len(before) < 2 || !slices.Equal(after, []string{"demo"}) {
		c.t.Errorf("zeph chaos clean left the pools %q of %q", after, before)
	}
}

// TestAbandonedRun kills a chaos run of the previous release. The current zeph must undo its faults on the daemons that
// are still running.
func TestAbandonedRun(t *testing.T) {
	begin(t)
	state := t.TempDir()
	abandonRun(t, previous.programs(t), state).checkClean(state)
}

// TestInjectedFaults has the previous release inject each kind of fault into its lab. The current zeph must list and
// heal them all while that release's daemons are still running.
func TestInjectedFaults(t *testing.T) {
	begin(t)
	old, now, state := previous.programs(t), current.programs(t), t.TempDir()
	flags := []string{"--mons", "1", "--osds", "4", "--hosts", "4", "--no-page"}
	gated := map[string]string{
		"chaos cut 0 1 --for 1h":               "osd.0, osd.1 partitioned from all other daemons and clients, for ",
		"lab osd cut 1 --from mon.a":           "osd.1 partitioned from mon.a, until it is healed",
		"chaos delay 0 --by 7ms --from others": "osd.0 delayed by 7ms",
		"chaos kill 2":                         "osd.2 killed",
		"chaos pause 3 --hidden":               "osd.3 paused",
	}
	filtered := map[string]string{
		"chaos refuse 0 --from osd.1":       "osd.0 refusing connections to and from osd.1",
		"lab osd cut 1 --large":             "osd.1 losing large packets",
		"lab osd cut 0 --port cluster.data": "osd.0 blocked at cluster.data",
	}
	if lab.CanCut("127.0.0.1") == nil {
		flags = append(flags, "--cuts")
	}
	c := startReleased(t, old, flags...)
	list := func() string { return string(run(t, c.chaos(now, state, "faults", "--reveal"))) }
	inject := func(faults map[string]string) {
		for line := range faults {
			c.run(old.zeph(), strings.Fields(line)...)
		}
		listed := list()
		for line, want := range faults {
			if !strings.Contains(listed, want) || strings.Count(listed, "\n") != len(faults) {
				t.Errorf("after zeph %s, expected %q among %d faults:\n%s", line, want, len(faults), listed)
			}
		}
	}
	healAll := func() {
		run(t, c.chaos(now, state, "heal"))
		if left := list(); !strings.Contains(left, "no fault") {
			t.Errorf("after healing: %s", left)
		}
		c.waitHealthy(0)
	}
	inject(gated)
	healAll()

	// The release's daemons cannot read the list once it has changed, so their partitions must leave it.
	inject(gated)
	run(t, c.chaos(now, state, "heal", "osd.3"))
	if left := list(); !strings.Contains(left, "osd.2 killed") || strings.Count(left, "\n") != 1 {
		t.Errorf("after healing osd.3, expected only the kill:\n%s", left)
	}
	healAll()

	if slices.Contains(flags, "--cuts") {
		inject(filtered)
		healAll()
	}
}

// TestChaosJournals has the current zeph undo the changes in the journal of a release's chaos run, after the lab has
// been restarted. It must also understand the release's lists of faults.
func TestChaosJournals(t *testing.T) { forEachRecorded(t, "chaos", v06, testChaosJournals) }

const (
	journalDir   = "zeph/chaos/undo"
	faultsName   = "faults.json"
	injectedName = "injected.json"
)

func testChaosJournals(t *testing.T, r release) {
	dir := r.recording(t, "chaos", recordChaos)
	copyJournal(t, dir, dir, strings.NewReplacer("/recorded", dir))
	c := startRecorded(t, filepath.Join(dir, labName))
	c.checkClean(dir)
	if r.isSince(v013) {
		must(t, command(dir, "cp", injectedName, string(c.FaultList())))
		events, err := c.FaultList().Events()
		must(t, err)
		isPause := func(e fault.Event) bool { return strings.Contains(e.Text, "osd.1 paused") }
		if !slices.ContainsFunc(events, isPause) {
			t.Errorf("the pause is not among the events: %v", events)
		}
	}
	if r.isSince(v012) {
		year := regexp.MustCompile(`("until":")\d{4}`)
		unexpired := year.ReplaceAll(readFile(t, dir, faultsName), []byte("${1}2200"))
		must(t, os.WriteFile(filepath.Join(string(c.FaultList()), faultsName), unexpired, 0o644))
		list := run(t, c.chaos(current.programs(t), dir, "faults"))
		if !bytes.Contains(list, []byte("osd.2")) || !bytes.Contains(list, []byte("7ms")) {
			t.Errorf("the delay is not listed: %s", list)
		}
	}
}

func recordChaos(t *testing.T, r release, dir string) {
	old, state := r.programs(t), t.TempDir()
	c := abandonRun(t, old, state)
	copyJournal(t, state, dir, strings.NewReplacer(filepath.Dir(c.Dir()), "/recorded", state, "/recorded"))
	run(t, c.chaos(old, t.TempDir(), "delay", "osd.2", "--by", "7ms"))
	must(t, command(string(c.FaultList()), "mv", faultsName, injectedName, dir))
	c.killAll()
	c.saveLab(filepath.Join(dir, labName))
}

// copyJournal copies the only chaos journal from one state directory to another, and rewrites the paths in it.
func copyJournal(t *testing.T, from, to string, paths *strings.Replacer) {
	t.Helper()
	journals, err := filepath.Glob(filepath.Join(from, journalDir, "*.json"))
	if len(journals) != 1 {
		t.Fatalf("the journals are %q: %v", journals, err)
	}
	text := paths.Replace(string(readFile(t, journals[0])))
	must(t, os.MkdirAll(filepath.Join(to, journalDir), 0o700))
	must(t, os.WriteFile(filepath.Join(to, journalDir, filepath.Base(journals[0])), []byte(text), 0o600))
}
