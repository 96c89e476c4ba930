//go:build unix

package daemon

import (
	"os"
	"syscall"
)

// profileSignal asks a daemon for profiles; see profileOnSignal.
var profileSignal os.Signal = syscall.SIGUSR1
