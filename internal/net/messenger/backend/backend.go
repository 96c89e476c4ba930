// Package backend creates a transport from its name in a configuration.
package backend

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/net/messenger/zmq"
)

// Default is the name of the transport that real clusters use.
const Default = "zmq"

var transports = []struct {
	name string
	make func(zmq.Settings) messenger.Transport
}{
	{"inproc", func(zmq.Settings) messenger.Transport { return inproc.New() }},
	{"zmq", zmq.New},
	{"zmq4", zmq.NewZMQ4},
}

// Names returns the names of all transports.
func Names() []string {
	var names []string
	for _, t := range transports {
		names = append(names, t.name)
	}
	return names
}

// Named creates the transport with the given name; the empty name means Default. The settings apply only to
// socket-based transports. Each inproc transport is a separate network, so messengers that need to reach each other
// must share one.
func Named(name string, s zmq.Settings) (messenger.Transport, error) {
	if name == "" {
		name = Default
	}
	for _, t := range transports {
		if t.name == name {
			return t.make(s), nil
		}
	}
	return nil, fmt.Errorf("unknown messenger %q: expected %s", name, strings.Join(slices.Sorted(slices.Values(Names())), " or "))
}
