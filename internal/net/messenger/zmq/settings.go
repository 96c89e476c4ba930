package zmq

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"zeph/pkg/wire"
)

// Settings configure the sockets. Zero fields take their defaults.
type Settings struct {
	// These fields configure TCP keepalive. After KeepaliveIdle (default 10 s) without traffic from the peer, the
	// kernel sends a probe every KeepaliveInterval (default 5 s), and closes the connection after KeepaliveCount
	// (default 3) unanswered probes. Durations are rounded up to whole seconds. Unix sockets need no keepalive, because
	// the kernel closes them when the other process exits.
	KeepaliveIdle     time.Duration
	KeepaliveInterval time.Duration
	KeepaliveCount    int

	// Unacknowledged is how long sent data may remain unacknowledged before the connection is closed, so that the
	// messenger can open a new one. The default of 5 s matches the messenger's timeout for a peer that stops reading.
	// This setting works only on Linux, where it also closes a connection if the first keepalive probe is still
	// unanswered when the second is due.
	Unacknowledged time.Duration

	// Nagle enables Nagle's algorithm, which delays small writes until earlier data has been acknowledged. It is off by
	// default, because the messenger coalesces small messages itself.
	Nagle bool

	// SendBuffer is the size of the socket's send buffer in bytes, or KernelSize. Linux caps the size at
	// net.core.wmem_max, and then doubles it. The buffer limits the bytes in flight per round trip, and thus the
	// throughput.
	//
	// By default, Linux autotunes the buffer if the round trip takes 1 ms or more. Nearer peers, and all peers on other
	// systems, get 256 KiB. That makes large messages a third faster on low-latency links, where autotuning grows the
	// buffer until the data no longer fits in the CPU caches (see BenchmarkBuffers).
	SendBuffer int

	// ReceiveBuffer is the size of the socket's receive buffer in bytes. The default is KernelSize (autotuning),
	// because no fixed size was faster in benchmarks.
	ReceiveBuffer int

	// DialTimeout limits each dial, in addition to the deadline of its context. The default of 4 s is enough for two
	// lost packets: the kernel retransmits a SYN after 1 s and 3 s.
	DialTimeout time.Duration

	// Dial opens TCP connections; if it is nil, net.Dialer is used. Callers can set it to dial from another network, or
	// to measure or delay the traffic. The context passed to it expires after DialTimeout.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
}

// NearSendBuffer is the default size in bytes of the send buffer for a near peer; see Settings.SendBuffer.
const NearSendBuffer = 256 << 10

// KernelSize, used as a buffer size, lets the kernel autotune the buffer.
const KernelSize = -1

// Validate returns an error listing every invalid setting.
func (s Settings) Validate() error {
	return errors.Join(
		checkRange("KeepaliveIdle", s.KeepaliveIdle, 0, mostKeepalive),
		checkRange("KeepaliveInterval", s.KeepaliveInterval, 0, mostKeepalive),
		checkRange("KeepaliveCount", s.KeepaliveCount, 0, mostProbes),
		checkRange("Unacknowledged", s.Unacknowledged, 0, mostDial),
		checkRange("SendBuffer", s.SendBuffer, KernelSize, mostBuffer),
		checkRange("ReceiveBuffer", s.ReceiveBuffer, KernelSize, mostBuffer),
		checkRange("DialTimeout", s.DialTimeout, 0, mostDial),
	)
}

func checkRange[T cmp.Ordered](name string, value, least, most T) error {
	if value < least || value > most {
		return fmt.Errorf("%s is %v, must be %v to %v (0: default)", name, value, least, most)
	}
	return nil
}

// The largest values that Linux accepts for TCP_KEEPIDLE, TCP_KEEPCNT and socket buffer sizes (a C int).
const (
	mostKeepalive = 32767 * time.Second
	mostProbes    = 127
	mostBuffer    = 1 << 30
	mostDial      = time.Hour
)

// withDefaults returns the settings with each zero field replaced by its default, except for SendBuffer, whose default
// depends on the peer.
func (s Settings) withDefaults() Settings {
	s.KeepaliveIdle = cmp.Or(s.KeepaliveIdle, 10*time.Second)
	s.KeepaliveInterval = cmp.Or(s.KeepaliveInterval, 5*time.Second)
	s.KeepaliveCount = cmp.Or(s.KeepaliveCount, 3)
	s.Unacknowledged = cmp.Or(s.Unacknowledged, wire.StallTimeout)
	s.ReceiveBuffer = cmp.Or(s.ReceiveBuffer, KernelSize)
	s.DialTimeout = cmp.Or(s.DialTimeout, 4*time.Second)
	return s
}
