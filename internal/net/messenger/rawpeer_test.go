package messenger_test

import (
	"crypto/sha256"
	"slices"
	"testing"
	"time"

	"zeph/internal/net/auth"
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// rawPeer is client.eve: it has a key and a ticket, but writes its messages itself, so their headers can be forged.
type rawPeer struct {
	t       *testing.T
	conn    messenger.Conn
	read    []byte
	sender  wire.Header // template with the fields common to all its headers
	channel *auth.Channel
	counter uint64
	refusal *wire.Error // the rejection of its hello; nil if it has a session
}

// newRawPeer opens a session with the OSD, after applying change to the header of the hello.
func newRawPeer(t *testing.T, v *victims, change func(*wire.Header)) *rawPeer {
	t.Helper()
	conn, err := v.prover.network.Dial(t.Context(), v.osdsEndpoint, messenger.Dealer)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	if err := conn.Handshake(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	party := v.prover.party("client.eve", true)
	ticket, _ := party.Ticket(t.Context(), wire.Entity{})
	proof := &wire.HelloProof{Salt: party.Salt, Ticket: ticket}
	digest := sha256.Sum256(ticket)
	raw := &rawPeer{t: t, conn: conn, sender: wire.Header{
		Kind: wire.Client, Entity: named(t, "client.eve"), GID: auth.GID(party.Key.Public(), party.Salt), Caps: wire.CapsDigest(digest[:16]),
	}}
	h, body := raw.sender, wire.AppendBody(nil, &wire.Hello{Class: wire.Data, Max: 1 << 20, Window: 1 << 20, Slices: v.rawOffersSlices})
	h.Type, h.Request, h.Counter = wire.TypeHello, 1, 1
	h.Body, h.Payload = uint32(len(body)), uint32(len(body)+auth.GreetingSize(proof))
	change(&h)
	hello := append(h.Append(nil), body...)
	greeted, greeting, err := auth.Greet(party.Key, hello, proof)
	if err != nil {
		t.Fatal(err)
	}
	write(conn, framed(append(hello, greeting...)))
	raw.readWelcome(greeted)
	return raw
}

func (raw *rawPeer) readWelcome(greeted auth.Handshake) {
	raw.t.Helper()
	m := raw.next()
	h, err := wire.ParseHeader(m, len(m))
	if err != nil {
		raw.t.Fatal(err)
	}
	end := wire.HeaderSize + int(h.Body)
	if h.Flags&wire.Failed != 0 {
		raw.refusal = new(wire.Error)
		wire.ParseBody(m[wire.HeaderSize:end], raw.refusal, false)
		return
	}
	if _, raw.channel, err = greeted.Finish(m[:end], m[end:]); err != nil {
		raw.t.Fatal(err)
	}
	raw.sender.Session, raw.sender.Mode, raw.counter = h.Session, wire.Sealed, 1
	raw.send(raw.message(wire.TypeHello), nil, nil)
}

// next returns the next message, or nil if the connection has ended.
func (raw *rawPeer) next() []byte {
	for {
		m, rest, ok := cutFrame(raw.read)
		if ok {
			raw.read = slices.Clone(rest)
			return m
		}
		buf := make([]byte, 4096)
		n, err := raw.conn.Read(buf)
		if err != nil {
			return nil
		}
		raw.read = append(raw.read, buf[:n]...)
	}
}

// message returns the header for the next outgoing message of type t, and advances the message counter.
func (raw *rawPeer) message(t wire.Type) wire.Header {
	raw.counter++
	h := raw.sender
	h.Type, h.Counter = t, raw.counter
	return h
}

// send seals and sends a message, using the nonce derived from the header's counter.
func (raw *rawPeer) send(h wire.Header, body, bulk []byte) {
	h.Body, h.Payload = uint32(len(body)), uint32(len(body)+len(bulk))
	header := h.Append(nil)
	m := slices.Concat(header, raw.channel.Out.SealBody(h.Counter, header, slices.Grow(slices.Clone(body), wire.TagSize)))
	if len(bulk) > 0 {
		m = raw.channel.Out.SealBulk(h.Counter, m, bulk)
	}
	write(raw.conn, framed(m))
}

// open decrypts a received message.
func (raw *rawPeer) open(m []byte) (wire.Header, []byte) {
	raw.t.Helper()
	h, err := wire.ParseHeader(m, len(m))
	if err != nil {
		raw.t.Fatal(err)
	}
	size, _ := h.Parts()
	body, err := raw.channel.In.OpenBody(h.Counter, m[:wire.HeaderSize], m[wire.HeaderSize:][:size])
	if err != nil {
		raw.t.Fatal(err)
	}
	return h, body
}
