// As-macos runs a command on Linux so that the Go code that it builds behaves as much as possible as it does on a Mac.
// Run it in the root of the checkout.
//
//	go run ./test/as-macos go test -short ./internal/lab
//
// It leaves the checkout unchanged, and gives the go command an overlay in which:
//
//   - the files that macOS compiles replace the ones for Linux, and runtime.GOOS is "darwin";
//   - paths in /proc lead nowhere;
//   - bbolt has pages of 16 KiB, as on Apple Silicon.
//
// TMPDIR is long, ends in a slash, and leads through a symbolic link. The kernel, the file system and tools such as ps
// remain those of Linux. As-macos fails if the command does, or if the command leaves processes behind, which it kills.
package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
)

func main() {
	if len(os.Args) < 2 || runtime.GOOS != "linux" {
		fmt.Fprintln(os.Stderr, "usage, on Linux: as-macos COMMAND [ARGUMENT ...]")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, "as-macos:", err)
		os.Exit(1)
	}
}

func run(name string, args []string) error {
	signal.Notify(make(chan os.Signal, 1), os.Interrupt, syscall.SIGHUP) // these also reach the command
	dir, err := os.MkdirTemp("", "as-macos-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	overlay, err := writeOverlay(dir)
	if err != nil {
		return err
	}
	temp, err := makeTempDir(dir)
	if err != nil {
		return err
	}
	mark := "ZEPH_TEST_AS_MACOS=" + dir
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), mark, "TMPDIR="+temp, "GOFLAGS="+os.Getenv("GOFLAGS")+" '-overlay="+overlay+"'")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	return errors.Join(cmd.Run(), killLeftovers(mark))
}

// makeTempDir creates a temporary directory like a Mac's below dir, and returns the value for TMPDIR.
func makeTempDir(dir string) (string, error) {
	const temp = "/var/folders/zz/k7q2x9w4t1v8z5p3r6n0m2h40000gn/T/"
	return dir + temp, errors.Join(
		os.Chmod(dir, 0o755), // some tests switch to another user
		os.MkdirAll(filepath.Join(dir, "private", temp), 0o755),
		os.Symlink("private/var", filepath.Join(dir, "var")),
	)
}
