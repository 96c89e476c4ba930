package lab

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// TestKeep checks that Keep restarts a daemon that exited unexpectedly, up to a limit, but not one that was stopped
// through a Lab method.
func TestKeep(t *testing.T) {
	f := &fakeMons{}
	opts := f.options(t, filepath.Join(t.TempDir(), "lab"))
	opts.Mons, opts.OSDs = 1, 2
	l := up(t, f, opts)
	if err := l.Kill(t.Context(), "osd.0"); err != nil {
		t.Fatal(err)
	}
	lines := make(chan string, 10)
	kept := make(chan error, 1)
	go func() { kept <- l.Keep(t.Context(), func(line string) { lines <- line }) }()
	for i := range maxEnds + 1 {
		if err := syscall.Kill(find(t, l, "osd.1").Pid, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		want := "osd.1 exited unexpectedly and was restarted"
		if i == maxEnds {
			want = "osd.1 exited unexpectedly 4 times within 10m0s and will not be restarted"
		}
		if line := <-lines; !strings.HasPrefix(line, want) {
			t.Fatalf("%s, want %s", line, want)
		}
		for find(t, l, "osd.1").State == Dead && i < maxEnds { // wait until lab.json records the restart
			if err := Sleep(t.Context(), pollInterval); err != nil {
				t.Fatal(err)
			}
		}
	}
	if d := find(t, l, "osd.0"); d.State != Dead {
		t.Errorf("osd.0 was killed by Kill, and is %s", d.State)
	}
	if err := l.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := <-kept; !errors.Is(err, ErrNotRunning) {
		t.Errorf("after Down: %v", err)
	}
}

// TestRunAsInit checks that an init process forwards signals to its child and exits with the child's exit code.
func TestRunAsInit(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for signal, want := range map[syscall.Signal]int{syscall.SIGTERM: 7, syscall.SIGHUP: 128 + int(syscall.SIGHUP)} {
		cmd := exec.CommandContext(t.Context(), self, "init")
		out, err := cmd.StdoutPipe()
		if err == nil {
			err = cmd.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		if _, err := out.Read(make([]byte, 1)); err != nil { // block until the child is ready to receive a signal
			t.Fatal(err)
		}
		if err := cmd.Process.Signal(signal); err != nil {
			t.Fatal(err)
		}
		if _ = cmd.Wait(); cmd.ProcessState.ExitCode() != want {
			t.Errorf("after %v: exit code %d, want %d", signal, cmd.ProcessState.ExitCode(), want)
		}
	}
}
