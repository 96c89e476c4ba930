package messenger

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/internal/core/compat"
	"zeph/internal/net/auth"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// handshake is the part of a session that exchanges the hellos, authenticates the peer (see prove.go) and negotiates
// the session's parameters. It has exclusive use of the connection, and is discarded once the session is open.
type handshake struct {
	*sessionBase
	in    *receiver
	terms terms
}

// terms are the session parameters negotiated in the hello and its reply.
type terms struct {
	peer    Peer
	id      wire.SessionID
	longest int // longest message that the peer accepts, in bytes
	window  int // the peer's flow-control window: how many bytes it will buffer from this side
	// Maximum bytes of replies that the peer will queue for this side. If it is 0 (unknown), only one call may be
	// outstanding at a time.
	replies int

	lacks    osdmap.Features // see Session.Lacks
	software string
	tooOld   error // see Session.TooOld

	who            *wire.Who       // the peer's authenticated identity, or nil
	ticket         wire.CapsDigest // digest of the ticket that the peer presented
	sent, received uint64          // counter of the handshake's confirm message, if one was sent or received; else 0
	sealed         bool            // the welcome announced that all further messages are encrypted
	sliced         bool            // both sides support wire.Sliced, which matters only if channel is set
	channel        *auth.Channel   // encrypts and decrypts the messages; nil if they are not encrypted
}

// hello is the first message of a session, or the reply to it.
type hello struct {
	wire.Header
	body    []byte
	message []byte // header and body, as they arrived
	bulk    []byte // authentication handshake message; empty if there is none
}

// dial performs the handshake over a connection that this side dialled: it sends the hello and reads the peer's Welcome
// reply. proof is the credential to present to the peer, or nil.
func (hs *handshake) dial(to Peer, proof *wire.HelloProof) error {
	timer := time.AfterFunc(hs.welcomeTimeout(), func() { hs.conn.Close() })
	defer timer.Stop()
	ask := wire.Hello{
		Class: hs.class, FSID: hs.m.cfg.cluster(to.Entity.Kind()),
		Max: uint32(hs.limits.Message), Window: uint64(hs.limits.Window),
		To: to.Entity.String(), ToGID: to.GID, Software: hs.m.cfg.Software, Features: uint64(osdmap.SupportedFeatures()),
		Slices: proof != nil, Protocol: wire.Protocol,
	}
	h := wire.Header{Type: wire.TypeHello, Request: 1}
	greeted, err := hs.greet(&h, wire.AppendBody(nil, &ask), proof)
	if err != nil {
		return err
	}
	answer, err := hs.readHello()
	if err != nil {
		return err
	}
	if err := hs.checkWelcome(answer, to); err != nil {
		return err
	}
	return hs.checkAnswer(greeted, answer, to)
}

// welcomeTimeout returns how long the peer has to reply to the hello. It has already completed the ZMTP handshake, so
// it is running. If it is slow, an OSD waits as long as the accepting side does, because starting over costs both more.
func (hs *handshake) welcomeTimeout() time.Duration {
	if hs.m.cfg.Entity.Kind() == wire.OSD {
		return maxHelloTimes * hs.m.limits.Hello
	}
	return hs.m.limits.Hello
}

