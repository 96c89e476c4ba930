package filesystem

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"

	_ "zeph/internal/test/testenv"
)

func TestExplain(t *testing.T) {
	err := HardLinks.Explain("data/id", &os.LinkError{Op: "link", Err: syscall.EPERM})
	if errors.Unwrap(err) != syscall.EPERM || !strings.Contains(err.Error(), "of data does not support hard links") {
		t.Errorf("a missing feature: %v", err)
	}
	for _, other := range []error{nil, syscall.ENOSPC, os.ErrExist} {
		if got := HardLinks.Explain("data/id", other); got != other {
			t.Errorf("%v became %v", other, got)
		}
	}
}

const mounts = "/dev/a / ext4 rw 0 0\nauto /my\\040disk autofs rw 0 0\n/dev/b /my\\040disk exfat rw 0 0\n"

func TestMountOf(t *testing.T) {
	for dir, want := range map[string]string{"/": "ext4", "/my disk": "exfat", "/my disk/a": "exfat", "/my disks": "ext4"} {
		if got, _ := mountOf(mounts, dir); got != want {
			t.Errorf("%s is on %q, want %q", dir, got, want)
		}
	}
}

func FuzzMountOf(f *testing.F) {
	f.Add(mounts, "/my disk/a")
	f.Fuzz(func(t *testing.T, table, dir string) {
		if _, at := mountOf(table, dir); !strings.HasPrefix(dir+"/", at) {
			t.Errorf("%q is not below %q", dir, at)
		}
	})
}
