package cli

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"zeph/internal/cli/cmdline"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos"
	"zeph/internal/test/testenv"
)

// longKill is a scenario that runs for a long time unless it is interrupted.
const longKill = `
name: long-kill
cluster: {mons: 1, osds: 1, size: 1, min_size: 1, pg_num: 1}
steps:
  - {at: 50ms, do: kill, osd: 0}
seconds: 100
`

// TestRealChaos interrupts one chaos run and kills another. Both must leave nothing behind but their directories.
func TestRealChaos(t *testing.T) {
	testenv.Long(t, "starts processes")
	t.Parallel()
	x := newTerminal(t)
	t.Cleanup(func() { _ = x.command("chaos", "clean").Run() })
	x.write("long.yaml", longKill)
	daemons := x.interruptRun("two", syscall.SIGINT)
	for _, d := range daemons { // the process stopped its daemons before it exited
		x.waitGone(d)
	}
	if out := x.run(cmdline.ExitDone, "chaos", "clean"); !strings.Contains(out, "nothing was left") {
		t.Error(out)
	}
	x.run(cmdline.ExitFailed, "chaos", "run", "long.yaml", "--dir", "two") // the directory exists
	daemons = x.interruptRun("three", syscall.SIGKILL)
	if out := x.run(cmdline.ExitDone, "chaos", "clean"); !strings.Contains(out, "three") {
		t.Error(out)
	}
	for _, d := range daemons {
		x.waitGone(d)
	}
	if _, err := os.Stat(filepath.Join(x.dir, "three", "cluster")); !os.IsNotExist(err) {
		t.Errorf("the cluster's data: %v", err)
	}
	x.run(cmdline.ExitFailed, "chaos", "verify", "three")
	t.Run("hours.sh", x.silentRuns)
}

func (x *terminal) write(name, text string) {
	x.t.Helper()
	if err := os.WriteFile(filepath.Join(x.dir, name), []byte(text), 0o644); err != nil {
		x.t.Fatal(err)
	}
}

// startUntilFault starts a run, and returns when it injects its first fault.
func (x *terminal) startUntilFault(directory string, words ...string) *exec.Cmd {
	x.t.Helper()
	cmd := x.command(append(words, "--dir", directory)...)
	if err := cmd.Start(); err != nil {
		x.t.Fatal(err)
	}
	for end := time.Now().Add(testenv.Patience); ; time.Sleep(20 * time.Millisecond) {
		if text, _ := os.ReadFile(filepath.Join(directory, "faults.jsonl")); strings.Contains(string(text), `"do"`) {
			return cmd
		}
		if time.Now().After(end) {
			_ = cmd.Process.Kill()
			x.t.Fatal("the run has injected no fault")
		}
	}
}

// interruptRun starts a long run and signals the process after an OSD has been killed. It returns the daemons that the
// process had started.
func (x *terminal) interruptRun(directory string, how syscall.Signal) []lab.Daemon {
	x.t.Helper()
	cmd := x.startUntilFault(filepath.Join(x.dir, directory), "chaos", "run", "long.yaml", "--seed", "2")
	l, err := lab.Open(filepath.Join(x.dir, directory, "cluster"))
	if err != nil {
		x.t.Fatal(err)
	}
	daemons, err := l.List()
	if err != nil {
		x.t.Fatal(err)
	}
	var live []lab.Daemon
	for _, d := range daemons {
		if d.Pid != 0 {
			live = append(live, d)
		}
	}
	if err := cmd.Process.Signal(how); err != nil {
		x.t.Fatal(err)
	}
	_ = cmd.Wait() // the error only says that the program was interrupted
	return live
}

func TestChaosRefuses(t *testing.T) {
	t.Parallel()
	nameless := filepath.Join(t.TempDir(), "stands-still.yaml")
	if err := os.WriteFile(nameless, []byte("steps: [{do: hang, osd: 1}]"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"chaos", "run"}, cmdline.ExitUsage, "SCENARIO is missing"},
		{[]string{"chaos", "run", "no-such"}, cmdline.ExitFailed, `scenario "no-such"`},
		{[]string{"chaos", "run", "kill-two-of-three", "--target", "moon"}, cmdline.ExitUsage, `--target "moon": expected one of: compose, lab, netns`},
		{[]string{"chaos", "run", nameless}, cmdline.ExitUsage, "scenario stands-still: target lab does not support: hang"},
		{[]string{"chaos", "run", "bit-rot-hunt", "--target", "running"}, cmdline.ExitUsage, "rot (corrupts a disk)"},
		{[]string{"chaos", "run", "lost-quorum", "--target", "running", "--keep"}, cmdline.ExitUsage, "--keep"},
		{[]string{"chaos", "verify"}, cmdline.ExitUsage, "DIR is missing"},
		{[]string{"chaos", "verify", t.TempDir()}, cmdline.ExitFailed, "not a run's directory"},
		{[]string{"chaos", "ls", "--target", "moon"}, cmdline.ExitUsage, "expected one of"},
	} {
		_, stderr, code := zeph(c.args...)
		if code != c.code || !strings.Contains(stderr, c.want) {
			t.Errorf("zeph %v: exit code %d: %s", c.args, code, stderr)
		}
	}
}

