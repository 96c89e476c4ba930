//go:build !linux

package connlimit

import "net"

// LimitUnsent returns l, because only Linux can limit the unsent bytes in a socket.
func LimitUnsent(l net.Listener) net.Listener { return l }
