package zmq_test

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// subscription returns the frame that subscribes to a topic.
func subscription(topic []byte) []byte { return zmtpFrame(0, append([]byte{1}, topic...)) }

// topicOf returns a distinct topic for each n.
func topicOf(n int) []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }

// allHints is the topic prefix that matches every hint.
var allHints = []byte("ZEPH\x01\x03")

// subscribe subscribes the honest client to hints.
func (s *target) subscribe() {
	s.t.Helper()
	daemon := messenger.Peer{Entity: entityNamed(s.t, daemonName), GID: daemonGID, Addrs: s.m.Addrs()}
	sub := s.client.m.Subscribe(daemon, wire.TypeNote)
	s.t.Cleanup(sub.Close)
	waitFor(s.t, "the honest client receives hints", func() bool {
		s.publish(1)
		return s.client.hints.Load() > 0
	})
}

// publish publishes n hints of about 100 bytes.
func (s *target) publish(n int) {
	s.t.Helper()
	note := wire.AppendBody(nil, &wire.Note{Text: string(make([]byte, 100))})
	for range n {
		if err := s.m.Publish(&messenger.Message{Header: wire.Header{Type: wire.TypeNote}, Body: note}); err != nil {
			s.t.Fatal(err)
		}
	}
}

// wantHints checks that the honest client still receives hints.
func (s *target) wantHints() {
	s.t.Helper()
	before := s.client.hints.Load()
	s.publish(50)
	waitFor(s.t, "hints arrive", func() bool { return s.client.hints.Load() >= before+50 })
}

func TestHostileSubscriptions(t *testing.T) {
	const n = 100_000
	one := subscription(allHints)
	for name, tt := range map[string]struct {
		sent   func(k int) []byte
		goesOn bool
	}{
		"other topics": {func(k int) []byte { return subscription(topicOf(k)) }, false},
		"other topics, by command": {func(k int) []byte {
			return zmtpCommandFrame("SUBSCRIBE", topicOf(k))
		}, false},
		"one topic": {func(int) []byte { return one }, true},
		"on and off": {func(k int) []byte {
			if k%2 == 0 {
				return zmtpCommandFrame("SUBSCRIBE", topicOf(k))
			}
			return zmtpFrame(0, append([]byte{0}, topicOf(k-1)...))
		}, true},
		"off": {func(k int) []byte { return zmtpCommandFrame("CANCEL", topicOf(k)) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := startTarget(t, messenger.Limits{})
			s.subscribe()
			raw := s.dialRaw(messenger.Hints).handshake()
			k := 0
			s.whileServing(func() {
				<-raw.flood(n, func() []byte { k++; return tt.sent(k - 1) })
				if tt.goesOn {
					raw.wantPong()
				} else {
					raw.wantClosed()
				}
				s.wantHints()
			})
		})
	}
}

// wantPong checks that a PING is answered. It skips all other frames.
func (raw *rawClient) wantPong() {
	raw.t.Helper()
	_ = raw.write(zmtpCommandFrame("PING", []byte("\x00\x01are you there?")))
	for {
		f, err := raw.readFrame()
		if err != nil {
			raw.t.Error("no PONG: ", err)
			return
		}
		if f.command && string(f.b) == "\x04PONGare you there?" {
			return
		}
	}
}

func TestHostileSubscribers(t *testing.T) {
	t.Parallel()
	s := startTarget(t, messenger.Limits{Hello: 300 * time.Millisecond, Stall: 300 * time.Millisecond})
	s.subscribe()
	for name, sent := range map[string][]byte{
		"a topic of 65 bytes":     subscription(make([]byte, 65)),
		"a command of 65 bytes":   zmtpCommandFrame("SUBSCRIBE", make([]byte, 65)),
		"an empty message":        zmtpFrame(0, nil),
		"neither on nor off":      zmtpFrame(0, []byte{2}),
		"a long message":          zmtpFrame(0, make([]byte, 513)),
		"a message of 2^62 bytes": zmtpLength(0, 1<<62),
		"more to come":            zmtpFrame(zmtpMore, []byte{1}),
		"an unknown command":      zmtpCommandFrame("XYZZY", nil),
		"a nameless command":      zmtpFrame(zmtpCommand, nil),
		"a message of ours":       wholeFrame(wire.Header{Type: wire.TypeEcho}, nil, nil),
		"half a subscription":     subscription(allHints)[:5],
		"nothing":                 nil,
	} {
		t.Run(name, func(t *testing.T) {
			raw := s.dialRaw(messenger.Hints).handshake()
			raw.t = t
			_ = raw.write(sent)
			raw.wantClosed()
		})
	}
	s.wantHints()
	waitFor(t, "only the honest client is connected", func() bool { st := s.m.Stats(); return st.Strangers == 0 && st.Subscribers == 1 })
}

// A subscriber that does not read loses hints, and then its connection. Other subscribers lose nothing.
func TestHostileSubscriberNeverReads(t *testing.T) {
	t.Parallel()
	s := startTarget(t, messenger.Limits{Stall: 300 * time.Millisecond, HintBytes: 64 << 10})
	s.subscribe()
	raw := s.dialRaw(messenger.Hints).withSmallBuffer().handshake()
	_ = raw.write(subscription(nil))
	waitFor(t, "it subscribed", func() bool { return s.m.Stats().Subscribers == 2 })
	s.whileServing(func() {
		waitFor(t, "the connection is closed", func() bool {
			s.wantHints()
			return s.m.Stats().Subscribers == 1
		})
	})
	if s.m.Stats().HintsDropped == 0 {
		t.Error("no hint was dropped for a subscriber that does not read")
	}
}

// PONGs queued for a subscriber that does not read are subject to the same limit as hints.
func TestHostileSubscriberPings(t *testing.T) {
	t.Parallel()
	s := startTarget(t, messenger.Limits{Stall: 300 * time.Millisecond, HintBytes: 64 << 10})
	s.subscribe()
	raw := s.dialRaw(messenger.Hints).withSmallBuffer().handshake()
	pings := slices.Repeat(zmtpCommandFrame("PING", []byte{0, 9}), 10_000)
	_ = raw.write(subscription(nil))
	waitFor(t, "it subscribed", func() bool { return s.m.Stats().Subscribers == 2 })
	defer raw.writeUntilStopped(pings)()
	s.whileServing(func() {
		waitFor(t, "the connection is closed", func() bool {
			s.wantHints()
			return s.m.Stats().Subscribers == 1
		})
	})
}

// The number of subscribers is limited. A new subscriber evicts the oldest, and an honest client resubscribes after
// eviction.
func TestHostileManySubscribers(t *testing.T) {
	const n, most = 200, 20
	s := startTarget(t, messenger.Limits{Subscribers: most})
	s.subscribe()
	s.whileServing(func() {
		for range n {
			raw := s.dialRaw(messenger.Hints)
			_ = raw.write(zmtpGreeting(), raw.ready(), subscription(nil))
			raw.readGreeting()
		}
		waitFor(t, "most are closed", func() bool { return s.m.Stats().Subscribers <= most })
	})
	before := s.client.hints.Load()
	waitFor(t, "the honest client receives hints again", func() bool {
		s.publish(1)
		return s.client.hints.Load() > before
	})
}
