//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd)

package zmq

import "syscall"

const maxSocketPath = 103

func restrictMode(_, _ string, _ syscall.RawConn) error { return nil }

func lockDir(string) (unlock func()) { return func() {} }
