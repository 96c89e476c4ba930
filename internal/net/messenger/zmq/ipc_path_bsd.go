//go:build darwin || dragonfly || freebsd || netbsd || openbsd

package zmq

// maxSocketPath is the maximum length of a Unix socket path, in bytes.
const maxSocketPath = 103