// TestChaosVerify checks that "zeph chaos verify" prints the path of the run's chart, if the run has one.
func TestChaosVerify(t *testing.T) {
	t.Parallel()
	directory := t.TempDir()
	if err := os.CopyFS(directory, os.DirFS("../lab/chaos/testdata/kill-one")); err != nil {
		t.Fatal(err)
	}
	for _, want := range []bool{false, true} {
		stdout, stderr, code := zeph("chaos", "verify", "--verbose", directory)
		if code != cmdline.ExitDone || strings.Contains(stdout, "history.html") != want {
			t.Errorf("with a picture: %v, exit code %d: %s%s", want, code, stdout, stderr)
		}
		if err := os.WriteFile(filepath.Join(directory, chaos.PictureFile), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// fakeDocker is an engine whose only image has the id in $HOME/image, and a zeph that prints that id.
const fakeDocker = `#!/bin/sh
case $1 in
image) cat ~/image ;;
cp) printf '#!/bin/sh\necho from %s\n' "$(cat ~/image)" >"$3" && chmod +x "$3" ;;
esac
`

// TestScriptsFindZeph checks that the shell scripts use the zeph binary built in their own checkout or the one in the
// current image, or else explain how to build it.
func TestScriptsFindZeph(t *testing.T) {
	t.Parallel()
	clone := t.TempDir()
	if err := os.CopyFS(filepath.Join(clone, "scripts/chaos"), os.DirFS("../../scripts/chaos")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(clone, "docker"), []byte(fakeDocker), 0o755); err != nil {
		t.Fatal(err)
	}
	script := func(name string) string {
		cmd := exec.Command("/bin/sh", filepath.Join(clone, "scripts/chaos", name), "0")
		cmd.Env = []string{"PATH=" + clone + ":/usr/bin:/bin", "HOME=" + clone}
		out, _ := cmd.CombinedOutput()
		return string(out)
	}
	for _, name := range []string{"kill-osd.sh", "hours.sh"} {
		if out := script(name); !strings.Contains(out, "make build") {
			t.Errorf("%s without a zeph: %s", name, out)
		}
	}
	if out := script("kill-osd.sh"); runtime.GOOS == "linux" && !strings.Contains(out, "cat: ") { // the fake has no image file
		t.Errorf("Docker's error is hidden: %s", out)
	}
	for _, image := range []string{"old", "rebuilt"} {
		if err := os.WriteFile(filepath.Join(clone, "image"), []byte(image), 0o644); err != nil {
			t.Fatal(err)
		}
		if out := script("kill-osd.sh"); runtime.GOOS == "linux" && !strings.Contains(out, "from "+image+"\n") {
			t.Errorf("with the image %s: %s", image, out)
		}
	}
	if err := os.Mkdir(filepath.Join(clone, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(clone, "bin/zeph"), []byte("#!/bin/sh\necho arguments: $*\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	if out := script("kill-osd.sh"); out != "arguments: chaos run 0 -\n" {
		t.Error(out)
	}
}

func TestChaosList(t *testing.T) {
	t.Parallel()
	stdout, _, code := zeph("chaos", "ls")
	if code != cmdline.ExitDone || !strings.Contains(stdout, "kill-two-of-three") {
		t.Errorf("exit code %d: %s", code, stdout)
	}
}

// silentRuns runs hours.sh with a fake zeph whose chaos runs fail without output. The script's result table and exit
// code must show the failures.
func (x *terminal) silentRuns(t *testing.T) {
	x.write("silent", "#!/bin/sh\n[ \"$1 $2\" = 'chaos run' ] && exit 1\nexec '"+filepath.Join(x.dir, "zeph")+"' \"$@\"\n")
	if err := os.Chmod(filepath.Join(x.dir, "silent"), 0o755); err != nil {
		t.Fatal(err)
	}
	script, err := filepath.Abs("../../scripts/chaos/hours.sh")
	if err != nil {
		t.Fatal(err)
	}
	cmd := x.command()
	cmd.Path, cmd.Args = "/bin/sh", []string{"sh", script, "1", "lab", "runs"}
	cmd.Env = append(cmd.Env, "ROUNDS=1", "ZEPH="+filepath.Join(x.dir, "silent"))
	out, err := cmd.CombinedOutput()
	var exit *exec.ExitError
	if !errors.As(err, &exit) || exit.ExitCode() != 1 || !regexp.MustCompile(`(?m)^add-ten-osds +([1-9]\d*) +0 +([1-9]\d*) `).Match(out) {
		t.Errorf("%v: %s", err, out)
	}
}

// TestScriptsAreListed checks that the README of scripts/chaos names every script.
func TestScriptsAreListed(t *testing.T) {
	t.Parallel()
	readme, err := os.ReadFile("../../scripts/chaos/README.md")
	scripts, _ := filepath.Glob("../../scripts/chaos/*.sh")
	if err != nil || len(scripts) == 0 {
		t.Fatal(err, scripts)
	}
	for _, path := range scripts {
		if !strings.Contains(string(readme), "| `"+filepath.Base(path)) {
			t.Errorf("%s is not listed", path)
		}
	}
}
