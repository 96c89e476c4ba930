package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/experiment"
	"zeph/internal/cli/render"
	"zeph/internal/sim/policyproc"
	"zeph/internal/test/testenv"
)

// TestPolicyRunsOnBothTargets runs a policy that asserts what the reference promises.
func TestPolicyRunsOnBothTargets(t *testing.T) {
	python := testenv.Python(t, "json", "python3")
	t.Parallel()
	x := newTerminal(t)
	t.Cleanup(func() { _ = x.command("chaos", "clean").Run() })
	tour, err := os.ReadFile("testdata/policy/tour.py")
	if err != nil {
		t.Fatal(err)
	}
	x.write("tour.py", string(tour))
	x.write("small.yaml", `
cluster: {mons: 1, osds: 4, pg_num: 2}
workload: {size: 4KiB, arrivals: 20/s}
steps:
  - {when: osd.3 not in, within: 3m, do: wait}
  - {when: clean, within: 3m, do: wait}
`)
	for _, target := range []string{"sim", "lab"} {
		var s experiment.Summary
		out := x.run(cmdline.ExitDone, "experiment", "small.yaml", "--seeds", "1", "--target", target, "--out", target, "-o", "json",
			"--policy", render.Quoted(python)+" tour.py", "--vary", "policy.answer=42")
		if err := json.Unmarshal([]byte(out), &s); err != nil {
			t.Fatal(err)
		}
		means := s.Points[0].Means
		if means["policy_answer"].Mean != 42 || means["policy_actions"].Mean != 4 || !strings.Contains(out, "was rejected: pool set") {
			t.Errorf("%s: %s", target, out)
		}
	}
}

// TestPolicySeesLoad moves the primary of a PG that is being read, and watches its counter and the disks.
func TestPolicySeesLoad(t *testing.T) {
	python := testenv.Python(t, "json", "python3")
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"s.yaml": `{cluster: {mons: 1, osds: 3, pg_num: 1}, hardware: {disk: hdd}, data: {objects: 20, size: 4KiB},
			workload: {size: 4KiB, reads: 100 %, arrivals: 50/s}, seconds: 12}`,
		"p.py": `import zeph_policy
def policy(cluster):
    cluster.sleep(4)
    pg = cluster.pgs()[0]
    for osd in cluster.osds():
        cluster.measure("primary" if osd["id"] == pg["primary"] else "replica", osd["disk_utilization"], "max")
        assert osd["disk_queue_length"] >= osd["disk_utilization"]
    cluster.command("osd upmap", primaries=f"{pg['pg']} {pg['acting'][1]}", yes=True)
    cluster.sleep(6)
    cluster.measure("reads", cluster.pgs()[0]["read_ops"] - pg["read_ops"])
zeph_policy.run(policy)
`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	stdout, stderr, code := zeph("sim", "run", "--seed", "1", "--scenario", filepath.Join(dir, "s.yaml"), "-o", "json",
		"--policy-timeout", "1h", "--policy", render.Quoted(python)+" "+render.Quoted(filepath.Join(dir, "p.py")))
	var got struct{ Policy policyproc.Outcome }
	if err := json.Unmarshal([]byte(stdout), &got); err != nil || code != 0 {
		t.Fatalf("exit code %d, %v: %s%s", code, err, stdout, stderr)
	}
	// Fifty reads a second take about 8 ms each.
	v := got.Policy.Values
	if v["primary"] < 0.25 || v["primary"] > 0.6 || v["replica"] > 0.05 || v["reads"] < 200 || v["reads"] > 380 {
		t.Errorf("%v", v)
	}
}

// shellPolicy returns a policy that runs a script on its start event, and does nothing else.
func shellPolicy(script string) string {
	return "read -r event\n" + script + "\n" + `while echo '{"effect":"done"}' && read -r event; do :; done` + "\n"
}

func TestPolicyStudy(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "starts processes")
	dir := t.TempDir()
	write := func(name, text string) string {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	expect := func(code int, want string, args ...string) {
		t.Helper()
		var out bytes.Buffer
		if got := run(t.Context(), args, &out, &out); got != code || !strings.Contains(out.String(), want) {
			t.Errorf("%q: exit code %d, want %d and %q, got: %s", args, got, code, want, &out)
		}
	}
	const tiny = "{cluster: {mons: 1, osds: 3, pg_num: 1}, seconds: 1}"
	file, out := write("tiny.yaml", tiny), filepath.Join(dir, "out")
	study := func(program string, more ...string) []string {
		return append([]string{"experiment", file, "--seeds", "1", "--out", out, "--policy", "sh " + render.Quoted(program)}, more...)
	}

	// The flag would fail the final checks if it were not undone.
	pause := write("pause.sh", shellPolicy(`echo '{"effect":"command","id":1,"name":"flag set","args":{"flag":"pause"}}'`))
	expect(cmdline.ExitDone, "policy  flag set flag=pause", "sim", "run", "--seed", "1", "--scenario", file, "--policy", "sh "+render.Quoted(pause))
	expect(cmdline.ExitDone, "--story shows the policy's log", "sim", "run", "--seed", "1", "--scenario", file, "--story=false",
		"--policy", "sh "+render.Quoted(pause))

	crash := write("crash.sh", shellPolicy("echo out of ideas >&2; exit 3"))
	expect(cmdline.ExitFailed, "| out of ideas", study(crash)...)
	write("crash.sh", shellPolicy(":"))
	expect(cmdline.ExitUsage, "its policy had another version of "+crash, study(crash)...)
	expect(cmdline.ExitUsage, "add --policy COMMAND", "experiment", file, "--out", out, "--vary", "policy.a=1")
	expect(cmdline.ExitUsage, "give each program with --policy", "experiment", file, "--out", out, "--vary", "policy=sh")
	expect(cmdline.ExitUsage, "unknown key", "experiment", write("bad.yaml", "policy: sh"), "--out", out)

	two := write("two.yaml", "{cluster: {mons: 1, osds: 3, pg_num: 1}, workloads: [{name: a}, {name: b}], seconds: 1}")
	expect(cmdline.ExitDone, "workload b, during the whole run", "experiment", two, "--seeds", "1",
		"--out", filepath.Join(dir, "two"), "--policy", "none", "--policy", "sh "+render.Quoted(crash))

	random := write("random.sh", shellPolicy(`echo "{\"effect\":\"measure\",\"name\":\"pid\",\"value\":$$}"`))
	for _, name := range []string{"a", "b"} {
		out = filepath.Join(dir, name)
		expect(cmdline.ExitFailed, "the policy is not deterministic", study(random)...)
	}
	expect(cmdline.ExitFailed, "its policy acted differently", "experiment", "--merge", filepath.Join(dir, "a"), "--out", out)
}
