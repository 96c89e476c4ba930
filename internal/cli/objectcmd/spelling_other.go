//go:build !linux

package objectcmd

// refreshAttributes does nothing, because only Linux has statx.
func refreshAttributes(string) {}