// checkWelcome validates the peer's reply to this side's hello.
func (hs *handshake) checkWelcome(a hello, to Peer) error {
	var w wire.Welcome
	var refusal wire.Error
	switch {
	case a.Type != wire.TypeHello || a.Flags&wire.Reply == 0 || a.Request != 1 || a.Counter != 1 || a.Mode != wire.None:
		return fmt.Errorf("expected a reply to the hello, received %v", a.Type)
	case a.Flags&wire.Failed != 0:
		if err := wire.ParseBody(a.body, &refusal, false); err != nil {
			return err
		}
		return &refusal
	case a.Kind == 0 || a.Kind != a.Entity.Kind() || a.GID == 0:
		return wire.Malformed.Errorf("invalid sender of the welcome: entity %v, kind %v, gid %v", a.Entity, a.Kind, a.GID)
	case !to.Entity.IsZero() && a.Entity != to.Entity, to.GID != 0 && a.GID != to.GID:
		return wire.WrongPeer.Errorf("%v/%v replied at an address of %v", a.Entity, a.GID, to)
	}
	if err := wire.ParseBody(a.body, &w, false); err != nil {
		return err
	}
	switch {
	case w.Session.IsZero() || w.Session != a.Session:
		return wire.BadSession.Errorf("the welcome names session %v in its body, %v in its header", w.Session, a.Session)
	case !sameCluster(w.FSID, hs.m.cfg.cluster(a.Kind)):
		return wire.WrongCluster.Errorf("%v belongs to cluster %v, this side to %v", to, w.FSID, hs.m.cfg.cluster(a.Kind))
	case w.Max < wire.HeaderSize || w.Window == 0:
		return wire.Malformed.Errorf("the welcome grants no bytes")
	case !hs.m.joinCopy(w.Copy):
		// Not a *wire.Error, which would mean that the peer has another fsid.
		return fmt.Errorf("%w: %v belongs to another copy of cluster %v", wire.WrongCluster, to, w.FSID)
	}
	if err := hs.m.checkRelease(a.Entity, w.Protocol, w.Software); err != nil {
		return err
	}
	hs.terms = terms{
		peer: Peer{Entity: a.Entity, GID: a.GID}, id: w.Session,
		longest: clamp(uint64(w.Max)), window: clamp(w.Window), replies: clamp(w.Replies),
		sealed: w.Features&wire.FeatureSealed != 0, sliced: w.Features&wire.FeatureSliced != 0,
	}
	return nil
}

// clamp caps a peer-supplied number, so that adding several such numbers cannot overflow an int.
func clamp(n uint64) int { return int(min(n, 1<<40)) }

// accept performs the handshake over a connection that the peer dialled: it reads the hello and replies. It invokes the
// take callback once the peer's identity is known, which is either before the welcome is sent or after the peer has
// authenticated.
func (hs *handshake) accept(take func(*terms) error) error {
	ask, err := hs.readHello()
	if err == nil {
		err = hs.checkHello(ask)
	}
	if c, ok := hs.conn.(PeerNamer); ok && err == nil {
		c.NamePeer(ask.Entity)
	}
	var met *meeting
	if err == nil {
		met, err = hs.meet(ask)
	}
	hs.sender.session = hs.terms.id
	if err == nil && met == nil {
		err = take(&hs.terms)
	}
	if refusal := (*wire.Error)(nil); errors.As(err, &refusal) {
		hs.sender.session = wire.SessionID{}
		h := wire.Header{Type: wire.TypeHello, Flags: wire.Reply | wire.Failed, Request: ask.Request}
		return errors.Join(err, hs.writeHello(hs.encodeHello(&h, errorBody(err), 0), nil))
	}
	if err != nil {
		return err
	}
	answer := wire.Welcome{
		Session: hs.terms.id, FSID: hs.m.cfg.cluster(hs.terms.peer.Entity.Kind()), Max: uint32(hs.limits.Message),
		Window: uint64(hs.limits.Window), Replies: uint64(hs.limits.Reserve),
		Software: hs.m.cfg.Software, Copy: hs.m.cfg.Copy, Protocol: wire.Protocol,
	}
	h := wire.Header{Type: wire.TypeHello, Flags: wire.Reply, Request: ask.Request}
	if met == nil {
		err = hs.writeHello(hs.encodeHello(&h, wire.AppendBody(nil, &answer), 0), nil)
	} else if err = hs.answerGreeting(met, &h, &answer); err == nil {
		err = take(&hs.terms)
	}
	return err
}

