//go:build linux

package cli

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/cmdline"
	"zeph/internal/test/testenv"
)

// mountExFAT returns a directory that ignores case, and has no modes and no stable inode numbers.
func mountExFAT(t *testing.T) string {
	testenv.Long(t, "mounts a file system")
	mkfs, mount := testenv.Program(t, "mkfs.exfat", "exfatprogs"), testenv.Program(t, "mount.exfat-fuse", "exfat-fuse")
	run := func(args ...string) string {
		out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
		if err != nil {
			t.Skipf("needs root, a loop device and FUSE: %s: %v: %s", args[0], err, out)
		}
		return strings.TrimSpace(string(out))
	}
	image, dir := t.TempDir()+"/image", t.TempDir()
	noError(t, os.WriteFile(image, nil, 0o600), os.Truncate(image, 16<<20))
	run(mkfs, image)
	device := run("losetup", "--find", "--show", image)
	t.Cleanup(func() { noError(t, exec.Command("losetup", "--detach", device).Run()) })
	run(mount, device, dir)
	t.Cleanup(func() { noError(t, exec.Command("umount", "--lazy", dir).Run()) })
	return dir
}

func TestSyncOnExFAT(t *testing.T) {
	t.Parallel()
	drive := mountExFAT(t)
	s, src, mirror := newShell(t), t.TempDir(), drive+"/mirror"
	makeFiles(t, src, "Photos/a", "Photos/b", "Readme", "old")
	noError(t, os.Chmod(src+"/Readme", 0o600))
	s.ok(nil, "sync", src, "demo/s")
	s.ok(nil, "sync", "demo/s", mirror)
	s.syncs("", "demo/s", mirror, "--delete")
	s.syncs("", mirror, "demo/s", "--delete")

	noError(t, os.Rename(src+"/Photos", src+"/photos"), os.Rename(src+"/Readme", src+"/README"), os.Remove(src+"/old"))
	s.ok(nil, "sync", src, "demo/s", "--delete")
	// Leave the kernel with an outdated time for the new spelling, as any write in that directory may.
	_, err := os.Stat(mirror + "/photos")
	noError(t, err, os.Chtimes(mirror+"/Photos", time.Unix(1e9, 0), time.Unix(1e9, 0)))
	s.syncs("delete old", "demo/s", mirror, "--delete")
	s.syncs("", mirror, "demo/s", "--delete")

	// An edit keeps the stored mode, and a rename reaches the pool.
	noError(t, os.WriteFile(mirror+"/README", []byte("edited"), 0o666), os.Rename(mirror+"/photos/a", mirror+"/photos/A"))
	s.syncs("delete photos/a, upload README, upload photos/A", mirror, "demo/s", "--delete")
	s.ok(nil, "sync", "demo/s", src)
	if info, err := os.Stat(src + "/README"); err != nil || info.Mode() != 0o600 {
		t.Errorf("got %v, %v", info, err)
	}

	s.ok([]byte("1"), "put", "demo/b/Makefile", "-")
	s.ok([]byte("2"), "put", "demo/b/makefile", "-")
	for i, command := range [][]string{{"get", "-r"}, {"sync", "--delete"}} {
		dir := fmt.Sprint(drive, "/", i)
		s.fails(cmdline.ExitFailed, "such as case", append(command, "demo/b", dir)...)
		s.fails(cmdline.ExitFailed, "the same file as", append(command, "demo/b", dir)...)
	}
	s.fails(cmdline.ExitFailed, "was kept", "sync", drive+"/1", "demo/b", "--delete")
	if got := s.ok(nil, "cat", "demo/b/Makefile", "demo/b/makefile"); got != "12" {
		t.Errorf("got %q", got)
	}
}
