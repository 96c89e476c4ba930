package smalldisk

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// smallTmpfsEnv is set in the child process, which has its own mount namespace and so can mount file systems.
const smallTmpfsEnv = "ZEPH_SMALL_TMPFS"

// Run re-executes the test in a child process, with a small file system mounted at dir.
func Run(t *testing.T, size string, test func(t *testing.T, dir string)) {
	run(t, size, 0, test, "-test.timeout=5m")
}

// RunAsUser is like Run, but the child is not root, so the modes of files apply to it. It passes further flags to the
// child.
func RunAsUser(t *testing.T, size string, test func(t *testing.T, dir string), flags ...string) {
	run(t, size, 1, test, flags...)
}

// run implements Run. The child has the user and group id in its namespace.
func run(t *testing.T, size string, id int, test func(t *testing.T, dir string), flags ...string) {
	if dir := os.Getenv(smallTmpfsEnv); dir != "" {
		if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
			t.Skip("this test needs to mount a tmpfs: ", err)
		}
		test(t, dir)
		return
	}
	again := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	again.Args = append(again.Args, flags...)
	again.Env = append(os.Environ(), smallTmpfsEnv+"="+t.TempDir())
	again.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWNS | syscall.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: id, HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: id, HostID: os.Getgid(), Size: 1}},
		AmbientCaps: []uintptr{unix.CAP_SYS_ADMIN}, // to mount
	}
	out, err := again.CombinedOutput()
	exited := (*exec.ExitError)(nil)
	switch {
	case errors.As(err, &exited):
		t.Fatalf("%v\n%s", err, out)
	case err != nil:
		t.Skip("this test needs a user namespace, to mount a small file system: ", err)
	case bytes.Contains(out, []byte("--- SKIP")):
		t.Skipf("%s", out)
	}
}

// Fill appends to a file until the disk has no space left.
func Fill(t *testing.T, name string) {
	t.Helper()
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for n := 1 << 20; n > 0; n /= 4 {
		for err = nil; err == nil; {
			_, err = f.Write(make([]byte, n))
		}
		if !errors.Is(err, syscall.ENOSPC) {
			t.Fatal(err)
		}
	}
}
