package durable

import (
	"syscall"
	"testing"
)

// TestFree checks that free space is computed from the fragment size (Frsize), which is smaller than the block size on
// some file systems.
func TestFree(t *testing.T) {
	t.Parallel()
	if got := free(&syscall.Statfs_t{Bavail: 10, Bsize: 1 << 20, Frsize: 4096}); got != 40960 {
		t.Errorf("10 fragments of 4,096 bytes: %d bytes", got)
	}
	if n, err := FreeSpace(t.TempDir()); err != nil || n == 0 {
		t.Errorf("%d bytes, %v", n, err)
	}
	if _, err := FreeSpace("/does/not/exist"); err == nil {
		t.Error("a folder that does not exist has free space")
	}
}
