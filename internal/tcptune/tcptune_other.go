//go:build !linux

package tcptune

import "net"

func useReno(*net.TCPConn) {}

func limitUnsent(*net.TCPConn, int) {}
