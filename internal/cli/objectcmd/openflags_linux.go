package objectcmd

import "golang.org/x/sys/unix"

// Flags of os.OpenFile that only Linux has.
const (
	directIO    = unix.O_DIRECT
	unnamedFile = unix.O_TMPFILE
)