// checkHello checks whether the hello was meant for this messenger and endpoint.
func (hs *handshake) checkHello(a hello) error {
	me := &hs.m.cfg
	peer := Peer{Entity: a.Entity, GID: a.GID}
	switch {
	case a.Type != wire.TypeHello || a.Flags&^wire.MustUnderstand != 0 || !a.Session.IsZero() || a.Counter != 1 || a.Request == 0 || a.Mode != wire.None:
		return wire.BadSession.Errorf("the first message must be a hello with a request id and counter 1")
	case a.GID == 0 || a.Kind == 0 || a.Kind != a.Entity.Kind():
		return wire.Malformed.Errorf("invalid sender of the hello: entity %v, kind %v, gid %v", a.Entity, a.Kind, a.GID)
	}
	var h wire.Hello
	if err := wire.ParseBody(a.body, &h, a.Flags&wire.MustUnderstand != 0); err != nil {
		return err
	}
	switch {
	case h.Class != hs.class:
		return wire.WrongClass.Errorf("hello for class %v, this is the endpoint of class %v", h.Class, hs.class)
	case !sameCluster(h.FSID, me.cluster(a.Kind)):
		return wire.WrongCluster.Errorf("the sender belongs to cluster %v, %v to %v", h.FSID, me.Entity, me.cluster(a.Kind))
	case h.To != "" && h.To != me.Entity.String(), h.ToGID != 0 && h.ToGID != me.GID:
		return wire.WrongPeer.Errorf("the hello is for %.40q/%v, this is %v/%v", h.To, h.ToGID, me.Entity, me.GID)
	case h.Max < wire.HeaderSize || h.Window == 0:
		return wire.Malformed.Errorf("the hello grants no bytes")
	}
	hs.terms = terms{peer: peer, longest: clamp(uint64(h.Max)), window: clamp(h.Window), sliced: h.Slices}
	hs.terms.lacks, hs.terms.software = osdmap.SupportedFeatures()&^osdmap.Features(h.Features), h.Software
	hs.terms.tooOld = hs.m.checkRelease(a.Entity, h.Protocol, h.Software)
	rand.Read(hs.terms.id[:]) // never fails
	return nil
}

// checkRelease returns an error if a peer is too old. It also logs that, because such a peer may say nothing itself.
func (m *Messenger) checkRelease(peer wire.Entity, protocol uint32, software string) error {
	err := compat.CheckRelease(peer, protocol, software)
	if err != nil && isWarningDue(&m.metOld) {
		m.logger.Warn("a peer is too old", "err", err)
	}
	return err
}

func sameCluster[U comparable](a, b U) bool {
	var unknown U
	return a == b || a == unknown || b == unknown
}

// encodeHello encodes the header and body of a hello or its reply. The bulk argument is the length of the bulk data
// that will follow.
func (hs *handshake) encodeHello(h *wire.Header, body []byte, bulk int) []byte {
	hs.sender.fillHeader(h, 1, time.Now(), len(body), bulk)
	hs.log(logSent, h, nil)
	return append(h.Append(nil), body...)
}

// writeHello writes a message encoded by encodeHello, followed by its bulk data.
func (hs *handshake) writeHello(message, bulk []byte) error {
	b := appendFrameHeader(nil, 0, len(message)+len(bulk))
	return writeAll(hs.conn, slices.Concat(b, message, bulk))
}

func writeAll(c Conn, b []byte) error {
	for len(b) > 0 {
		n, err := c.Writev([][]byte{b}, true)
		if err != nil {
			return err
		}
		b = b[n:]
	}
	return nil
}

// readHello reads a hello or the reply to one. It responds to any PINGs that precede it.
func (hs *handshake) readHello() (hello, error) {
	for {
		fr, b, err := hs.in.next(wire.MaxHelloFrame)
		if err != nil {
			return hello{}, err
		}
		if fr.command {
			if err := hs.in.answerCommand(b); err != nil {
				return hello{}, err
			}
			continue
		}
		h, err := wire.ParseHeader(b, len(b))
		a := hello{Header: h}
		if err == nil {
			n := wire.HeaderSize + int(h.Body)
			a.message, a.body, a.bulk = b[:n], b[wire.HeaderSize:n], b[n:]
			hs.log(logReceived, &h, nil)
		}
		return a, err
	}
}

// answerCommand replies to a ZMTP command. No other goroutine may be writing to the connection. It marks a frame as in
// progress for the duration of the write, so that the watchdog can detect a peer that has stopped reading.
func (f *frameReader) answerCommand(command []byte) error {
	answer, err := commandReply(command)
	if err != nil {
		return err
	}
	f.item.Store(f.frames + 1)
	defer f.item.Store(0)
	return writeAll(f.conn, answer)
}

// commandReply returns the PONG for a PING. It returns nil for a PONG.
func commandReply(command []byte) ([]byte, error) {
	name, data, err := parseCommand(command)
	switch {
	case err != nil:
		return nil, err
	case name == "PONG":
		return nil, nil
	case name != "PING":
		return nil, fmt.Errorf("unexpected command %q", name)
	}
	return pong(data)
}
