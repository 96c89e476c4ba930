package messengertest

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/messengertest/script"
	"zeph/pkg/wire"
)

// do executes a command by calling the node's messenger.
func (n *node) do(c *script.Command) error {
	switch c.Verb {
	case script.Hold:
		n.mu.Lock()
		n.holding = true
		n.mu.Unlock()
		return nil
	case script.Release:
		n.release()
		return nil
	case script.Answer, script.Fail:
		return n.answer(c)
	case script.Publish:
		return n.each(c, "hint", func(_ int, m *messenger.Message) error {
			m.Type = c.Types[0]
			return n.m.Publish(m)
		})
	}
	peer, err := n.world.peer(c.Peer)
	if err != nil {
		return err
	}
	switch c.Verb {
	case script.Subscribe:
		n.m.Subscribe(peer, c.Types...)
		return nil
	case script.Report:
		return n.each(c, "report", func(id int, m *messenger.Message) error {
			n.addRefusal(c, "report", messenger.Reports, id, n.m.Report(peer, m))
			return nil
		})
	case script.Push:
		return n.push(c, n.world.name(peer))
	}
	return n.useLink(c, n.m.Link(peer, wire.Class(slices.Index(classes, c.Endpoint))))
}

var classes = []string{"control", "data", "bulk", "heartbeat"}

func (n *node) useLink(c *script.Command, l *messenger.Link) error {
	switch c.Verb {
	case script.Link: // nothing to do: the caller has already created the link
	case script.Wake:
		l.Wake()
	case script.Drop:
		l.Reset(nil)
	case script.Unlink:
		l.Close()
	case script.Send:
		return n.each(c, "note", func(id int, m *messenger.Message) error {
			n.addRefusal(c, "send", c.Endpoint, id, l.Send(m))
			return nil
		})
	case script.Call:
		return n.each(c, "request", func(id int, m *messenger.Message) error {
			n.call(c, l, id, m)
			return nil
		})
	default:
		return fmt.Errorf("real messengers do not support verb %d", c.Verb)
	}
	return nil
}

// each builds one message for each of a command's ids, and then passes them to do. Building them up front lets them be
// sent in quick succession.
func (n *node) each(c *script.Command, event string, do func(int, *messenger.Message) error) error {
	var all []*messenger.Message
	for _, id := range c.IDs {
		m, err := n.message(c, event, id)
		if err != nil {
			return err
		}
		all = append(all, m)
	}
	for i, m := range all {
		if err := do(c.IDs[i], m); err != nil {
			return err
		}
	}
	return nil
}

// message builds a message, and tracks whether it is freed.
func (n *node) message(c *script.Command, event string, id int) (*messenger.Message, error) {
	m := new(messenger.Message)
	m.Type = wire.TypeNote
	if event == "request" || event == "answer" {
		m.Type = wire.TypeEcho
	}
	content := content{event: fmt.Sprintf("%s %d", event, id), hold: c.Hold, bulk: c.Bulk}
	if c.Bulk > 0 {
		content.event += fmt.Sprintf(" bulk=%d", c.Bulk)
	}
	m.Body = n.body(c, m.Type, content)
	// iterate twice to reach the exact size, because the body's length depends on the bulk length that it encodes
	if c.Size > 0 {
		for range 2 {
			content.bulk = max(0, c.Size-wire.HeaderSize-len(m.Body))
			m.Body = n.body(c, m.Type, content)
		}
		if size := wire.HeaderSize + len(m.Body) + content.bulk; size != c.Size {
			return nil, fmt.Errorf("cannot make a message of %d bytes, only of %d", c.Size, size)
		}
	}
	if content.bulk > 0 {
		m.Bulk = make([]byte, content.bulk)
		fill(m.Bulk, id)
	}
	m.Expect = c.Expect
	m.Free = n.world.tracker.track(n.run+"'s "+content.event, m.Body, m.Bulk)
	switch c.Odd {
	case "type":
		m.Type = 999
	case "class":
		m.Type = wire.TypeBeacon
	case "field":
		m.Flags |= wire.MustUnderstand
	}
	return m, nil
}

