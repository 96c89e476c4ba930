package zmq_test

import (
	"strings"
	"testing"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/messengertest"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/test/testenv"
)

func TestZMQ4Contract(t *testing.T) {
	if !testenv.Short(t) {
		testContract(t, zmq.NewZMQ4)
		return
	}
	messengertest.Run(t, messengertest.Backend{
		Transport: func(testing.TB) messenger.Transport { return zmq.NewZMQ4(zmq.Settings{}) },
		Endpoint:  func(testing.TB) string { return "tcp://127.0.0.1:0" },
		Keys:      messengertest.SealedKeys,
	})
}

// transportOf returns the constructor of the transport that a test of bad peers is about.
func transportOf(t testing.TB) func(zmq.Settings) messenger.Transport {
	if strings.HasPrefix(t.Name(), "TestZMQ4") {
		return zmq.NewZMQ4
	}
	return zmq.New
}

// TestZMQ4BadPeers repeats the tests of bad frames with the library, whose peer is then the default transport.
func TestZMQ4BadPeers(t *testing.T) {
	tests := map[string]func(*testing.T){
		"frame lengths":       TestHostileFrameLengths,
		"frames":              TestHostileFrames,
		"first frames":        TestHostileFirstFrames,
		"report frames":       TestHostileReportFrames,
		"subscriptions":       TestHostileSubscriptions,
		"half a frame, close": TestHostileHalfAFrameThenClose,
	}
	if !testenv.Short(t) {
		tests["half a frame, silence"] = TestHostileHalfAFrameThenSilence
		tests["half messages"] = TestHostileHalfMessages
		tests["half replies"] = TestHostileHalfAnswersAndCredits
		tests["pings"] = TestHostilePings
		tests["pings without reading"] = TestHostilePingsWithoutReading
		tests["daemon"] = TestHostileDaemonBeforeSession
	}
	for name, test := range tests {
		t.Run(name, test)
	}
}
