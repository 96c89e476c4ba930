package zmq_test

import (
	"testing"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/messengertest"
	"zeph/internal/net/messenger/zmq"
)

// The transport fulfils the contract over TCP and over Unix sockets.
func TestContract(t *testing.T) { testContract(t, zmq.New) }

func testContract(t *testing.T, newTransport func(zmq.Settings) messenger.Transport) {
	for name, tt := range map[string]struct {
		endpoint string
		keys     messengertest.Keys
	}{
		"tcp":         {"tcp://127.0.0.1:0", messengertest.NoKeys},
		"ipc":         {"ipc://", messengertest.NoKeys},
		"tcp, keys":   {"tcp://127.0.0.1:0", messengertest.PlainKeys},
		"tcp, sealed": {"tcp://127.0.0.1:0", messengertest.SealedKeys},
	} {
		t.Run(name, func(t *testing.T) {
			messengertest.Run(t, messengertest.Backend{
				Transport: func(testing.TB) messenger.Transport { return newTransport(zmq.Settings{}) },
				Endpoint:  func(testing.TB) string { return tt.endpoint },
				Keys:      tt.keys,
			})
		})
	}
}
