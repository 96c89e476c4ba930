package smalldisk

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"zeph/internal/test/testenv"
)

// debianPackages has the package that provides mkfs for each kind of file system.
var debianPackages = map[string]string{"btrfs": "btrfs-progs", "ext4": "e2fsprogs", "xfs": "xfsprogs"}

// Mount creates a real file system on a loop device for the rest of the test, and returns its directory. It needs root.
func Mount(t *testing.T, kind string, size int64) string {
	t.Helper()
	dir, _ := MountImage(t, kind, size)
	return dir
}

// MountImage is like Mount, but also returns the file behind the loop device.
func MountImage(t *testing.T, kind string, size int64) (dir, image string) {
	t.Helper()
	mkfs := testenv.Program(t, "mkfs."+kind, debianPackages[kind])
	if os.Geteuid() != 0 {
		testenv.Needs(t, errors.New("mounting a loop device needs root"))
	}
	run := func(name string, args ...string) {
		if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}
	}
	image, dir = filepath.Join(t.TempDir(), "image"), t.TempDir()
	if err := errors.Join(os.WriteFile(image, nil, 0o600), os.Truncate(image, size)); err != nil {
		t.Fatal(err)
	}
	run(mkfs, "-q", image)
	run("mount", "-o", "loop", image, dir)
	t.Cleanup(func() { run("umount", "--lazy", dir) })
	return dir, image
}
