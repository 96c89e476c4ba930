//go:build !linux

package fault

// isMissing reports whether a file is known not to exist. This system has no cheaper test than reading it.
func isMissing(string) bool { return false }
