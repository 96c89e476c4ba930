package testenv

import (
	"os"
	"path/filepath"
	"testing"
)

// SocketDir returns a temporary directory for Unix sockets, whose paths may have only about 100 bytes. That rules out
// T.TempDir, which contains the test's name, and TMPDIR, which is long on macOS.
func SocketDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("/tmp", "z")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// RealTempDir is like T.TempDir, but its path has no symbolic links, which it would have on macOS. It is for tests that
// expect the path back from code that resolves links.
func RealTempDir(t testing.TB) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}
