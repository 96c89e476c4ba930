//go:build !linux

package zmq

import "net"

// reader reads through package net.
type reader struct{ net net.Conn }

func (r *reader) init(nc net.Conn) error {
	r.net = nc
	return nil
}

func (r *reader) read(p []byte) (int, error) { return r.net.Read(p) }
