package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// cephRoot is the root of the file system in which Ceph is installed: hostRoot, or a Debian 13 tree that bootstrap.sh
// has created.
type cephRoot string

const hostRoot cephRoot = "/"

const install = "apt-get install --no-install-recommends ceph-mon ceph-osd ceph-mgr ceph-common librados-dev gcc libc6-dev"

// findCeph returns the root that -ceph-root names. By default, it selects the installed Ceph if that is release 18, and
// otherwise a tree in the user's cache. It creates the tree if necessary, and adds the given Debian packages to it.
func findCeph(ctx context.Context, dir string, progress io.Writer, packages ...string) (cephRoot, error) {
	if dir == "" {
		if version, _ := hostRoot.version(ctx); strings.HasPrefix(version, "18.") {
			return hostRoot, nil
		}
		cache, err := os.UserCacheDir()
		if err != nil {
			return "", fmt.Errorf("%w: name a directory with -ceph-root", err)
		}
		dir = filepath.Join(cache, "zeph", "ceph18")
	}
	dir, err := filepath.Abs(dir)
	if err != nil || cephRoot(dir) == hostRoot {
		return hostRoot, err
	}
	if os.Geteuid() != 0 {
		return "", fmt.Errorf("running Ceph 18 from %s needs root; -ceph-root / uses the installed Ceph, and -ceph=false none", dir)
	}
	bootstrap := command(ctx, "bench/ceph/bootstrap.sh", append([]string{dir}, packages...)...)
	bootstrap.Stdout, bootstrap.Stderr = progress, progress
	if err := bootstrap.Run(); err != nil {
		return "", fmt.Errorf("install Ceph 18 in %s: %w", dir, err)
	}
	return cephRoot(dir), nil
}

// version returns Ceph's version, such as 18.2.7.
func (root cephRoot) version(ctx context.Context) (version string, err error) {
	out, err := root.command(ctx, os.TempDir(), "ceph-osd", "--version").Output()
	if err == nil {
		_, err = fmt.Sscanf(string(out), "ceph version %s", &version)
	}
	if err != nil {
		return "", fmt.Errorf("ceph-osd --version in %s: %w: on Debian, run %s", root, err, install)
	}
	return version, nil
}

// enter runs a program in the tree $0, with the directory $1 at /mnt. It must run in its own mount namespace, so that
// the mounts disappear with the program. The program keeps the shell's process id.
const enter = `for d in proc dev sys; do mount --rbind /$d "$0/$d" || exit; done
mount --bind "$1" "$0/mnt" && shift && exec chroot "$0" "$@"`

// command returns a command for a program of Ceph that has access to dir, under the name that inside returns.
func (root cephRoot) command(ctx context.Context, dir, program string, args ...string) *exec.Cmd {
	if root == hostRoot {
		return command(ctx, program, args...)
	}
	return command(ctx, "unshare", append([]string{"--mount", "sh", "-c", enter, string(root), dir, program}, args...)...)
}

func (root cephRoot) inside(dir string) string {
	if root == hostRoot {
		return dir
	}
	return "/mnt"
}

// buildClient compiles the client for Ceph, which is a separate binary because it links against librados.
func (root cephRoot) buildClient(ctx context.Context, to string) error {
	build := command(ctx, "go", "build", "-C", "bench", "-buildvcs=false", "-tags", "librados", "-o", to, "./ceph/librados")
	sysroot := "'--sysroot=" + string(root) + "'"
	build.Env = append(os.Environ(), "CGO_ENABLED=1", "CGO_CFLAGS=-O2 "+sysroot, "CGO_LDFLAGS=-Wl,--allow-shlib-undefined "+sysroot)
	if err := output(build, nil); err != nil {
		return fmt.Errorf("%w\nrun make bench-ceph at the root of the source tree; it needs gcc and Ceph's librados-dev", err)
	}
	return nil
}
