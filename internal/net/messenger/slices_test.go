package messenger_test

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"zeph/internal/net/messenger"
	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

const sealedSlice = wire.SliceSize + wire.TagSize

func randomBytes(n int) []byte {
	b := make([]byte, n)
	rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

func connectVictims(t *testing.T) *victims {
	v := startVictims(t)
	v.dial()
	v.wantUp()
	return v
}

// lastOfType returns the most recent message of a type that passed the relay.
func (v *victims) lastOfType(w way, typ wire.Type) (wire.Header, []byte) {
	for _, m := range slices.Backward(v.relay.messages(w)) {
		if h, err := wire.ParseHeader(m, len(m)); err == nil && h.Type == typ {
			return h, m
		}
	}
	v.t.Fatalf("no %v message was sent", typ)
	panic("unreachable")
}

func TestSlicedSizes(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		v := connectVictims(t)
		for size, tags := range map[int]int{wire.SliceSize: 2, wire.SliceSize + 1: 3, 2 * wire.SliceSize: 3, 3*wire.SliceSize - 1: 4} {
			if err := v.call(randomBytes(size)); err != nil {
				t.Fatalf("%d bytes: %v", size, err)
			}
			for _, w := range []way{up, down} {
				if h, m := v.lastOfType(w, wire.TypeEcho); len(m) != wire.HeaderSize+int(h.Body)+size+tags*wire.TagSize {
					t.Errorf("%d bytes, way %d: a frame of %d bytes in mode %d, want %d tags", size, w, len(m), h.Mode, tags)
				}
			}
		}
	})
}

// cutSlices splits a sliced message into its header and body, followed by each slice with its tag.
func cutSlices(m []byte) [][]byte {
	h, _ := wire.ParseHeader(m, len(m))
	body, _ := h.Parts()
	return slices.AppendSeq([][]byte{m[:wire.HeaderSize+body]}, slices.Chunk(m[wire.HeaderSize+body:], sealedSlice))
}

// wantRejected sends a request with the given bulk, and has the relay change the request or its reply. The receiver
// must close the session without delivering the message, unless change left it as it was.
func (v *victims) wantRejected(w way, bulk []byte, change func([]byte) []byte) {
	v.t.Helper()
	changed := false
	v.relay.attack(func(to way, _ int, m []byte) [][]byte {
		if to != w || len(m) < len(bulk) {
			return [][]byte{m}
		}
		got := change(slices.Clone(m))
		changed = !bytes.Equal(got, m)
		return [][]byte{got}
	})
	served := v.prover.served.Load()
	err := v.call(bulk)
	if changed && (!errors.Is(err, messenger.ErrReset) || w == up && v.prover.served.Load() != served) || !changed && err != nil {
		v.t.Errorf("way %d, changed %v: the call ended with %v, %d were served", w, changed, err, v.prover.served.Load()-served)
	}
}

// rewriteHeader returns the message with a changed header.
func rewriteHeader(m []byte, change func(*wire.Header)) []byte {
	h, _ := wire.ParseHeader(m, len(m)) // the lengths need not fit yet
	change(&h)
	return append(h.Append(nil), m[wire.HeaderSize:]...)
}

