package zmq_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// smallData returns limits with the given maximum message size for class data.
func smallData(longest int) messenger.Limits {
	var l messenger.Limits
	l.Class[wire.Data].Message = longest
	return l
}

func TestHostileFrameLengths(t *testing.T) {
	const longest = 256 << 10
	s := startTarget(t, smallData(longest))
	head := func(raw *rawClient) []byte { // a header without a frame around it
		h := raw.next(wire.TypeEcho)
		return h.Append(nil)
	}
	for name, tt := range map[string]struct {
		frame func(raw *rawClient) []byte
		code  wire.Code
		legal bool // whether the error reply carries the request's id
	}{
		"0":               {func(*rawClient) []byte { return zmtpFrame(0, nil) }, wire.Malformed, false},
		"0, long":         {func(*rawClient) []byte { return zmtpLength(0, 0) }, wire.Malformed, false},
		"1":               {func(*rawClient) []byte { return zmtpFrame(0, []byte{'Z'}) }, wire.Malformed, false},
		"127":             {func(raw *rawClient) []byte { return zmtpFrame(0, head(raw)[:127]) }, wire.Malformed, false},
		"max+1":           {func(raw *rawClient) []byte { return append(zmtpLength(0, longest+1), head(raw)...) }, wire.TooLarge, true},
		"max+1, no more":  {func(*rawClient) []byte { return zmtpLength(0, longest+1) }, wire.TooLarge, false},
		"2^31":            {func(raw *rawClient) []byte { return append(zmtpLength(0, 1<<31), head(raw)...) }, wire.TooLarge, true},
		"2^32+128":        {func(raw *rawClient) []byte { return append(zmtpLength(0, 1<<32+128), head(raw)...) }, wire.TooLarge, true},
		"2^62":            {func(raw *rawClient) []byte { return append(zmtpLength(0, 1<<62), head(raw)...) }, wire.TooLarge, true},
		"2^63":            {func(raw *rawClient) []byte { return append(zmtpLength(0, 1<<63), head(raw)...) }, wire.TooLarge, true},
		"2^64-1":          {func(raw *rawClient) []byte { return append(zmtpLength(0, 1<<64-1), head(raw)...) }, wire.TooLarge, true},
		"2^64-1, no more": {func(*rawClient) []byte { return zmtpLength(0, 1<<64-1) }, wire.TooLarge, false},
	} {
		t.Run(name, func(t *testing.T) {
			raw := s.dialRaw("data").openSession()
			raw.t = t
			request := uint64(0)
			_ = raw.write(tt.frame(raw))
			if tt.legal {
				request = raw.request
			}
			raw.wantError(tt.code, request)
			raw.wantClosed()
		})
	}
	s.whileServing(func() { // a message of exactly the maximum size must be accepted
		raw := s.dialRaw("data").openSession()
		bulk := bulkOf(longest-wire.HeaderSize-len(echoAsk("max")), 3)
		_ = raw.write(raw.echo("max", bulk))
		if a, err := raw.readMessage(); err != nil || a.frame != longest || !bytes.Equal(a.bulk, bulk) {
			t.Errorf("a frame of %d bytes was answered by one of %d: %v", longest, a.frame, err)
		}
		raw.wantEcho()
		raw.close()
	})
	s.waitForRawSessionsToEnd()
	s.waitForFreeMemory()
}

// Frames that the protocol does not allow end the connection.
func TestHostileFrames(t *testing.T) {
	s := startTarget(t, messenger.Limits{})
	ping := zmtpCommandFrame("PING", []byte{0, 1})
	for name, frame := range map[string]func(raw *rawClient) []byte{
		"more to come":        func(raw *rawClient) []byte { return more(raw.echo("more", nil)) },
		"more, then the rest": func(raw *rawClient) []byte { return append(more(raw.echo("more", nil)), zmtpFrame(0, nil)...) },
		"an envelope":         func(raw *rawClient) []byte { return append(zmtpFrame(zmtpMore, nil), raw.echo("rest", nil)...) },
		"a thousand frames":   func(*rawClient) []byte { return slices.Repeat(zmtpFrame(zmtpMore, []byte("x")), 1000) },
		"a command mid-message": func(raw *rawClient) []byte {
			return slices.Concat(more(raw.echo("more", nil)), ping, zmtpFrame(0, nil))
		},
		"a command with more to come": func(*rawClient) []byte { return more(ping) },
		"a reserved flag":             func(*rawClient) []byte { return zmtpFrame(8, nil) },
		"all flags":                   func(*rawClient) []byte { return bytes.Repeat([]byte{0xFF}, 300) },
		"an unknown command":          func(*rawClient) []byte { return zmtpCommandFrame("XYZZY", nil) },
		"a subscription":              func(*rawClient) []byte { return zmtpCommandFrame("SUBSCRIBE", []byte("ZEPH")) },
		"a second READY":              func(raw *rawClient) []byte { return raw.ready() },
		"an ERROR":                    func(*rawClient) []byte { return zmtpCommandFrame("ERROR", []byte("\x02no")) },
		"a command without a name":    func(*rawClient) []byte { return zmtpFrame(zmtpCommand, []byte{0}) },
		"an empty command":            func(*rawClient) []byte { return zmtpFrame(zmtpCommand, nil) },
		"a name past the end":         func(*rawClient) []byte { return zmtpFrame(zmtpCommand, []byte("\x09PING")) },
		"a PING without time to live": func(*rawClient) []byte { return zmtpCommandFrame("PING", []byte{0}) },
		"a PING too long":             func(*rawClient) []byte { return zmtpCommandFrame("PING", make([]byte, 19)) },
		"a long command":              func(*rawClient) []byte { return zmtpCommandFrame("PING", make([]byte, 600)) },
		"a command of 2^62 bytes":     func(*rawClient) []byte { return zmtpLength(zmtpCommand, 1<<62) },
	} {
		t.Run(name, func(t *testing.T) {
			raw := s.dialRaw("data").openSession()
			raw.t = t
			_ = raw.write(frame(raw))
			raw.wantClosed()
		})
	}
	s.whileServing(s.waitForRawSessionsToEnd)
	s.waitForFreeMemory()
}

