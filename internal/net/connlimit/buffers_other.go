//go:build !linux

package connlimit

import "net"

// limitBuffers does nothing, because only Linux charges socket buffers to a process's memory limit.
func limitBuffers(net.Conn, bool) {}
