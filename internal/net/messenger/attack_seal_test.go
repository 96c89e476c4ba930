package messenger_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/test/bubble"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

// first holds the index of the first message after the handshake in each direction. The client's handshake has two
// messages (hello and confirm), and the OSD's has one (welcome).
var first = [2]int{up: 2, down: 1}

// tamper modifies the first request or reply of a new session. The client must lose the session, and must not get a
// reply unless the OSD served the request. It returns how many requests the OSD served.
func (v *victims) tamper(w way, change func([]byte) [][]byte) (served int64) {
	v.t.Helper()
	v.relay.attack(func(to way, n int, m []byte) [][]byte {
		if to == w && n == first[w] {
			return change(m)
		}
		return [][]byte{m}
	})
	before := v.prover.served.Load()
	if err := v.call([]byte("some bulk")); !errors.Is(err, messenger.ErrReset) && (err != nil || v.prover.served.Load() == before) {
		v.t.Errorf("the call ended with %v, not with the session", err)
	}
	v.relay.attack(nil)
	if e := v.next(); e.Kind != messenger.Reset {
		v.t.Fatalf("the client reports %v", e.Kind)
	}
	if e := next(v.t, v.atOSD); e.Kind != messenger.Reset {
		v.t.Fatalf("the OSD reports %v", e.Kind)
	}
	v.wantUp()
	return v.prover.served.Load() - before
}

func TestTamperedFrameIsRejected(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		v := startVictims(t)
		v.dial()
		v.wantUp()
		if err := v.call([]byte("some bulk")); err != nil {
			t.Fatal(err)
		}
		size := len(v.relay.messages(up)[first[up]])
		v.link.Reset(errors.New("next"))
		v.next()
		next(t, v.atOSD)
		v.wantUp()
		for at := range size {
			if n := v.tamper(up, func(m []byte) [][]byte { m[at] ^= 1 << (at % 8); return [][]byte{m} }); n != 0 {
				t.Errorf("the OSD served a request whose byte %d was changed", at)
			}
			v.tamper(down, func(m []byte) [][]byte { m[at] ^= 1 << (at % 8); return [][]byte{m} })
		}
		for name, change := range map[string]func([]byte) []byte{
			"one byte less":      func(m []byte) []byte { return m[:len(m)-1] },
			"one byte more":      func(m []byte) []byte { return append(m, 0) },
			"no tag of the bulk": func(m []byte) []byte { return m[:len(m)-wire.TagSize] },
			"swapped tags": func(m []byte) []byte {
				body := m[len(m)-len("some bulk")-2*wire.TagSize:][:wire.TagSize]
				bulk := m[len(m)-wire.TagSize:]
				saved := slices.Clone(bulk)
				copy(bulk, body)
				copy(body, saved)
				return m
			},
		} {
			if n := v.tamper(up, func(m []byte) [][]byte { return [][]byte{change(m)} }); n != 0 {
				t.Errorf("%s: the OSD served the request", name)
			}
		}
	})
}

func TestReplayedFrameIsRejected(t *testing.T) {
	t.Parallel()
	var earlier [][]byte // frames of an earlier session
	for _, tt := range []struct {
		name   string
		change func(v *victims, m []byte) [][]byte
		served int64
	}{
		{"repeated", func(_ *victims, m []byte) [][]byte { return [][]byte{m, m} }, 1},
		{"of another session", func(_ *victims, m []byte) [][]byte { return [][]byte{earlier[first[up]]} }, 0},
		{"of another session, under this one's id", func(_ *victims, m []byte) [][]byte {
			old := slices.Clone(earlier[first[up]])
			copy(old[:wire.HeaderSize], m)
			return [][]byte{old}
		}, 0},
		{"of the other direction", func(v *victims, m []byte) [][]byte {
			return [][]byte{slices.Concat(m[:wire.HeaderSize], earlier[0][wire.HeaderSize:])}
		}, 0},
		{"the confirm instead", func(v *victims, m []byte) [][]byte { return [][]byte{earlier[1], m} }, 0},
		{"a plain frame before it", func(_ *victims, m []byte) [][]byte {
			h, _ := wire.ParseHeader(m, len(m))
			h.Mode, h.Payload, h.Body = wire.None, 0, 0
			return [][]byte{h.Append(nil), m}
		}, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				v := startVictims(t)
				v.dial()
				v.wantUp()
				if err := v.call([]byte("some bulk")); err != nil {
					t.Fatal(err)
				}
				earlier = slices.Clone(v.relay.messages(up))
				v.link.Reset(errors.New("next"))
				v.next()
				next(t, v.atOSD)
				v.wantUp()
				if n := v.tamper(up, func(m []byte) [][]byte { return tt.change(v, m) }); n > tt.served {
					t.Errorf("the OSD served %d requests", n)
				}
			})
		})
	}
}

// A dropped or reordered frame is detected when the next frame arrives.
func TestDroppedFrameIsDetected(t *testing.T) {
	t.Parallel()
	for name, later := range map[string]bool{"removed": false, "swapped": true} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				v := startVictims(t)
				v.dial()
				v.wantUp()
				var held []byte
				v.relay.attack(func(w way, n int, m []byte) [][]byte {
					switch {
					case w == down || n > first[up]+1:
						return [][]byte{m}
					case n == first[up]:
						held = m
						return nil
					case later:
						return [][]byte{m, held}
					}
					return [][]byte{m}
				})
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				var calls sync.WaitGroup
				for range 2 {
					calls.Go(func() {
						m := &messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Body: wire.AppendBody(nil, &wire.Echo{Text: secret})}
						if _, err := v.link.Call(ctx, m); !errors.Is(err, messenger.ErrReset) {
							t.Errorf("a call ended with %v", err)
						}
					})
				}
				calls.Wait()
				if n := v.prover.served.Load(); n != 0 {
					t.Errorf("the OSD served %d requests", n)
				}
			})
		})
	}
}

