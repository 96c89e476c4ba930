package messenger

import (
	"testing"

	"zeph/pkg/wire"
)

// Replies borrow a session's outbox only while their class has room, and other messages never take their reserve.
func TestRoomForReplies(t *testing.T) {
	const size = 32 * kib
	limits := ClassLimits{Message: size, Outbox: 4 * size, Reserve: 3 * size, Send: 100 * size}
	for _, c := range []struct {
		name      string
		others    int  // messages that the session has queued, and that are not replies
		elsewhere int  // bytes that other sessions have queued
		isClient  bool // the peer is a client, for which there is a ReplyBudget
		want      int
	}{
		{"room in the class", 0, 0, false, 7},
		{"room in the class, behind other messages", 2, 0, false, 5},
		{"a full class", 0, limits.Send, false, 4},
		{"a full class, behind other messages", 2, limits.Send, false, 4},
		{"a full class, and a budget for replies", 0, limits.Send, true, 7},
	} {
		t.Run(c.name, func(t *testing.T) {
			base := &sessionBase{m: new(Messenger), class: wire.Data, limits: &limits, state: connecting}
			if c.isClient {
				base.peer.Entity, _ = wire.ParseEntity("client.admin")
				base.m.cfg.Replies = NewReplyBudget(mib)
			}
			writer := newWriter(base)
			o := outbox{sessionBase: base, writer: &writer}
			queue := func(h wire.Header) {
				w := outgoing{header: h, bulk: make([]byte, size-wire.HeaderSize)}
				if err := o.enqueue(&w, w.isReply(), nil); err != nil {
					t.Fatal(err)
				}
			}
			for range c.others {
				queue(wire.Header{})
			}
			base.m.queued[wire.Data].Add(int64(c.elsewhere))
			got := 0
			for ; o.checkQueue(size, true, true) == nil; got++ {
				queue(wire.Header{Flags: wire.Reply, Request: 1})
			}
			if got != c.want {
				t.Errorf("%d replies fit, want %d", got, c.want)
			}
		})
	}
}
