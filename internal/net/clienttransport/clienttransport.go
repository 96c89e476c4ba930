// Package clienttransport selects the transport with which a client reaches a cluster of processes.
package clienttransport

import (
	"fmt"
	"os"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/net/sockbuf"
)

// Variable names the transport in the environment. Daemons read it too, as the default of their --messenger flag.
const Variable = "ZEPH_MESSENGER"

// Check returns an error unless a transport with that name connects processes.
func Check(name string) error {
	if name != "zmq" && name != "zmq4" {
		return fmt.Errorf("unknown messenger %q: expected zmq or zmq4", name)
	}
	return nil
}

// New returns the named transport. Without a name, it returns the one that Variable names, or else the default.
// Buffer sizes that s leaves unset also come from the environment.
func New(name string, s zmq.Settings) (messenger.Transport, error) {
	sizes, err := sockbuf.Resolve("", "")
	if err != nil {
		return nil, err
	}
	s = sizes.Fill(s)
	if name == "" {
		name = os.Getenv(Variable)
	}
	switch name {
	case "", "zmq":
		return zmq.New(s), nil
	case "zmq4":
		return zmq.NewZMQ4(s), nil
	}
	return nil, fmt.Errorf("$%s: %w", Variable, Check(name))
}

// Warnings returns a sentence for each buffer size in the environment that the kernel caps.
func Warnings() []string {
	sizes, _ := sockbuf.Resolve("", "") // New reports a bad value
	return sizes.Warnings()
}
