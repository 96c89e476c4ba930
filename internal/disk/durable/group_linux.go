package durable

import (
	"io/fs"
	"os"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

func deviceOf(info fs.FileInfo) uint64 { return uint64(info.Sys().(*syscall.Stat_t).Dev) }

// canSyncFileSystem reports whether syncfs is known to be as good as an fsync of each file. FUSE, for one, does not
// pass it on to its server.
func canSyncFileSystem(f *os.File) bool {
	var st unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &st) != nil {
		return false
	}
	switch uint32(st.Type) {
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC:
		return true
	}
	return false
}

func syncFileSystem(f *os.File) error { return unix.Syncfs(int(f.Fd())) }

// writeError returns the error of writing back a file's data, which syncfs does not report before Linux 5.8.
func writeError(f *os.File) error {
	if err := unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT); err != nil {
		return &fs.PathError{Op: "sync", Path: f.Name(), Err: err}
	}
	return nil
}

// dirtyBytes returns how much data the whole machine has yet to write. It does not use /proc/meminfo, which in some
// containers shows only their own share.
func dirtyBytes() (n int64, known bool) {
	text, err := os.ReadFile("/proc/vmstat")
	if err != nil {
		return 0, false
	}
	for _, counter := range []string{"nr_dirty", "nr_writeback"} {
		_, rest, _ := strings.Cut(string(text), "\n"+counter+" ")
		value, _, _ := strings.Cut(rest, "\n")
		pages, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			return 0, false
		}
		n += pages * int64(os.Getpagesize())
	}
	return n, true
}
