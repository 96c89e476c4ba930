package messenger

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"zeph/internal/net/auth"
	"zeph/pkg/wire"
)

// The hello and welcome messages carry a two-message mutual authentication handshake in their bulk data; see package
// auth. An attacker can replay a recorded hello, so the accepting side waits for the dialler's encrypted confirm
// message. Until then it sends nothing but the welcome, delivers no messages, and does not replace an earlier session.
//
//	hello    message 1: key, salt, ticket
//	welcome  message 2: key, ticket, digest of the welcome
//	confirm  an empty hello with counter 2

// confirmCounter is the message counter that the handshake's confirm message carries.
const confirmCounter = 2

// ownProof returns the credential to present to a peer that is about to be dialled. It blocks until a ticket is
// available.
func (m *Messenger) ownProof(ctx context.Context, to wire.Entity) (*wire.HelloProof, error) {
	if m.cfg.Auth == nil {
		return nil, nil
	}
	ticket, err := m.cfg.Auth.ticketFor(ctx, to)
	return &wire.HelloProof{Salt: m.cfg.Auth.Salt, Ticket: ticket}, err
}

func (p *Party) ticketFor(ctx context.Context, to wire.Entity) ([]byte, error) {
	if p.Ticket == nil {
		return nil, nil
	}
	return p.Ticket(ctx, to)
}

// ticketDigest returns the digest by which headers refer to a ticket.
func ticketDigest(ticket []byte) (d wire.CapsDigest) {
	if len(ticket) > 0 {
		sum := sha256.Sum256(ticket)
		copy(d[:], sum[:])
	}
	return d
}

// greet sends the hello, including handshake message 1 if this side has a credential.
func (hs *handshake) greet(h *wire.Header, body []byte, proof *wire.HelloProof) (greeted auth.Handshake, err error) {
	if proof == nil {
		return greeted, hs.writeHello(hs.encodeHello(h, body, 0), nil)
	}
	hs.sender.ticket = ticketDigest(proof.Ticket)
	message := hs.encodeHello(h, body, auth.GreetingSize(proof))
	greeted, greeting, err := auth.Greet(hs.m.cfg.Auth.Key, message, proof)
	if err != nil {
		return greeted, err
	}
	return greeted, hs.writeHello(message, greeting)
}

// checkAnswer verifies the credential of the peer that this side dialled, and sends the handshake's confirm message. It
// returns an error if the peer is required to authenticate and has not.
func (hs *handshake) checkAnswer(greeted auth.Handshake, a hello, to Peer) error {
	party := hs.m.cfg.Auth
	if party == nil {
		return nil
	}
	if len(a.bulk) == 0 {
		if party.insistsOn(to.Entity) {
			return fmt.Errorf("%v at %s: %w", to, hs.conn.Remote(), ErrUnproven)
		}
		return nil
	}
	proof, channel, err := greeted.Finish(a.message, a.bulk)
	if err == nil {
		hs.terms.who, err = hs.m.identify(a.Entity, channel.Peer, proof.Ticket)
	}
	if err == nil && hs.terms.who.Claims.Entity == "" && party.insistsOn(to.Entity) {
		err = errors.New("it presented no ticket")
	}
	if err != nil {
		return fmt.Errorf("%v at %s: %w: %w", to, hs.conn.Remote(), ErrUnproven, err)
	}
	hs.terms.ticket, hs.terms.sent = ticketDigest(proof.Ticket), confirmCounter
	if hs.terms.sealed {
		hs.terms.channel = channel
	}
	hs.sender.session = hs.terms.id
	return hs.confirm(channel)
}

func (p *Party) insistsOn(e wire.Entity) bool { return p.Insist != nil && p.Insist(e) }

// identify verifies the ticket presented by a peer that holds key, and returns the peer's identity. An empty ticket is
// allowed, but an invalid one is an error.
func (m *Messenger) identify(e wire.Entity, key wire.PublicKey, ticket []byte) (*wire.Who, error) {
	who := &wire.Who{Key: key}
	if len(ticket) == 0 {
		return who, nil
	}
	claims, err := m.tickets.open(ticket)
	switch {
	case err != nil:
		return nil, err
	case claims.Entity != e.String() || claims.Key != key:
		return nil, fmt.Errorf("its ticket belongs to %s with another name or key", claims.Entity)
	}
	who.Claims = claims
	return who, nil
}

