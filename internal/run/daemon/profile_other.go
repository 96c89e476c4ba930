//go:build !unix

package daemon

import "os"

// profileSignal is nil because this system has no user-defined signals.
var profileSignal os.Signal
