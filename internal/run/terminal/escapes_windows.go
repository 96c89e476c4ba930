package terminal

import "syscall"

// A Windows console prints escape sequences as text unless it is asked to interpret them.
func init() {
	const virtualTerminalProcessing = 0x4
	setMode := syscall.NewLazyDLL("kernel32.dll").NewProc("SetConsoleMode")
	for _, stream := range []syscall.Handle{syscall.Stdout, syscall.Stderr} {
		var mode uint32
		if syscall.GetConsoleMode(stream, &mode) == nil {
			_, _, _ = setMode.Call(uintptr(stream), uintptr(mode|virtualTerminalProcessing)) // only the looks depend on it
		}
	}
}