// Tampering with a request id must be detected. Otherwise an attacker could redirect a genuine error reply to a request
// that succeeded, and the client would believe that the request had failed.
func TestTamperedRequestIDIsDetected(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		v := startVictims(t)
		v.dial()
		v.wantUp()
		const versionAt, typeAt, requestAt = 4, 6, 40
		for name, change := range map[string]func([]byte){
			"version":      func(m []byte) { m[versionAt] = 9 },
			"unknown type": func(m []byte) { m[typeAt+1] = 9 },
			"length":       func(m []byte) { m[8]++ },
		} {
			before := len(v.relay.messages(down))
			v.tamper(up, func(m []byte) [][]byte { change(m); m[requestAt] = 99; return [][]byte{m} })
			for _, m := range v.relay.messages(down)[before:] {
				if h, err := wire.ParseHeader(m, len(m)); err != nil || h.Request == 99 || h.Request == 77 {
					t.Errorf("%s: the OSD answered request %d, %v", name, h.Request, err)
				}
			}
		}
	})
}

// When the connection accepts only part of a write, the write resumes with the same ciphertext.
func TestPartialWriteResumesWithSameCiphertext(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		v := startVictims(t)
		v.relay.atOnce = 30_001
		v.dial()
		v.wantUp()
		pattern := bytes.Repeat([]byte("a secret bulk..."), 1<<16)
		if err := v.call(pattern); err != nil {
			t.Fatal(err)
		}
		if n := v.relay.longestInline(); n > 200<<10 {
			// With few calls in flight, a sender encrypts and writes on its own goroutine. That goroutine may be a
			// core's event loop, which must not stall, so such inline writes must stay small.
			t.Errorf("a sender wrote %d bytes, so it has encrypted them, too", n)
		}
		var calls sync.WaitGroup
		for _, n := range []int{0, 16, 9 << 10, 64 << 10, 64<<10 + 16, 300 << 10, 1 << 20} {
			for range 3 {
				calls.Go(func() {
					m := &messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Body: wire.AppendBody(nil, &wire.Echo{Text: secret}), Bulk: pattern[:n], Expect: n}
					answer, err := v.link.Call(t.Context(), m)
					if err != nil {
						t.Error(err)
						return
					}
					if !bytes.Equal(answer.Bulk, pattern[:n]) {
						t.Errorf("another bulk than the %d bytes that were sent", n)
					}
					answer.Release()
				})
			}
		}
		calls.Wait()
		for w, messages := range [][][]byte{v.relay.messages(up), v.relay.messages(down)} {
			for i, m := range messages {
				h, err := wire.ParseHeader(m, len(m))
				if err != nil || h.Counter != uint64(i+1) {
					t.Errorf("way %d: message %d has counter %d, %v", w, i, h.Counter, err)
				}
				if bytes.Contains(m, []byte("secret")) {
					t.Errorf("way %d: message %d can be read", w, i)
				}
			}
		}
	})
}

func TestHeaderMustMatchSession(t *testing.T) {
	t.Parallel()
	for name, lie := range map[string]func(*wire.Header){
		"another entity":  func(h *wire.Header) { h.Entity[7] = 'f' },
		"another gid":     func(h *wire.Header) { h.GID++ },
		"another kind":    func(h *wire.Header) { h.Kind = wire.Mon },
		"another session": func(h *wire.Header) { h.Session[0]++ },
		"another ticket":  func(h *wire.Header) { h.Caps[0]++ },
		"no ticket":       func(h *wire.Header) { h.Caps = wire.CapsDigest{} },
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				v := startVictims(t)
				raw := newRawPeer(t, v, func(*wire.Header) {})
				ask := wire.AppendBody(nil, &wire.Echo{Text: secret})
				h := raw.message(wire.TypeEcho)
				h.Request = 5
				raw.send(h, ask, []byte("bulk"))
				if h, _ := raw.open(raw.next()); h.Request != 5 || h.Flags != wire.Reply {
					t.Fatalf("the honest request: %+v", h)
				}
				h = raw.message(wire.TypeEcho)
				h.Request = 6
				lie(&h)
				raw.send(h, ask, nil)
				h, body := raw.open(raw.next())
				var refusal wire.Error
				if wire.ParseBody(body, &refusal, false); h.Request != 0 || refusal.Code != wire.BadSession || raw.next() != nil {
					t.Errorf("request %d: %v", h.Request, &refusal)
				}
				if n := v.prover.served.Load(); n != 1 {
					t.Errorf("%d requests were served", n)
				}
			})
		})
	}
}

// Both sides rekey at the same point, after 65,536 messages.
func TestSealedSessionOfManyMessages(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		v := startVictims(t)
		v.dial()
		v.wantUp()
		note := wire.AppendBody(nil, &wire.Note{Text: secret})
		for n := range 1<<16 + 10 {
			if err := v.link.Send(&messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Body: note}); err != nil {
				t.Fatalf("message %d: %v", n, err)
			}
		}
		if err := v.call([]byte("some bulk")); err != nil {
			t.Fatal(err)
		}
		if n := v.prover.served.Load(); n != 1<<16+11 {
			t.Errorf("%d messages have arrived", n)
		}
	})
}
