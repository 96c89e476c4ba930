//go:build !linux

package osddaemon

// relaxTimers does nothing, because timer slack is specific to Linux.
func relaxTimers() {}