func TestMovedSlices(t *testing.T) {
	t.Parallel()
	bulk := randomBytes(3 * wire.SliceSize)
	// Each recorded message has the same plaintext, so only its nonces or its key differ.
	type recorded struct{ this, earlier, otherWay, otherSession [][]byte }
	pick := func(parts ...int) func(recorded) []byte {
		return func(r recorded) (m []byte) {
			for _, i := range parts {
				m = append(m, r.this[i]...)
			}
			return m
		}
	}
	for name, change := range map[string]func(recorded) []byte{
		"swapped":          pick(0, 2, 1, 3),
		"last one first":   pick(0, 3, 1, 2),
		"repeated":         pick(0, 1, 1, 3),
		"last one twice":   pick(0, 1, 2, 3, 3),
		"last one missing": pick(0, 1, 2),
		"all missing":      pick(0),
		"last one missing, with a matching header": func(r recorded) []byte {
			return rewriteHeader(pick(0, 1, 2)(r), func(h *wire.Header) { h.Payload -= wire.SliceSize })
		},
		"first one as the whole bulk": func(r recorded) []byte {
			return rewriteHeader(pick(0, 1)(r), func(h *wire.Header) { h.Mode, h.Payload = wire.Sealed, h.Body+wire.SliceSize })
		},
		"last tag changed":       func(r recorded) []byte { r.this[3][sealedSlice-1] ^= 1; return slices.Concat(r.this...) },
		"of an earlier message":  func(r recorded) []byte { r.this[2] = r.earlier[2]; return slices.Concat(r.this...) },
		"of the other direction": func(r recorded) []byte { r.this[2] = r.otherWay[2]; return slices.Concat(r.this...) },
		"of another session":     func(r recorded) []byte { r.this[2] = r.otherSession[2]; return slices.Concat(r.this...) },
	} {
		t.Run(name, func(t *testing.T) {
			for _, w := range []way{up, down} {
				bubble.Test(t, func(t *testing.T) {
					v, other := connectVictims(t), connectVictims(t)
					if err := errors.Join(v.call(bulk), other.call(bulk), other.call(bulk)); err != nil {
						t.Fatal(err)
					}
					last := func(v *victims, w way) [][]byte { _, m := v.lastOfType(w, wire.TypeEcho); return cutSlices(m) }
					r := recorded{earlier: last(v, w), otherWay: last(v, 1-w), otherSession: last(other, w)}
					v.wantRejected(w, bulk, func(m []byte) []byte { r.this = cutSlices(m); return change(r) })
				})
			}
		})
	}
}

// FuzzSlices overwrites part of a sliced message, and changes its length.
func FuzzSlices(f *testing.F) {
	f.Add(false, uint32(0), []byte{}, int32(0))
	f.Add(true, uint32(5), []byte{byte(wire.Sealed)}, int32(-wire.TagSize))
	f.Add(false, uint32(8), []byte{0xFF, 0xFF, 0xFF, 0xFF}, int32(0))
	f.Add(true, uint32(100), []byte{0, 0, 4, 0}, int32(-wire.TagSize))
	f.Add(true, uint32(sealedSlice+200), []byte("late"), int32(0))
	bulk := randomBytes(wire.SliceSize + 100)
	f.Fuzz(func(t *testing.T, reply bool, at uint32, patch []byte, grow int32) {
		bubble.Test(t, func(t *testing.T) {
			connectVictims(t).wantRejected(map[bool]way{false: up, true: down}[reply], bulk, func(m []byte) []byte {
				copy(m[at%uint32(len(m)):], patch)
				return append(m, m...)[:len(m)+int(grow)%len(m)]
			})
		})
	})
}

// Removing the offer or its acceptance from the handshake breaks the handshake.
func TestSlicesCannotBeNegotiatedAway(t *testing.T) {
	t.Parallel()
	for w, edit := range [][2]string{up: {"\x09\xf5", "\x09\xf4"}, down: {"\x03\x03\x04", "\x03\x01\x04"}} {
		bubble.Test(t, func(t *testing.T) {
			v := startVictims(t)
			v.relay.attack(func(to way, n int, m []byte) [][]byte {
				if to == way(w) && n == 0 {
					h, _ := wire.ParseHeader(m, len(m))
					body := m[wire.HeaderSize:][:h.Body]
					copy(body[bytes.LastIndex(body, []byte(edit[0])):], edit[1])
				}
				return [][]byte{m}
			})
			v.dial()
			if e := v.next(); e.Kind == messenger.Up || !errors.Is(e.Cause, messenger.ErrUnproven) {
				t.Errorf("way %d: %v, %v", w, e.Kind, e.Cause)
			}
		})
	}
}

