//go:build unix

package terminal

import (
	"os"

	"golang.org/x/sys/unix"
)

const endKey = "Ctrl-D"

// Size returns the size of a terminal, or zeros if that is unknown. ok is false if the stream is not a terminal.
func Size(stream any) (rows, columns int, ok bool) {
	f, _ := stream.(*os.File)
	conn, err := f.SyscallConn() // fails for nil; Fd would put the file into blocking mode
	if err != nil {
		return 0, 0, false
	}
	_ = conn.Control(func(fd uintptr) { // fails only for a closed file
		if size, err := unix.IoctlGetWinsize(int(fd), unix.TIOCGWINSZ); err == nil {
			rows, columns, ok = int(size.Row), int(size.Col), true
		}
	})
	return rows, columns, ok
}
