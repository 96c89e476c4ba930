// Package sockbuf implements the options --send-buffer and --receive-buffer, which daemons, commands and labs share.
package sockbuf

import (
	"cmp"
	"fmt"
	"os"
	"runtime"

	"zeph/internal/net/messenger/zmq"
	"zeph/internal/text/units"
)

// Option describes one of the two options.
type Option struct {
	Flag, Variable string

	name   string // in messages
	sysctl string // caps the size on Linux
}

// The options.
var (
	Send    = Option{"send-buffer", "ZEPH_SEND_BUFFER", "send buffer", "net.core.wmem_max"}
	Receive = Option{"receive-buffer", "ZEPH_RECEIVE_BUFFER", "receive buffer", "net.core.rmem_max"}
)

// The range of explicit sizes. TCP stalls if a buffer cannot hold two packets, which have 64 KiB on loopback, and Linux
// doubles the size.
const minSize, maxSize = 64 << 10, 1 << 30

// Usage returns the help text of the flag.
func (o Option) Usage() string {
	return "`SIZE` of each socket's " + o.name + ", such as 4M, or kernel (default $" + o.Variable + ", then auto)"
}

// Parse converts an option's text to a buffer size for zmq.Settings.
func Parse(text string) (int, error) {
	switch text {
	case "", "auto":
		return 0, nil
	case "kernel":
		return zmq.KernelSize, nil
	}
	size, err := units.ParseSize(text)
	if err != nil || size < minSize || size > maxSize {
		return 0, fmt.Errorf("%q: expected auto, kernel, or a size from 64K to 1G", text)
	}
	return int(size), nil
}

// Export validates a value and puts it into the environment, so that it also applies to child processes.
func (o Option) Export(text string) error {
	if _, err := Parse(text); err != nil {
		return err
	}
	return os.Setenv(o.Variable, text)
}

// Size is the size of a buffer, in the form of zmq.Settings.
type Size struct {
	Requested int
	Granted   int // less than Requested if the kernel caps it
}

// resolve returns the size for the flag's value, or else for the variable's.
func (o Option) resolve(text string) (Size, error) {
	source := "--" + o.Flag
	if text == "" {
		source, text = "$"+o.Variable, os.Getenv(o.Variable)
	}
	size, err := Parse(text)
	switch {
	case err != nil:
		return Size{}, fmt.Errorf("%s %w", source, err)
	case size <= 0:
		return Size{size, size}, nil
	}
	return Size{size, o.granted(size)}, nil
}

// Sizes holds the sizes of both buffers.
type Sizes struct{ Send, Receive Size }

// Resolve returns the sizes for the values of the two flags. An empty value is taken from the environment.
func Resolve(send, receive string) (s Sizes, err error) {
	if s.Send, err = Send.resolve(send); err != nil {
		return Sizes{}, err
	}
	s.Receive, err = Receive.resolve(receive)
	return s, err
}

// Fill returns the settings with these sizes in place of those that are unset.
func (s Sizes) Fill(z zmq.Settings) zmq.Settings {
	z.SendBuffer = cmp.Or(z.SendBuffer, s.Send.Granted)
	z.ReceiveBuffer = cmp.Or(z.ReceiveBuffer, s.Receive.Granted)
	return z
}

// NearSend returns the size of the send buffer that near peers get by default on this machine.
func NearSend() int { return Send.granted(zmq.NearSendBuffer) }

// Warnings returns a sentence for each size that the kernel caps. A process prints them once, when it starts.
func (s Sizes) Warnings() []string {
	return append(Send.warnings(s.Send), Receive.warnings(s.Receive)...)
}

func (o Option) warnings(s Size) []string {
	if s.Granted >= s.Requested {
		return nil
	}
	sysctl := o.sysctl
	if runtime.GOOS != "linux" {
		sysctl = "kern.ipc.maxsockbuf"
	}
	const text = "the kernel caps the %s at %s instead of %s; use auto, or raise the host's limit: sysctl -w %s=%d"
	granted, requested := units.SizeText(uint64(s.Granted)), units.SizeText(uint64(s.Requested))
	return []string{fmt.Sprintf(text, o.name, granted, requested, sysctl, s.Requested)}
}