// confirm sends the handshake's final message, an encrypted frame. Producing it requires this session's keys, so it
// proves to the peer that this side holds its private key.
func (hs *handshake) confirm(channel *auth.Channel) error {
	h := wire.Header{Type: wire.TypeHello}
	hs.sender.fillHeader(&h, confirmCounter, time.Now(), 0, 0)
	h.Mode = wire.Sealed
	hs.log(logSent, &h, nil)
	b := h.Append(make([]byte, 0, wire.HeaderSize+wire.TagSize))
	return hs.writeHello(b, channel.Out.SealBody(confirmCounter, b, b[wire.HeaderSize:]))
}

// meeting is the state of a handshake with a peer that has sent handshake message 1.
type meeting struct {
	auth.Handshake
	ticket []byte // this side's ticket
}

// meet reads handshake message 1 from a hello and checks the peer's claims, which are not authenticated until the
// peer's confirm message arrives. It returns nil if the hello has no handshake message, and an error if the peer is
// required to authenticate but does not attempt to.
func (hs *handshake) meet(a hello) (*meeting, error) {
	party := hs.m.cfg.Auth
	if party == nil {
		return nil, nil
	}
	if len(a.bulk) == 0 {
		return nil, hs.m.checkDemand(hs.terms.peer, hs.class, nil)
	}
	// The ticket comes first, because a handshake costs CPU time that would be wasted without it.
	atOnce, cancel := context.WithCancel(hs.ctx)
	cancel()
	ticket, err := party.ticketFor(atOnce, a.Entity)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errOwnTicket, err)
	}
	met, err := hs.readGreeting(a)
	if err == nil {
		err = hs.m.checkDemand(hs.terms.peer, hs.class, hs.terms.who)
	}
	if err != nil {
		return nil, err
	}
	return &meeting{met, ticket}, nil
}

// errOwnTicket marks a handshake that has failed because this side has no ticket to present, through no fault of the
// peer.
var errOwnTicket = errors.New("no ticket to present")

// proofPatience returns how long this handshake may wait in the proofQueue. OSDs wait longer for a welcome than other
// peers do; see welcomeTimeout.
func (hs *handshake) proofPatience() time.Duration {
	if hs.terms.peer.Entity.Kind() == wire.OSD {
		return 2 * hs.m.limits.Hello
	}
	return hs.m.limits.Hello / 4
}

// readGreeting reads handshake message 1 and verifies the peer's gid and ticket.
func (hs *handshake) readGreeting(a hello) (auth.Handshake, error) {
	if err := hs.m.proofs.begin(hs.proofPatience()); err != nil {
		return auth.Handshake{}, err
	}
	defer hs.m.proofs.end()
	party := hs.m.cfg.Auth
	met, key, proof, err := auth.Meet(party.Key, a.message, a.bulk)
	if err != nil {
		return met, wire.Malformed.Errorf("authenticate %v: %v", a.Entity, err)
	}
	if a.Kind == wire.Client && auth.GID(key, proof.Salt) != a.GID {
		return met, wire.NoAccess.Errorf("the gid of %v is not derived from its key", a.Entity)
	}
	if hs.terms.who, err = hs.m.identify(a.Entity, key, proof.Ticket); err != nil {
		return met, wire.NoAccess.Errorf("%v: %v", a.Entity, err)
	}
	hs.terms.ticket = ticketDigest(proof.Ticket)
	return met, nil
}