// more sets a frame's ZMTP MORE flag, which announces that another frame follows.
func more(frame []byte) []byte {
	frame[0] |= zmtpMore
	return frame
}

// promised is the bulk payload size, in bytes, that the truncated messages announce in their headers.
const promised = 1 << 20

// halves returns truncated copies of a message, each cut off in a different section.
func halves(raw *rawClient) map[string][]byte {
	whole := halfFrame(raw.next(wire.TypeEcho), promised, promised/2)
	cuts := map[string][]byte{"half its bulk": whole}
	for name, at := range map[string]int{
		"flags": 1, "half its length": 5, "its length": 9, "half its header": 70, "its header": 9 + wire.HeaderSize, "a byte of bulk": 10 + wire.HeaderSize,
	} {
		cuts[name] = whole[:at]
	}
	cuts["half a PING"] = zmtpCommandFrame("PING", []byte{0, 1})[:4]
	return cuts
}

func TestHostileHalfAFrameThenClose(t *testing.T) {
	s := startTarget(t, messenger.Limits{})
	s.whileServing(func() {
		scribe := s.dialRaw("data").openSession()
		for _, sent := range halves(scribe) {
			polite, rude := s.dialRaw("data").openSession(), s.dialRaw("data").openSession()
			_, _ = polite.write(sent), rude.write(sent)
			_ = polite.conn.CloseWrite()
			polite.wantClosed()
			rude.close()
		}
		scribe.close()
	})
	s.waitForRawSessionsToEnd()
	s.waitForFreeMemory()
}

func TestHostileHalfAFrameThenSilence(t *testing.T) {
	t.Parallel()
	s := startTarget(t, messenger.Limits{Stall: 300 * time.Millisecond})
	quiet := s.dialRaw("data").openSession()
	s.whileServing(func() {
		var silent []*rawClient
		for _, sent := range halves(quiet) {
			raw := s.dialRaw("data").openSession()
			_ = raw.write(sent)
			silent = append(silent, raw)
		}
		for _, raw := range silent {
			raw.wantClosed()
		}
	})
	// Calling halves advanced the sequence numbers of the quiet client without sending anything, so restore the values
	// that they had after the hello.
	quiet.counter, quiet.request = 1, 1
	quiet.wantEcho()
	quiet.close()
	s.waitForRawSessionsToEnd()
	s.waitForFreeMemory()
}

// A peer may send any number of PINGs if it reads the replies.
func TestHostilePings(t *testing.T) {
	const rounds, each = 100, 1000
	s := startTarget(t, messenger.Limits{})
	raw := s.dialRaw("data").openSession()
	context := []byte("context of 16 B.")
	pings := slices.Repeat(zmtpCommandFrame("PING", append([]byte{0, 9}, context...)), each)
	pong := append([]byte("\x04PONG"), context...)
	s.whileServing(func() {
		for range rounds {
			_ = raw.write(pings)
			for range each {
				if f, err := raw.readFrame(); err != nil || !f.command || !bytes.Equal(f.b, pong) {
					t.Fatalf("%q instead of a PONG: %v", f.b, err)
				}
			}
		}
		raw.wantEcho()
	})
	raw.close()
	s.waitForRawSessionsToEnd()
}

// A peer that does not read the replies to its PINGs is disconnected.
func TestHostilePingsWithoutReading(t *testing.T) {
	t.Parallel()
	s := startTarget(t, messenger.Limits{Stall: 300 * time.Millisecond})
	raw := s.dialRaw("data").openSession()
	pings := slices.Repeat(zmtpCommandFrame("PING", []byte{0, 9}), 10_000)
	defer raw.writeUntilStopped(pings)()
	s.whileServing(s.waitForRawSessionsToEnd)
}
