package objecter

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

const oldCreated, newCreated osdmap.UnixMilli = 1000, 2000

// addresses runs a client against fake monitors. Each letter of at says what is at one monitor's address:
//
//	o  a monitor of the client's cluster
//	r  a recovered monitor of the client's cluster, with another map history
//	u  a monitor of the client's cluster whose recovery is unconfirmed
//	n  a monitor of a new cluster
//	f  a monitor with another fsid
//	-  nothing
type addresses struct {
	t        *testing.T
	o        *Objecter
	at       string
	now      time.Duration
	token    uint64
	calls    []core.Call
	done     *Done
	executed string // the letters of the monitors that have executed a command
}

// connectTo returns a client that has the map of a cluster with n monitors.
func connectTo(t *testing.T, n int, seed uint64) *addresses {
	var mons []core.Dest
	for i := range n {
		mons = append(mons, core.Dest{Peer: core.Peer{Entity: entity(fmt.Sprintf("mon.%c", 'a'+i))}})
	}
	a := &addresses{t: t, o: New(Config{Mons: mons, Seed: seed, NameCluster: true}), at: strings.Repeat("o", n)}
	if err := a.getMap(); err != nil {
		t.Fatal(err)
	}
	return a
}

func (a *addresses) step(ev core.Event) {
	for _, e := range a.o.Step(core.Time{Mono: a.now}, ev) {
		switch e := e.(type) {
		case core.Call:
			a.calls = append(a.calls, e)
		case Done:
			a.done = &e
		}
	}
}

// run starts an operation, and returns its error.
func (a *addresses) run(start func(core.Token) core.Event) error {
	a.token++
	a.now += time.Second
	a.done = nil
	a.step(start(core.Token{N: a.token}))
	for a.done == nil {
		a.now += 10 * time.Millisecond
		a.step(core.Fired{})
		if len(a.calls) > 0 {
			call := a.calls[0]
			a.calls = a.calls[1:]
			reply := a.reply(call)
			reply.Token = call.Token
			a.step(reply)
		}
	}
	return a.done.Err
}

func (a *addresses) getMap() error {
	return a.run(func(token core.Token) core.Event { return GetMap{Token: token, Fresh: true} })
}

func (a *addresses) command() error {
	return a.run(func(token core.Token) core.Event { return MonCommand{Token: token, Name: "pool rm"} })
}

func (a *addresses) reply(call core.Call) core.Answered {
	kind := a.at[call.To.Entity.String()[len("mon.")]-'a']
	if kind == 'u' {
		return a.unconfirmed(call)
	}
	ask, _ := call.Body.(*wire.GetMaps)
	command, _ := call.Body.(*wire.Command)
	namesCluster := (ask != nil && ask.Created == oldCreated) || (command != nil && command.Created == oldCreated)
	created := newCreated
	if kind == 'o' || kind == 'r' {
		created = oldCreated
	}
	switch {
	case kind == '-':
		return core.Answered{Err: core.ErrDown}
	case kind == 'f':
		return core.Answered{Err: errors.Join(core.ErrDown, wire.WrongCluster)}
	case kind == 'n' && namesCluster:
		return core.Answered{Err: wire.WrongCluster.Errorf("created later")}
	case command != nil:
		a.executed += string(kind)
		return core.Answered{Body: &wire.CommandReply{}}
	case kind == 'o' && !ask.Whole:
		return core.Answered{Body: &wire.GetMapsReply{Newest: 1, Made: created}}
	case kind == 'o':
		return a.whole(created, 1)
	case !ask.Whole:
		return core.Answered{Body: &wire.GetMapsReply{Newest: 2, Made: created + 1}}
	}
	return a.whole(created, 2)
}

// unconfirmed returns the reply of a monitor that has the client's map, but may have lost later ones.
func (a *addresses) unconfirmed(call core.Call) core.Answered {
	if call.Type == wire.TypeCommand {
		return core.Answered{Err: wire.Busy.Errorf("unconfirmed")}
	}
	return core.Answered{Body: &wire.GetMapsReply{Newest: 1, Made: oldCreated, Doubt: "unconfirmed"}}
}

