package messenger

import (
	"io"
	"testing"

	"zeph/pkg/wire"
)

func TestReplyBudget(t *testing.T) {
	const limit = 32 * mib
	for _, c := range []struct {
		name             string
		held, backlog    int64
		refusable, other error
	}{
		{"room for anything", limit - 1, 96 * mib, nil, nil},
		{"full, a small backlog", limit, SmallBacklog, nil, nil},
		{"full, a large backlog", limit, SmallBacklog + 1, errNoRoom, nil},
		{"exhausted, one value", 2 * limit, leastBacklog, nil, nil},
		{"exhausted, room for an error", 2 * limit, 2 * leastBacklog, errNoRoom, nil},
		{"exhausted, no room", 2 * limit, 2*leastBacklog + 1, errNoRoom, errOverflow},
	} {
		b := NewReplyBudget(limit)
		b.add(c.held)
		if got := b.check(c.backlog, true); got != c.refusable {
			t.Errorf("%s: a refusable reply: got %v, want %v", c.name, got, c.refusable)
		}
		if got := b.check(c.backlog, false); got != c.other {
			t.Errorf("%s: another reply: got %v, want %v", c.name, got, c.other)
		}
	}
}

// Only messages to clients count, without their sections, and a session that closes returns its share.
func TestWhatCountsAgainstReplyBudget(t *testing.T) {
	const bulk = 100 * kib
	for name, want := range map[string]int64{"client.admin": wire.HeaderSize + bulk, "osd.1": 0} {
		peer, err := wire.ParseEntity(name)
		if err != nil {
			t.Fatal(err)
		}
		b, limits := NewReplyBudget(mib), DefaultLimits().Class[wire.Data]
		base := &sessionBase{m: &Messenger{cfg: Config{Replies: b}}, limits: &limits, peer: Peer{Entity: peer}}
		writer := newWriter(base)
		o := outbox{sessionBase: base, writer: &writer}
		w := outgoing{bulk: make([]byte, bulk), sections: []*io.SectionReader{io.NewSectionReader(nil, 0, 4*mib)}}
		writer.inFiles += o.bytesInFiles(&w)
		writer.addQueued(w.size())
		if got := b.Held(); got != want {
			t.Errorf("%s: %d bytes are held, want %d", name, got, want)
		}
		o.drop()
		if got := b.Held(); got != 0 {
			t.Errorf("%s: %d bytes are held after the session has closed", name, got)
		}
	}
}
