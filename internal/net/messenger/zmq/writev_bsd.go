//go:build darwin || dragonfly || freebsd || netbsd || openbsd

package zmq

import "syscall"

// Limits for a single write, in bytes.
const (
	maxBytes  = 1 << 20
	maxJoined = 16 << 10
)

// batch joins small buffers by copying them, because package syscall has no writev for these systems. Otherwise each
// header would cost a system call and a packet of its own.
type batch struct{ joined []byte }

// write makes one system call. The first buffer must not be empty.
func (b *batch) write(fd int, bufs [][]byte) (int, error) {
	if first := bufs[0]; len(bufs) == 1 || len(first) >= maxJoined {
		return syscall.Write(fd, first[:min(len(first), maxBytes)])
	}
	b.joined = b.joined[:0]
	for _, p := range bufs {
		room := maxJoined - len(b.joined)
		if room == 0 {
			break
		}
		b.joined = append(b.joined, p[:min(len(p), room)]...)
	}
	return syscall.Write(fd, b.joined)
}
