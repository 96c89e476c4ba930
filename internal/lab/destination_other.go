//go:build !linux

package lab

import (
	"errors"
	"net"
)

// originalDestination works on Linux only.
func originalDestination(*net.TCPConn) (string, error) { return "", errors.ErrUnsupported }
