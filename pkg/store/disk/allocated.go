package disk

import (
	"io/fs"
	"syscall"
)

// allocated returns the disk space that a file occupies, in bytes, not counting holes.
func allocated(info fs.FileInfo) uint64 {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(st.Blocks) * 512
	}
	return uint64(info.Size())
}
