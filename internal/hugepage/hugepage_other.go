//go:build !linux

package hugepage

// OnRequest returns false, because only Linux provides huge pages on request.
func OnRequest() bool { return false }

func collapse([]byte) bool { return false }
