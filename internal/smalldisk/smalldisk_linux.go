package smalldisk

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

// smallTmpfsEnv is set in the child process, which has its own mount namespace and so can mount file systems.
const smallTmpfsEnv = "ZEPH_SMALL_TMPFS"

// Run re-executes the test in a child process, with a small file system mounted at dir.
func Run(t *testing.T, size string, test func(t *testing.T, dir string)) {
	if dir := os.Getenv(smallTmpfsEnv); dir != "" {
		if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
			t.Skip("this test needs to mount a tmpfs: ", err)
		}
		test(t, dir)
		return
	}
	again := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=5m")
	again.Env = append(os.Environ(), smallTmpfsEnv+"="+t.TempDir())
	again.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWNS | syscall.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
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
