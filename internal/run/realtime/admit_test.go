package realtime

import (
	"errors"
	"testing"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

func TestRoutes(t *testing.T) {
	for _, c := range []struct {
		from, to string
		typ      wire.Type
		want     error
	}{
		{"client.a", "osd.0", wire.TypeWrite, nil},
		{"client.a", "osd.0", wire.TypePGScrubbed, wire.NoAccess},
		{"client.a", "osd.0", wire.TypeSubWrite, wire.NoAccess},
		{"client.a", "osd.0", wire.TypeMaps, wire.NoAccess},
		{"client.a", "mon.a", wire.TypeCommand, nil},
		{"client.a", "mon.a", wire.TypeBeacon, wire.NoAccess},
		{"client.a", "mon.a", wire.TypePGNotify, wire.NoHandler},
		{"client.a", "mon.a", wire.TypeLog, wire.NoAccess},
		{"osd.1", "osd.0", wire.TypePGScrubbed, nil},
		{"osd.1", "client.a", wire.TypeMaps, nil},
		{"osd.1", "mon.a", wire.TypeBeacon, nil},
		{"osd.1", "mon.a", wire.TypeForward, wire.NoAccess},
		{"mon.a", "osd.0", wire.TypeMaps, nil},
		{"mon.a", "osd.0", wire.TypePGActivate, wire.NoAccess},
	} {
		if err := checkRoute(c.typ, entity(c.from), entity(c.to)); !errors.Is(err, c.want) {
			t.Errorf("%v from %s to %s: %v, want %v", c.typ, c.from, c.to, err, c.want)
		}
	}
}

// bloated returns a PGScrubbed of 4 MiB that decodes to more than 100 MiB.
func bloated() any {
	type empty struct{}
	type object struct {
		Damage []empty `cbor:"8,keyasint"`
	}
	body := &struct {
		Objects []object `cbor:"6,keyasint"`
	}{make([]object, 64)}
	for i := range body.Objects {
		body.Objects[i].Damage = make([]empty, 64_000)
	}
	return body
}

func TestBodiesAreCheckedBeforeTheyAreDecoded(t *testing.T) {
	both(t, func(s *stage) {
		server := s.actor("osd.1", answering)
		for name, want := range map[string]error{"client.a": wire.NoAccess, "osd.2": wire.TooLarge} {
			sender := s.actor(name, nil)
			sender.does(core.Call{Send: core.Send{To: server.dest(0), Class: wire.Data, Type: wire.TypePGScrubbed, Body: bloated()}})
			if a := next[core.Answered](sender); !errors.Is(a.Err, want) {
				s.t.Errorf("%s: %v, want %v", name, a.Err, want)
			}
		}
	})
}

// All writes together fit into the budget, but their decoded steps do not, so the OSD holds only some at a time.
func TestDecodedBodiesCountAgainstTheBudget(t *testing.T) {
	both(t, func(s *stage) {
		const writes = 6
		server := s.actor("osd.1", nil, func(c *Config) { c.Memory = 20 << 20 })
		client := s.actor("client.a", nil)
		for n := range uint64(writes) {
			write := &wire.Write{Steps: make([]wire.Step, 60_000)}
			client.does(core.Call{Send: core.Send{To: server.dest(0), Class: wire.Data, Type: wire.TypeWrite, Body: write}, Token: core.Token{N: n}})
		}
		for range writes {
			r := next[core.Received](server)
			if held := int(server.messageMemory.Held()); r.BodySize < 3<<20 || held < r.BodySize || held >= 3*r.BodySize {
				s.t.Errorf("%d bytes are charged for a body of %d", held, r.BodySize)
			}
			server.does(core.Reply{To: r.Request, Body: &wire.WriteReply{}})
			if a := next[core.Answered](client); a.Err != nil {
				s.t.Error(a.Err)
			}
		}
	})
}