func (n *node) body(c *script.Command, t wire.Type, content content) []byte {
	text := content.text()
	if c.Odd == "field" { // the encoded body becomes {1: text, 99: 0}
		b := wire.AppendBody(nil, &wire.Note{Text: text})
		b[0]++
		return append(b, 0x18, 99, 0)
	}
	if t == wire.TypeEcho {
		return wire.AppendBody(nil, &wire.Echo{Text: text})
	}
	return wire.AppendBody(nil, &wire.Note{Text: text})
}

// addRefusal logs why a message was not sent.
func (n *node) addRefusal(c *script.Command, what, endpoint string, id int, err error) {
	if err == nil {
		return
	}
	n.addEvent(script.Event{
		Kind: script.Ending, Peer: n.peerName(c.Peer), Endpoint: endpoint, Dialled: c.Verb != script.Push,
		What: fmt.Sprintf("%s %d %s", what, id, ending(err)),
	})
}

// peerName returns the script's name for the identity (entity and gid) used by the incarnation named run, such as
// "b@2".
func (n *node) peerName(run string) string {
	p, err := n.world.peer(run)
	if err != nil {
		return run
	}
	return n.world.name(p)
}

// push sends messages to a peer over the inbound session that the peer dialled.
func (n *node) push(c *script.Command, peer string) error {
	n.mu.Lock()
	s := n.sessions[sessionKey{peer, c.Endpoint}]
	n.mu.Unlock()
	if s == nil {
		return fmt.Errorf("%s has no %s session with %s", peer, c.Endpoint, n.run)
	}
	return n.each(c, "note", func(id int, m *messenger.Message) error {
		n.addRefusal(c, "push", c.Endpoint, id, s.Send(m))
		return nil
	})
}

// call makes a call and logs how it completes.
func (n *node) call(c *script.Command, l *messenger.Link, id int, m *messenger.Message) {
	done := func(answer *messenger.Message, err error) { n.addCallEnd(c, id, answer, err) }
	if c.Context == 0 {
		l.Go(m, c.Timeout, done)
		return
	}
	n.world.calls.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), c.Context)
		defer cancel()
		done(l.Call(ctx, m))
	})
}

// addCallEnd logs how a call completed.
func (n *node) addCallEnd(c *script.Command, id int, answer *messenger.Message, err error) {
	e := script.Event{
		Kind: script.Ending, Peer: n.peerName(c.Peer), Endpoint: c.Endpoint, Dialled: true,
		What: fmt.Sprintf("call %d ", id),
	}
	if err != nil {
		e.What += ending(err)
		n.addEvent(e)
		return
	}
	e.What += "answered"
	e.Peer = n.world.name(answer.From())
	got, err := read(answer)
	if err == nil && got.id() != id {
		err = fmt.Errorf("call %d was answered with %s", id, got.event)
	}
	if err != nil {
		n.world.log.Errorf("%s: %v", n.run, err)
	} else {
		e.What += strings.TrimPrefix(got.event, fmt.Sprintf("answer %d", id))
	}
	e.Kind, e.Session = script.Delivery, answer.Session().Number()
	if err == nil {
		n.keep(answer, got)
	}
	n.addEvent(e)
	answer.Release()
}

// answer replies to requests that the node received earlier and left unanswered.
func (n *node) answer(c *script.Command) error {
	for _, id := range c.IDs {
		n.mu.Lock()
		m := n.requests[id]
		delete(n.requests, id)
		n.mu.Unlock()
		if m == nil {
			return fmt.Errorf("%s has no request %d", n.run, id)
		}
		if c.Verb == script.Fail {
			m.Fail(c.Code.Errorf("the script has asked for this error"))
		} else {
			n.reply(m, id, c.Bulk, c.Size)
		}
		m.Release()
	}
	return nil
}

// reply responds to a request. It ignores errors, because the session may have closed.
func (n *node) reply(m *messenger.Message, id, bulk, size int) {
	answer, err := n.message(&script.Command{Bulk: bulk, Size: size}, "answer", id)
	if err != nil {
		n.world.log.Errorf("%s: %v", n.run, err)
		return
	}
	m.Reply(answer)
}
