//go:build linux || darwin || freebsd

package app

import (
	"cmp"
	"io"
	"os"
	"syscall"
	"unsafe"
)

// terminalSize returns the size of the terminal that w writes to.
func terminalSize(w io.Writer) (rows, columns int) {
	var size struct{ rows, columns, _, _ uint16 }
	if f, ok := w.(*os.File); ok { // if the call fails, size stays zero
		_, _, _ = syscall.Syscall(syscall.SYS_IOCTL, f.Fd(), syscall.TIOCGWINSZ, uintptr(unsafe.Pointer(&size)))
	}
	return cmp.Or(int(size.rows), defaultRows), cmp.Or(int(size.columns), defaultColumns)
}
