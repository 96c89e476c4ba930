package diskspace

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestErrors(t *testing.T) {
	for _, c := range []struct {
		err                    error
		full, caused, rejected bool
	}{
		{nil, false, false, false},
		{&os.PathError{Op: "write", Err: syscall.EIO}, false, false, false},
		{&os.PathError{Op: "write", Err: syscall.ENOSPC}, true, true, true},
		{&os.PathError{Op: "write", Err: syscall.EDQUOT}, true, true, true},
		{&os.PathError{Op: "sync", Err: syscall.ENOSPC}, true, true, false},
		{syscall.ENOSPC, true, true, false}, // how bbolt reports a failed fdatasync
		{fmt.Errorf("file resize error: %v", syscall.EDQUOT), false, true, true},
		{fmt.Errorf("file sync error: %v", syscall.ENOSPC), false, true, false},
	} {
		if IsFull(c.err) != c.full || Caused(c.err) != c.caused || IsRejectedCommit(c.err) != c.rejected {
			t.Errorf("%v: IsFull %v, Caused %v, IsRejectedCommit %v", c.err, IsFull(c.err), Caused(c.err), IsRejectedCommit(c.err))
		}
	}
}

func TestBallast(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "ballast")
	for i, step := range []struct {
		free         uint64
		times, files int
	}{{0, 1, 0}, {1 << 30, 2, 2}, {10 << 20, 1, 2}, {0, 1, 1}, {1 << 30, 9, ballastFiles}, {0, 9, 0}} {
		for range step.times {
			if err := Ballast(dir).Adjust(step.free); err != nil {
				t.Fatal(err)
			}
		}
		if files, _ := os.ReadDir(dir); len(files) != step.files {
			t.Errorf("step %d: %d files, expected %d", i, len(files), step.files)
		}
	}
}
