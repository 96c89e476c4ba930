package objecter

import (
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// TestMonitorsGetMoreTime checks that when a monitor does not reply, the client soon tries the next one with a longer
// timeout. The timeout grows because all monitors may be overloaded, in which case rapid retries would only add to the
// load.
func TestMonitorsGetMoreTime(t *testing.T) {
	var mons []core.Dest
	for _, name := range []string{"mon.a", "mon.b", "mon.c"} {
		e, err := wire.ParseEntity(name)
		if err != nil {
			t.Fatal(err)
		}
		mons = append(mons, core.Dest{Peer: core.Peer{Entity: e}})
	}
	o := New(Config{Mons: mons})
	var ev core.Event = GetMap{Token: core.Token{N: 1}, Timeout: time.Hour}
	asked := map[wire.Entity]bool{}
	for i, want := range []time.Duration{mapTimeout, longMapTimeout, longMapTimeout} {
		for _, e := range o.Step(core.Time{}, ev) {
			if call, ok := e.(core.Call); ok {
				asked[call.To.Entity] = true
				ev = core.Answered{Token: call.Token, Err: core.ErrTimeout}
				if call.Timeout != want {
					t.Errorf("question %d may take %v, want %v", i+1, call.Timeout, want)
				}
			}
		}
	}
	if len(asked) != len(mons) {
		t.Errorf("%d monitors were asked, want %d", len(asked), len(mons))
	}
}

// TestNewMonmapDuringCommand replaces the list of monitors while a command is in flight. The next attempt goes to a
// monitor in the new list.
func TestNewMonmapDuringCommand(t *testing.T) {
	list := &wire.Monmap{Version: 2, Mons: []wire.MonInfo{{Name: "b", Control: "tcp://10.0.0.2:1"}, {Name: "c", Control: "tcp://10.0.0.3:1"}}}
	a, err := wire.ParseEntity("mon.a")
	if err != nil {
		t.Fatal(err)
	}
	o := New(Config{Mons: []core.Dest{{Peer: core.Peer{Entity: a}}}})
	lastCommand := func(effects []core.Effect) (found core.Call) {
		for _, e := range effects {
			if call, ok := e.(core.Call); ok && call.Type == wire.TypeCommand {
				found = call
			}
		}
		return found
	}
	first := lastCommand(o.Step(core.Time{}, MonCommand{Token: core.Token{N: 1}, Name: "status", Timeout: time.Minute}))
	if first.To.Entity != a {
		t.Fatalf("the command went to %v", first.To.Entity)
	}
	o.newMonmap(list)
	second := lastCommand(o.Step(core.Time{Mono: 3 * time.Second}, core.Answered{Token: first.Token, Err: core.ErrTimeout}))
	if name := second.To.Entity.String(); name != "mon.b" && name != "mon.c" {
		t.Errorf("the next send went to %q, want a monitor of the new list", name)
	}
}
