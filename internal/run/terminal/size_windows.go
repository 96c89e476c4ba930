package terminal

import (
	"os"
	"syscall"
)

const endKey = "Ctrl-Z and Enter"

// Size reports whether the stream is a console. It returns zeros for its size.
func Size(stream any) (rows, columns int, ok bool) {
	f, ok := stream.(*os.File)
	var mode uint32
	return 0, 0, ok && syscall.GetConsoleMode(syscall.Handle(f.Fd()), &mode) == nil
}
