package auth

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"slices"
	"testing"

	"github.com/flynn/noise"

	"zeph/pkg/wire"
)

var hello, welcome = []byte("header and body of the hello"), []byte("header and body of the welcome")

// shake runs a complete Noise handshake. The "change" callback may modify the messages in transit.
func shake(a, b Key, change func(hello, welcome, first, second []byte) (h, w, f, s []byte)) (dialler, answerer *Channel, err error) {
	greeted, first, err := Greet(a, hello, &wire.HelloProof{Salt: []byte("salt"), Ticket: []byte("a")})
	if err != nil {
		return nil, nil, err
	}
	h, _, f, _ := change(bytes.Clone(hello), nil, first, nil)
	met, _, _, err := Meet(b, h, f)
	if err != nil {
		return nil, nil, err
	}
	second, answerer, err := met.Answer(&wire.WelcomeProof{Ticket: []byte("b"), Digest: sha256.Sum256(welcome)})
	if err != nil {
		return nil, nil, err
	}
	_, w, _, s := change(nil, bytes.Clone(welcome), nil, second)
	proof, dialler, err := greeted.Finish(w, s)
	if err == nil && string(proof.Ticket) != "b" {
		err = errors.New("another ticket arrived")
	}
	return dialler, answerer, err
}

func honest(h, w, f, s []byte) (_, _, _, _ []byte) { return h, w, f, s }

func TestHandshake(t *testing.T) {
	t.Parallel()
	a, b := NewKey(), NewKey()
	dialler, answerer, err := shake(a, b, honest)
	if err != nil {
		t.Fatal(err)
	}
	if dialler.Peer != b.Public() || answerer.Peer != a.Public() {
		t.Error("the sides do not know each other's keys")
	}
	checkDirection(t, dialler.Out, answerer.In)
	checkDirection(t, answerer.Out, dialler.In)
}

func checkDirection(t *testing.T, out, in *Sealer) {
	t.Helper()
	header := []byte("header")
	for _, counter := range []uint64{2, 3, rekeyEvery - 1, rekeyEvery, rekeyEvery + 1, 3 * rekeyEvery} {
		body := out.SealBody(counter, header, append(make([]byte, 0, 50), "body"...))
		later := out.LaterBulk(counter)
		// Rekey now: the bulk payload, which is sealed afterwards, must still use the key of its own frame.
		out.turnTo(counter + rekeyEvery)
		bulk := later.Seal(nil, []byte("bulk"))
		out.rekeys, out.key, out.part.aead = in.rekeys, in.key, in.part.aead // undo the rekeying
		if b, err := in.OpenBody(counter, header, body); err != nil || string(b) != "body" {
			t.Fatalf("body of frame %d: %q, %v", counter, b, err)
		}
		if b, err := in.OpenBulk(counter, bulk); err != nil || string(b) != "bulk" {
			t.Fatalf("bulk of frame %d: %q, %v", counter, b, err)
		}
		out.turnTo(counter)
		bulk = out.SealBulk(counter, nil, []byte("bulk"))
		if _, err := in.OpenBulk(counter+1, slices.Clone(bulk)); !errors.Is(err, ErrSeal) {
			t.Errorf("the bulk of frame %d opens as that of the next: %v", counter, err)
		}
	}
}

// The keys of later frames are derived from the first key as Noise specifies.
func TestRekey(t *testing.T) {
	t.Parallel()
	key := [32]byte{1, 2, 3}
	s, want := newSealer(key), noise.UnsafeNewCipherState(librarySuite, key, 0)
	s.turnTo(2 * rekeyEvery)
	want.Rekey()
	want.Rekey()
	if s.key != want.UnsafeKey() {
		t.Error("another key than Noise's REKEY gives")
	}
}

func TestLaterBulkIsSealedOnce(t *testing.T) {
	t.Parallel()
	later := newSealer([32]byte{}).LaterBulk(5)
	later.Seal(nil, []byte("bulk"))
	defer func() {
		if recover() == nil {
			t.Error("a second bulk was sealed with the same number")
		}
	}()
	later.Seal(nil, []byte("another bulk"))
}

// FuzzHandshake tampers with a Noise handshake message, or with the hello or welcome message that the handshake
// authenticates. The two sides must then fail to agree on keys.
func FuzzHandshake(f *testing.F) {
	a, b := NewKey(), NewKey()
	for what := range byte(4) {
		f.Add(what, 0, []byte{1})
		f.Add(what, 40, make([]byte, 32))
		f.Add(what, 90, []byte{0, 1, 2, 3, 4})
	}
	f.Fuzz(func(t *testing.T, what byte, at int, with []byte) {
		changed := false
		edit := func(i byte, b []byte) []byte {
			if i != what%4 || b == nil {
				return b
			}
			at := int(uint(at) % uint(len(b)+1))
			edited := slices.Concat(b[:at], with, b[min(len(b), at+len(with)):])
			changed = changed || !bytes.Equal(edited, b)
			return edited
		}
		dialler, answerer, err := shake(a, b, func(h, w, f, s []byte) (_, _, _, _ []byte) {
			return edit(0, h), edit(1, w), edit(2, f), edit(3, s)
		})
		if err != nil {
			if !changed {
				t.Fatal(err)
			}
			return
		}
		confirm := dialler.Out.SealBody(2, nil, make([]byte, 0, wire.TagSize))
		if _, err := answerer.In.OpenBody(2, nil, confirm); (err == nil) == changed {
			t.Fatalf("changed: %v, and the confirm: %v", changed, err)
		}
	})
}
