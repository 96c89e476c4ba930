package logcap

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// TestTrimCannotWrite checks that the log survives if writes fail, as they can on a full disk.
func TestTrimCannotWrite(t *testing.T) {
	const lines = "first\nsecond\nthird\nfourth\n"
	path := filepath.Join(t.TempDir(), "log")
	log, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	var usual syscall.Rlimit
	_, err = log.WriteString(lines)
	if err := errors.Join(err, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &usual)); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Max: usual.Max}); err != nil {
		t.Fatal(err)
	}
	trimErr := trim(log, path, 20)
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &usual); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(path); err != nil || trimErr == nil || string(got) != lines {
		t.Errorf("trim: %v; the log is %q (%v), want an error and %q", trimErr, got, err, lines)
	}
}
