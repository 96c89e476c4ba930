//go:build !unix

package sockbuf

// granted returns the size, because Windows does not cap it.
func (Option) granted(size int) int { return size }