// whole returns the reply that carries a cluster's full map.
func (a *addresses) whole(created osdmap.UnixMilli, epoch osdmap.Epoch) core.Answered {
	m := osdmap.New(fsid, created)
	for m.Epoch() < epoch {
		c := m.Next(created + osdmap.UnixMilli(m.Epoch()))
		if m.Epoch() == 0 {
			firstChange(c)
		}
		var err error
		if m, err = m.Apply(c); err != nil {
			a.t.Fatal(err)
		}
	}
	encoded, err := m.Encode()
	if err != nil {
		a.t.Fatal(err)
	}
	reply := &wire.GetMapsReply{Newest: epoch, Epoch: epoch, Size: uint64(len(encoded))}
	return core.Answered{Body: reply, Bulk: encoded}
}

// TestProofOfNewCluster changes what is at the monitors' addresses. The seeds vary the monitor that is asked first.
func TestProofOfNewCluster(t *testing.T) {
	for want, all := range map[error][]string{
		nil:           {"noo", "no-", "no", "nno", "nnoo", "foo", "r", "rr-"},
		ErrTimeout:    {"n--", "nn---", "f-", "ff-", "---"},
		ErrNewCluster: {"n", "nnn", "nn-", "n-", "n-n-", "nf-", "f", "ff"},
	} {
		for _, at := range all {
			for seed := range uint64(8) {
				for _, operation := range []func(*addresses) error{(*addresses).getMap, (*addresses).command} {
					a := connectTo(t, len(at), seed)
					a.at = at
					err := operation(a)
					if !errors.Is(err, want) || strings.Contains(a.executed, "n") {
						t.Fatalf("%s, seed %d: %v, executed by %q; want %v", at, seed, err, a.executed, want)
					}
					mustNameStray := want == ErrTimeout && at[0] == 'n'
					if mustNameStray && !strings.Contains(err.Error(), "mon.a belongs to a new cluster") {
						t.Errorf("%s, seed %d: %v", at, seed, err)
					}
					a.at = strings.Repeat("r", len(at))
					if err := a.command(); errors.Is(err, ErrNewCluster) != (want == ErrNewCluster) {
						t.Fatalf("%s, seed %d: after a recovery: %v", at, seed, err)
					}
				}
			}
		}
	}
}

// TestOutdatedClusterFile checks that a new client gives up as soon as every monitor has another fsid, and only then.
func TestOutdatedClusterFile(t *testing.T) {
	for at, want := range map[string]error{"f": wire.WrongCluster, "fff": wire.WrongCluster, "ff-": ErrTimeout, "ffo": nil} {
		a := connectTo(t, len(at), 1)
		a.o, a.at, a.calls = New(a.o.cfg), at, nil
		if err := a.getMap(); !errors.Is(err, want) || errors.Is(err, ErrTimeout) != (want == ErrTimeout) {
			t.Errorf("%s: %v, want %v", at, err, want)
		}
	}
}

// TestStaleRejection checks that the rejections of monitors that were strays at different times do not add up.
func TestStaleRejection(t *testing.T) {
	for seed := range uint64(8) {
		a := connectTo(t, 3, seed)
		for _, a.at = range []string{"n--", "-n-", "--n", "ooo"} {
			if err := a.getMap(); errors.Is(err, ErrNewCluster) {
				t.Fatalf("%s, seed %d: %v", a.at, seed, err)
			}
		}
	}
}

// TestDoubt checks that a pool is reported as missing only by monitors that can tell.
func TestDoubt(t *testing.T) {
	for seed := range uint64(4) {
		for _, pool := range []Pool{{Name: "lost"}, {ID: 7}} {
			a := connectTo(t, 3, seed)
			lookUp := func(token core.Token) core.Event { return LookUp{Token: token, Pool: pool} }
			a.at = "u--"
			for _, err := range []error{a.run(lookUp), a.command()} {
				if !errors.Is(err, ErrTimeout) || !strings.Contains(err.Error(), "unconfirmed") {
					t.Errorf("%v, seed %d: %v", pool, seed, err)
				}
			}
			a.at = "o--"
			if err := a.run(lookUp); !errors.Is(err, wire.NoPool) {
				t.Errorf("%v, seed %d: after the confirmation: %v", pool, seed, err)
			}
		}
	}
}
