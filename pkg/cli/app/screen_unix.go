//go:build linux || darwin || freebsd

package app

import (
	"cmp"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// terminalSize returns the size of the terminal that w writes to.
func terminalSize(w io.Writer) (rows, columns int) {
	if f, ok := w.(*os.File); ok {
		if size, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ); err == nil {
			rows, columns = int(size.Row), int(size.Col)
		}
	}
	return cmp.Or(rows, defaultRows), cmp.Or(columns, defaultColumns)
}
