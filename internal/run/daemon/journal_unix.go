//go:build unix

package daemon

import (
	"fmt"
	"os"
	"syscall"
)

// streamID returns a file's device and inode in the format of $JOURNAL_STREAM, or "" if they are unknown.
func streamID(f *os.File) string {
	info, err := f.Stat()
	if err != nil {
		return ""
	}
	stat := info.Sys().(*syscall.Stat_t)
	return fmt.Sprintf("%d:%d", stat.Dev, stat.Ino)
}
