package calibrate

import (
	"context"
	"io"
	"net"
	"time"

	"zeph/internal/sim/hardware"
)

// loopback measures TCP connections within the machine.
func (o *Options) loopback(ctx context.Context, h *hardware.Spec) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer listener.Close()
	// exchange returns the time to send a message of the given size and get a byte back.
	exchange := func(connections, size int) (time.Duration, error) {
		var conns []net.Conn
		for range connections {
			near, err := net.Dial("tcp", listener.Addr().String())
			if err != nil {
				return 0, err
			}
			defer near.Close()
			far, err := listener.Accept()
			if err != nil {
				return 0, err
			}
			go acknowledge(far, size)
			conns = append(conns, near)
		}
		message := make([]byte, size)
		return o.timePerOp(ctx, wallClock, connections, unlimited, func(i, _ int) error {
			_, err := conns[i].Write(message)
			if err == nil {
				_, err = conns[i].Read(make([]byte, 1))
			}
			return err
		})
	}
	roundTrip, err := exchange(1, 1)
	if err != nil {
		return err
	}
	copying, err := exchange(inFlight, extent)
	h.Latency, h.NIC = rounded(roundTrip/2), rateOf(extent, copying)
	return err
}

// acknowledge replies to each message with a byte, until the other side closes the connection.
func acknowledge(conn net.Conn, size int) {
	defer conn.Close()
	message := make([]byte, size)
	for err := error(nil); err == nil; {
		if _, err = io.ReadFull(conn, message); err == nil {
			_, err = conn.Write(message[:1])
		}
	}
}
