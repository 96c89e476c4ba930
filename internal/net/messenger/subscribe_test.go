package messenger

import (
	"testing"

	"zeph/pkg/wire"
)

// TestHintOfOtherType checks that a subscription drops message types that it did not subscribe to, because publishers
// are not authenticated.
func TestHintOfOtherType(t *testing.T) {
	var got []wire.Type
	handler := func(m *Message) { got = append(got, m.Type); m.Release() }
	s := &Subscription{m: &Messenger{cfg: Config{Handler: handler}, tap: new(Tap)}, types: []wire.Type{wire.TypeMapHint}}
	from := wire.Header{Mode: wire.Published, Kind: wire.Mon, GID: 5, Session: wire.PublisherSession(5)}
	from.Entity, _ = wire.ParseEntity("mon.a")
	for i, typ := range []wire.Type{wire.TypeMaps, wire.TypeMapHint, wire.TypeNote} {
		h := from
		h.Type, h.Counter = typ, uint64(i+1)
		if err := s.deliver(h.Append(nil)); err != nil {
			t.Errorf("%v: %v", typ, err)
		}
	}
	if len(got) != 1 || got[0] != wire.TypeMapHint {
		t.Errorf("delivered %v, want only a map hint", got)
	}
}
