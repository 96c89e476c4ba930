package zmq_test

import (
	"encoding/binary"
	"testing"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// badMessage describes one defect in an otherwise valid message.
type badMessage struct {
	header        func(*wire.Header)
	raw           func([]byte) // changes the encoded header, including the lengths
	want          wire.Code
	sessionGoesOn bool // only the message is rejected
}

// Offsets of the header fields that are not in wire.Header, or that wholeFrame sets.
const (
	magicAt, versionAt, payloadAt, bodyAt = 0, 4, 8, 100
)

var badMessages = map[string]badMessage{
	"another entity":           {header: func(h *wire.Header) { copy(h.Entity[:], "client.honest\x00\x00") }, want: wire.BadSession},
	"another kind":             {header: func(h *wire.Header) { h.Kind = wire.OSD }, want: wire.BadSession},
	"no kind":                  {header: func(h *wire.Header) { h.Kind = 0 }, want: wire.BadSession},
	"a daemon's name and kind": {header: func(h *wire.Header) { h.Kind, h.Entity = wire.OSD, wire.Entity{'o', 's', 'd', '.', '2'} }, want: wire.BadSession},
	"another gid":              {header: func(h *wire.Header) { h.GID++ }, want: wire.BadSession},
	"no gid":                   {header: func(h *wire.Header) { h.GID = 0 }, want: wire.BadSession},
	"another session":          {header: func(h *wire.Header) { h.Session[15]++ }, want: wire.BadSession},
	"no session":               {header: func(h *wire.Header) { h.Session = wire.SessionID{} }, want: wire.BadSession},
	"a publisher's session":    {header: func(h *wire.Header) { h.Session = wire.PublisherSession(h.GID) }, want: wire.BadSession},
	"an equal counter":         {header: func(h *wire.Header) { h.Counter-- }, want: wire.BadSession},
	"a lower counter":          {header: func(h *wire.Header) { h.Counter -= 2 }, want: wire.BadSession},
	"the hello's counter":      {header: func(h *wire.Header) { h.Counter = 1 }, want: wire.BadSession},
	"counter 0":                {header: func(h *wire.Header) { h.Counter = 0 }, want: wire.BadSession},
	"published":                {header: func(h *wire.Header) { h.Mode = wire.Published }, want: wire.BadSession},

	"a short payload":        {raw: func(b []byte) { b[payloadAt]-- }, want: wire.Malformed},
	"a long payload":         {raw: func(b []byte) { b[payloadAt]++ }, want: wire.Malformed},
	"a payload of 2^32-1":    {raw: func(b []byte) { binary.LittleEndian.PutUint32(b[payloadAt:], 1<<32-1) }, want: wire.Malformed},
	"a payload of 2^32-128":  {raw: func(b []byte) { binary.LittleEndian.PutUint32(b[payloadAt:], 1<<32-128) }, want: wire.Malformed},
	"more body than payload": {raw: func(b []byte) { b[bodyAt] = b[payloadAt] + 1 }, want: wire.Malformed},
	"a body of 2^32-1":       {raw: func(b []byte) { binary.LittleEndian.PutUint32(b[bodyAt:], 1<<32-1) }, want: wire.Malformed},
	"bad magic":              {raw: func(b []byte) { b[magicAt] = 'z' }, want: wire.Malformed},
	"a name with a space":    {header: func(h *wire.Header) { h.Entity[3] = ' ' }, want: wire.Malformed},
	"a name with a zero":     {header: func(h *wire.Header) { h.Entity[3] = 0 }, want: wire.Malformed},
	"no name":                {header: func(h *wire.Header) { h.Entity = wire.Entity{} }, want: wire.Malformed},
	"version 0":              {raw: func(b []byte) { b[versionAt] = 0 }, want: wire.UnknownVersion},
	"version 2":              {raw: func(b []byte) { b[versionAt] = 2 }, want: wire.UnknownVersion},
	"mode sign":              {header: func(h *wire.Header) { h.Mode = wire.Sign }, want: wire.UnknownMode},
	"sealed, without tags":   {header: func(h *wire.Header) { h.Mode = wire.Sealed }, want: wire.Malformed},
	"mode 255":               {header: func(h *wire.Header) { h.Mode = 255 }, want: wire.UnknownMode},

	"an unknown flag":         {header: func(h *wire.Header) { h.Flags = 1 << 15 }, want: wire.UnknownFlag, sessionGoesOn: true},
	"an unknown need":         {header: func(h *wire.Header) { h.Need = 1 << 7 }, want: wire.UnknownFlag, sessionGoesOn: true},
	"type 0":                  {header: func(h *wire.Header) { h.Type = 0 }, want: wire.UnknownType, sessionGoesOn: true},
	"type 65535":              {header: func(h *wire.Header) { h.Type = 65535 }, want: wire.UnknownType, sessionGoesOn: true},
	"a type of another class": {header: func(h *wire.Header) { h.Type = wire.TypeBeacon }, want: wire.WrongClass, sessionGoesOn: true},
	"an error unasked":        {header: func(h *wire.Header) { h.Flags = wire.Failed }, want: wire.Malformed, sessionGoesOn: true},
	"a second hello":          {header: func(h *wire.Header) { h.Type = wire.TypeHello }, want: wire.BadSession, sessionGoesOn: true},
	"an unknown field":        {header: func(h *wire.Header) { h.Flags = wire.MustUnderstand }, want: wire.UnknownField, sessionGoesOn: true},
}

// The error reply names the defect in a message. If the header is inconsistent with the session, the session is closed.
// If only the request is invalid, the session continues.
func TestHostileHeaders(t *testing.T) {
	s := startTarget(t, messenger.Limits{})
	s.whileServing(func() {
		for name, f := range badMessages {
			t.Run(name, func(t *testing.T) {
				raw := s.dialRaw("data").openSession()
				raw.t = t
				raw.wantEcho()
				h := raw.next(wire.TypeEcho)
				if f.header != nil {
					f.header(&h)
				}
				frame := wholeFrame(h, unknownKey, nil)
				if f.raw != nil {
					f.raw(frame[2:])
				}
				_ = raw.write(frame)
				a := raw.wantError(f.want, raw.request)
				if a.Type != h.Type || a.Session != raw.id || a.GID != daemonGID {
					t.Errorf("the answer's header: %+v", a.Header)
				}
				if f.sessionGoesOn {
					raw.wantEcho()
					raw.close()
				} else {
					raw.wantClosed()
				}
			})
		}
	})
	s.waitForRawSessionsToEnd()
	s.waitForFreeMemory()
}

// unknownKey is a body with a key that no message type has.
var unknownKey = []byte{0xA1, 0x18, 0xFF, 0x01}

// An invalid one-way message gets no error reply, unless the defect also closes the session.
func TestHostileHeadersOneWay(t *testing.T) {
	s := startTarget(t, messenger.Limits{})
	for name, f := range badMessages {
		t.Run(name, func(t *testing.T) {
			raw := s.dialRaw("data").openSession()
			raw.t = t
			h := raw.oneWay(wire.TypeEcho)
			if f.header != nil {
				f.header(&h)
			}
			frame := wholeFrame(h, unknownKey, nil)
			if f.raw != nil {
				f.raw(frame[2:])
			}
			_ = raw.write(frame)
			if f.sessionGoesOn {
				raw.wantEcho() // proves that no error reply came first
				raw.close()
				return
			}
			raw.wantError(f.want, 0)
			raw.wantClosed()
		})
	}
	s.whileServing(s.waitForRawSessionsToEnd)
	s.waitForFreeMemory()
}
