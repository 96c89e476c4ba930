package runninglab

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"zeph/internal/test/testenv"
)

// startWith starts a process that has the given arguments and runs until the test ends. It returns the pid, and the
// start time as ps prints it in Nepal.
func startWith(t *testing.T, args ...string) (pid int, began string) {
	t.Helper()
	cmd := exec.Command("sh", append([]string{"-c", "read line", "sh"}, args...)...)
	in, err := cmd.StdinPipe()
	if err = errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { in.Close(); cmd.Wait() })
	began, err = askPS(cmd.Process.Pid, []string{"lstart"}, "TZ=NPT-5:45", "LC_ALL=C")
	if err != nil {
		t.Fatal(err)
	}
	return cmd.Process.Pid, began
}

func TestIdentifyWithPS(t *testing.T) {
	testenv.Program(t, "ps", "procps")
	t.Setenv("TZ", "EST5")
	dir, other := filepath.Join(t.TempDir(), "José's (first) lab"), t.TempDir()
	link := filepath.Join(other, "link")
	if err := errors.Join(os.Mkdir(dir, 0o755), os.Symlink(dir, link)); err != nil {
		t.Fatal(err)
	}
	expect := func(name string, pid int, began, want string) {
		t.Helper()
		got := "unknown"
		_, err := identifyWithPS(pid, began, filepath.Join(dir, "osd.0"))
		if err == nil {
			got = "the daemon"
		} else if errors.Is(err, os.ErrProcessDone) {
			got = "gone"
		}
		if got != want {
			t.Errorf("%s: got %s (%v), want %s", name, got, err, want)
		}
	}
	const otherTime = "Thu Jan  1 00:00:61 1970"
	daemon, began := startWith(t, "run", "--cluster", dir+"/zeph.yaml", "--listen", "fd://3")
	expect("another time zone", daemon, began, "the daemon")
	for _, locale := range []string{"Di 29.12.2026 ${1}.${2}.${3}", "2026年12月29日 ${1}時${2}分${3}秒"} {
		text := regexp.MustCompile(`.* (\d+):(\d+):(\d+) .*`).ReplaceAllString(began, locale)
		expect(text, daemon, text, "the daemon")
	}
	expect("another start time", daemon, otherTime, "unknown")

	pid, at := startWith(t, "run", "--cluster", link+"/zeph.yaml")
	expect("started through a link", pid, at, "the daemon")
	pid, at = startWith(t, "run", "--cluster", other+"/zeph.yaml")
	expect("another lab has reused the pid", pid, otherTime, "gone")
	expect("the lab may have been renamed", pid, at, "unknown")
	pid, at = startWith(t)
	expect("another program has reused the pid", pid, at, "gone")

	exited := exec.Command("true")
	if err := exited.Run(); err != nil {
		t.Fatal(err)
	}
	expect("exited", exited.Process.Pid, began, "gone")
	defer func(old string) { psProgram = old }(psProgram)
	psProgram = filepath.Join(other, "ps")
	expect("without ps", daemon, began, "unknown")
	expect("exited, without ps", exited.Process.Pid, began, "gone")
}

func FuzzIsPathOf(f *testing.F) {
	f.Add("Users/José/(lab)")
	f.Add("\xff\\")
	f.Fuzz(func(t *testing.T, name string) {
		dir := "/nonexistent/x" + name
		if _, err := os.Stat(dir); err == nil {
			t.Skip("the path exists")
		}
		if !isPathOf(nonASCII.ReplaceAllString(dir, "M-C"), dir) || isPathOf("/nonexistent/y"+name, dir) {
			t.Errorf("%q", dir)
		}
	})
}
