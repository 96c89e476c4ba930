//go:build !linux

package cpushare

// RelaxTimers does nothing, because timer slack is specific to Linux.
func RelaxTimers() {}

func restoreTimers() {}