// sendSliced sends a request in mode Sliced, whatever its size.
func (raw *rawPeer) sendSliced(bulk []byte) {
	h := raw.message(wire.TypeEcho)
	h.Mode, h.Request, h.Payload = wire.Sliced, h.Counter, uint32(len(bulk))
	m := h.Append(nil)
	m = append(m, raw.channel.Out.SealBody(h.Counter, m, make([]byte, 0, wire.TagSize))...)
	stream := raw.channel.Out.Stream(h.Counter, h.Payload)
	for slice := range slices.Chunk(bulk, wire.SliceSize) {
		m = stream.Seal(m, slice)
	}
	write(raw.conn, framed(m))
}

// A peer that did not offer slices, like every release up to 0.3, receives none and may send none.
func TestPeerWithoutSlices(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		raw, bulk := newRawPeer(t, startVictims(t), func(*wire.Header) {}), randomBytes(wire.SliceSize+1)
		h := raw.message(wire.TypeEcho)
		h.Request = 5
		raw.send(h, nil, bulk)
		if h, _ = raw.open(raw.next()); h.Mode != wire.Sealed || h.Request != 5 || int(h.Payload) != len(bulk) {
			t.Fatalf("the reply: %+v", h)
		}
		raw.sendSliced([]byte("bulk"))
		if h, _ = raw.open(raw.next()); h.Flags&wire.Failed == 0 || raw.next() != nil {
			t.Errorf("the reply to a sliced message: %+v", h)
		}
	})
}

// Another implementation may slice messages that this one would not.
func TestShortSlicedMessages(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		v := startVictims(t)
		v.rawOffersSlices = true
		raw := newRawPeer(t, v, func(*wire.Header) {})
		for _, size := range []int{0, 1, 4096, 32<<10 - wire.TagSize, wire.SliceSize} {
			raw.sendSliced(randomBytes(size))
			m := raw.next()
			h, _ := raw.open(m)
			got, err := raw.channel.In.OpenBulk(h.Counter, m[wire.HeaderSize+wire.TagSize:])
			if h.Flags != wire.Reply || size > 0 && (err != nil || !bytes.Equal(got, randomBytes(size))) {
				t.Fatalf("%d bytes: reply %+v, %v", size, h, err)
			}
		}
	})
}

// spoiledFile fails to verify a read that includes offset bad, but fills the buffer all the same.
type spoiledFile struct {
	*bytes.Reader
	bad int64
}

func (f spoiledFile) ReadVerified(p []byte, off int64) error {
	if f.ReadAt(p, off); off <= f.bad && f.bad < off+int64(len(p)) {
		return errors.New("wrong checksum")
	}
	return nil
}

// Bytes that fail verification in a late slice are sent as zeros, and the session stays usable. A file that cannot
// verify is rejected.
func TestSlicedSections(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		const size = wire.SliceSize
		content, v := randomBytes(3*size), startVictims(t)
		v.prover.reply = func(m *messenger.Message) {
			file := spoiledFile{bytes.NewReader(content), 2 * size}
			plain := &messenger.Message{Sections: []*io.SectionReader{io.NewSectionReader(file.Reader, 0, 1)}}
			if m.Session().Send(plain) == nil {
				t.Error("an encrypted session accepted a file that it cannot verify")
			}
			m.Reply(&messenger.Message{Bulk: []byte("head"), Sections: []*io.SectionReader{
				io.NewSectionReader(file, 7, 96), io.NewSectionReader(file, 0, 0), io.NewSectionReader(file, 100, 3*size-100),
			}})
		}
		want := slices.Concat([]byte("head"), content[7:][:96], content[100:2*size], make([]byte, size))
		v.dial()
		v.wantUp()
		for range 2 {
			reply, err := v.link.Call(t.Context(), &messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Expect: len(want)})
			if err != nil || !bytes.Equal(reply.Bulk, want) {
				t.Fatalf("other bytes, or %v", err)
			}
			reply.Release()
		}
	})
}
