package inproc

import (
	"testing"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/messengertest"
	_ "zeph/internal/test/testenv"
)

var backend = messengertest.Backend{
	Transport: func(testing.TB) messenger.Transport { return New() },
	Endpoint:  func(testing.TB) string { return "inproc://*" },
}

func TestContract(t *testing.T) {
	messengertest.Run(t, backend)
}

func TestContractInBubbles(t *testing.T) {
	messengertest.RunBubbles(t, backend)
}

// The messenger contract also holds with authentication, both with and without encryption (sealing).
func TestContractWithKeys(t *testing.T) {
	b := backend
	for name, keys := range map[string]messengertest.Keys{"plain": messengertest.PlainKeys, "sealed": messengertest.SealedKeys} {
		b.Keys = keys
		t.Run(name, func(t *testing.T) { messengertest.RunBubbles(t, b) })
	}
}
