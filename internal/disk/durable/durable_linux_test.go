package durable

import (
	"errors"
	"syscall"
	"testing"
)

// Like some network shares, /proc cannot sync directories.
func TestNoDirSync(t *testing.T) {
	if err := SyncDir("/proc"); !errors.Is(err, ErrNoDirSync) || !errors.Is(err, syscall.EINVAL) {
		t.Errorf("got %v", err)
	}
	if err := SyncDir(t.TempDir() + "/missing"); err == nil || errors.Is(err, ErrNoDirSync) {
		t.Errorf("got %v for a missing directory", err)
	}
}
