//go:build !linux

package cpushare

// TuneTimers does nothing, because timer slack is specific to Linux.
func TuneTimers() {}
