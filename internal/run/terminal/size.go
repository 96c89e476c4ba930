package terminal

import (
	"os"

	"golang.org/x/term"
)

// Is reports whether a reader or writer is a terminal.
func Is(stream any) bool {
	_, _, ok := Size(stream)
	return ok
}

// Size returns the size of a terminal, or zeros if that is unknown. ok is false if the stream is not a terminal.
func Size(stream any) (rows, columns int, ok bool) {
	f, _ := stream.(*os.File)
	conn, err := f.SyscallConn() // fails for nil; Fd would put the file into blocking mode
	if err != nil {
		return 0, 0, false
	}
	_ = conn.Control(func(fd uintptr) { // fails only for a closed file
		ok = term.IsTerminal(int(fd))
		columns, rows, _ = term.GetSize(int(fd)) // zeros if it fails
	})
	return rows, columns, ok
}
