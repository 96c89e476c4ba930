//go:build unix

package runninglab

import (
	"fmt"
	"io/fs"
	"syscall"
)

func folderID(dir string, info fs.FileInfo) (FolderID, error) {
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return FolderID{}, fmt.Errorf("%s: the system reports no inode", dir)
	}
	return FolderID{uint64(st.Dev), st.Ino}, nil
}