// answerGreeting sends the welcome, which carries handshake message 2, and waits for the dialler's confirm message.
func (hs *handshake) answerGreeting(met *meeting, h *wire.Header, w *wire.Welcome) error {
	proof := wire.WelcomeProof{Ticket: met.ticket}
	if hs.terms.sealed = hs.m.mustSeal(hs.terms.peer, hs.class); hs.terms.sealed {
		w.Features |= wire.FeatureSealed
		if hs.terms.sliced {
			w.Features |= wire.FeatureSliced
		}
	}
	hs.sender.ticket = ticketDigest(met.ticket)
	message := hs.encodeHello(h, wire.AppendBody(nil, w), auth.AnswerSize(&proof))
	proof.Digest = sha256.Sum256(message)
	if err := hs.m.proofs.begin(hs.proofPatience()); err != nil {
		return err
	}
	answer, channel, err := met.Answer(&proof)
	hs.m.proofs.end()
	if err != nil {
		return err
	}
	if err := hs.writeHello(message, answer); err != nil {
		return err
	}
	c, err := hs.readHello()
	if err != nil {
		return err
	}
	hs.in.expectSender(&hs.terms)
	switch {
	case c.Type != wire.TypeHello || c.Flags != 0 || c.Request != 0 || c.Counter != confirmCounter || c.Payload != 0:
		return fmt.Errorf("expected the confirm of %v, received %v", hs.terms.peer, c.Type)
	case hs.in.checkSender(c.message, wire.Sealed) != nil:
		return hs.in.checkSender(c.message, wire.Sealed)
	}
	hs.terms.received = confirmCounter
	if hs.terms.sealed {
		hs.terms.channel = channel
	}
	if _, err = channel.In.OpenBody(confirmCounter, c.message, c.bulk); err != nil {
		return fmt.Errorf("the confirm of %v: %w", hs.terms.peer, err)
	}
	return nil
}

// mustSeal reports whether a session with an authenticated peer must be encrypted. Control-class sessions always are,
// because they carry keys and tokens. Other sessions are encrypted if the peer was required to authenticate.
func (m *Messenger) mustSeal(p Peer, c wire.Class) bool {
	return c == wire.Control || m.demands(p, c)
}

func (m *Messenger) demands(p Peer, c wire.Class) bool {
	party := m.cfg.Auth
	return party != nil && party.Demand != nil && party.Demand(p.Entity.Kind(), c)
}

// checkDemand returns an error if a dialling peer is required to authenticate and has not. A monitor accepts a peer
// that presents only a key, because monitors store every entity's key. Other daemons also require a ticket that vouches
// for the key.
func (m *Messenger) checkDemand(p Peer, c wire.Class, who *wire.Who) error {
	isProven := who != nil && (who.Claims.Entity != "" || m.cfg.Entity.Kind() == wire.Mon)
	switch {
	case isProven || !m.demands(p, c):
		return nil
	case m.cfg.Auth.Starting != nil && m.cfg.Auth.Starting():
		return wire.Busy.Errorf("%v is starting, and does not know yet whether %v needs a key", m.cfg.Entity, p.Entity)
	case who != nil:
		return wire.NoAccess.Errorf("%v presented a key, but no ticket for it", p.Entity)
	}
	return wire.WantsKey(p.Entity)
}

// Recheck closes the sessions whose peers are unauthenticated but are now required to authenticate, according to
// Party.Demand for inbound sessions and Party.Insist for outbound ones. It also closes unencrypted sessions that now
// require encryption. Call it whenever the policy behind Demand or Insist changes.
func (m *Messenger) Recheck() {
	for c := range wire.NumClasses {
		for _, s := range m.watchdog.sessions(c) {
			s.recheck()
		}
	}
}

// recheck closes the session if its peer is required to authenticate and has not.
func (s *Session) recheck() {
	if s.m.cfg.Auth == nil || !s.isOpen() {
		return
	}
	if s.link == nil {
		err := s.m.checkDemand(s.peer, s.class, s.who)
		if err == nil && s.who != nil && s.channel == nil && s.m.demands(s.peer, s.class) {
			err = wire.Replaced.Errorf("by an encrypted session, as soon as %v dials again", s.peer)
		}
		if err != nil {
			s.endWithReason(err)
		}
	} else if (s.who == nil || s.who.Claims.Entity == "") && s.m.cfg.Auth.insistsOn(s.link.to.Entity) {
		s.end(fmt.Errorf("%v: %w", s.peer, ErrUnproven))
	}
}
