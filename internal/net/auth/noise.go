package auth

import (
	"crypto/sha256"
	"errors"

	"github.com/flynn/noise"

	"zeph/pkg/wire"
)

// The session handshake is Noise_IX_25519_AESGCM_SHA256. Its two messages are carried as the bulk payloads of the hello
// and welcome frames.
//
//	initiator Greet  ── hello, message 1 ──▶  Meet     responder
//	          Finish ◀── welcome, message 2 ──  Answer
//	                 ── confirm, sealed ──▶
//
// Message 1 can be replayed, so it proves nothing. The responder only trusts the initiator's key once it has received a
// frame that decrypts with the session keys; the confirm frame serves this purpose.
func newSuite(k Key) noise.CipherSuite {
	return noise.NewCipherSuite(&x25519{static: *k.private}, noise.CipherAESGCM, noise.HashSHA256)
}

// Lengths of the two messages in bytes, without their payloads.
const (
	greetingSize = 32 + 32 // the initiator's ephemeral and static public keys
	// the responder's ephemeral key and encrypted static key, plus two authentication tags
	answerSize = 32 + 32 + 2*wire.TagSize
)

// GreetingSize returns the length of the first handshake message, which the initiator sends, with payload p.
func GreetingSize(p *wire.HelloProof) int { return greetingSize + len(wire.AppendBody(nil, p)) }

// AnswerSize returns the length of the second handshake message, which the responder sends, with payload p.
func AnswerSize(p *wire.WelcomeProof) int { return answerSize + len(wire.AppendBody(nil, p)) }

// Handshake is one side of a handshake in progress.
type Handshake struct {
	state *noise.HandshakeState
}

// Channel is the result of a handshake: the peer's public key, and the Sealers that encrypt and decrypt the session's
// messages.
type Channel struct {
	Peer    wire.PublicKey
	Out, In *Sealer
}

func newHandshake(k Key, dials bool, hello []byte) (Handshake, error) {
	s, err := noise.NewHandshakeState(noise.Config{
		CipherSuite: newSuite(k), Pattern: noise.HandshakeIX, Initiator: dials, Prologue: hello,
		StaticKeypair: noise.DHKey{Private: k.secret(), Public: k.public[:]},
	})
	return Handshake{s}, err
}

// Greet starts a handshake as the initiator and returns the first handshake message. hello is the header and body of
// the hello frame, which the handshake authenticates.
func Greet(k Key, hello []byte, p *wire.HelloProof) (Handshake, []byte, error) {
	h, err := newHandshake(k, true, hello)
	if err != nil {
		return h, nil, err
	}
	m, _, _, err := h.state.WriteMessage(nil, wire.AppendBody(nil, p))
	return h, m, err
}

// Meet starts a handshake as the responder. It reads message 1 and returns the key that the initiator claims to have.
func Meet(k Key, hello, message []byte) (Handshake, wire.PublicKey, *wire.HelloProof, error) {
	h, err := newHandshake(k, false, hello)
	if err != nil {
		return h, wire.PublicKey{}, nil, err
	}
	payload, _, _, err := h.state.ReadMessage(nil, message)
	if err != nil {
		return h, wire.PublicKey{}, nil, err
	}
	p := new(wire.HelloProof)
	return h, wire.PublicKey(h.state.PeerStatic()), p, wire.ParseBody(payload, p, false)
}

// Answer returns the responder's handshake message and the session keys. The initiator is not authenticated until one
// of its frames decrypts with those keys.
func (h Handshake) Answer(p *wire.WelcomeProof) ([]byte, *Channel, error) {
	m, in, out, err := h.state.WriteMessage(nil, wire.AppendBody(nil, p))
	if err != nil {
		return nil, nil, err
	}
	return m, h.channel(out, in), nil
}

// Finish completes the handshake on the initiator by reading the responder's message. welcome is the header and body of
// the welcome frame, which must match the digest in that message.
func (h Handshake) Finish(welcome, message []byte) (*wire.WelcomeProof, *Channel, error) {
	payload, out, in, err := h.state.ReadMessage(nil, message)
	if err != nil {
		return nil, nil, err
	}
	p := new(wire.WelcomeProof)
	if err := wire.ParseBody(payload, p, false); err != nil {
		return nil, nil, err
	}
	if p.Digest != sha256.Sum256(welcome) {
		return nil, nil, errors.New("the welcome was modified in transit")
	}
	return p, h.channel(out, in), nil
}

func (h Handshake) channel(out, in *noise.CipherState) *Channel {
	return &Channel{wire.PublicKey(h.state.PeerStatic()), newSealer(out.UnsafeKey()), newSealer(in.UnsafeKey())}
}
