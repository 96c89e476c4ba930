package zmq_test

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"github.com/go-zeromq/zmq4"

	"zeph/pkg/wire"
)

// command runs one command.
func (p *zmq4Peer) command(line string) error {
	w := strings.Fields(line)
	if w[0] == "reconnect" {
		p.close()
		return p.connect()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch w[0] {
	case "call":
		return p.call(p.endpoints[w[1]], number(w[2]), number(w[3]))
	case "note":
		return p.note(p.endpoints[w[1]], w[2])
	case "blank":
		// Ignore the error: the frame is complete once its header is written, so the peer may close the connection
		// before zmq4 writes the empty body.
		_ = p.endpoints[w[1]].send("", nil)
		return nil
	case "publish":
		p.counter++
		s := wireSession{entity: p.entity, gid: p.gid, id: wire.PublisherSession(p.gid)}
		h := wire.Header{Mode: wire.Published, Session: s.id, Type: wire.Type(number(w[1]))}
		return p.endpoints["hints"].send("", s.encodeWithCounter(wireMessage{h, noteBody(w[2]), nil}, p.counter))
	case "forget":
		return p.endpoints["hints"].socket.SetOption(zmq4.OptionUnsubscribe, topic(wire.TypeNote))
	case "report":
		p.counter++
		v := p.endpoints["control"].sessions[""]
		h := wire.Header{Session: v.id, Type: wire.TypeNote}
		return p.endpoints["reports"].send("", v.encodeWithCounter(wireMessage{h, noteBody(w[1]), nil}, p.counter))
	}
	return fmt.Errorf("unknown command %q", w[0])
}

func number(s string) int {
	n, err := strconv.Atoi(s)
	if err != nil {
		panic(err) // indicates a bug in the test itself
	}
	return n
}

func noteBody(text string) []byte { return wire.AppendBody(nil, &wire.Note{Text: text}) }

func (p *zmq4Peer) call(pl *zmq4Endpoint, size, count int) error {
	b := &callBatch{size, count, count}
	for range count {
		p.request++
		p.calls[p.request] = b
		pl.sessions[""].queueMessage(wire.Header{Type: wire.TypeEcho, Request: p.request}, &wire.Echo{Text: "hi"}, content(p.request, size))
	}
	return pl.writeQueued("")
}

func (p *zmq4Peer) answered(endpoint string, h wire.Header, body, bulk []byte) error {
	b, ok := p.calls[h.Request]
	if !ok {
		return fmt.Errorf("answer without a request: %+v", h)
	}
	delete(p.calls, h.Request)
	var e wire.Echo
	if err := wire.ParseBody(body, &e, true); err != nil || e.Text != "hi" || !bytes.Equal(bulk, content(h.Request, b.size)) {
		return fmt.Errorf("a wrong answer: %+v, %v, %d bytes of bulk", e, err, len(bulk))
	}
	if b.left--; b.left == 0 {
		p.add("answered %s %d %d", endpoint, b.size, b.count)
	}
	return nil
}

func (p *zmq4Peer) note(pl *zmq4Endpoint, text string) error {
	for to, v := range pl.sessions {
		v.queueMessage(wire.Header{Type: wire.TypeNote}, &wire.Note{Text: text}, nil)
		if err := pl.writeQueued(to); err != nil {
			return err
		}
	}
	return nil
}
