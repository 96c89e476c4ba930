package osd

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// timer is a timer of the OSD, or a delayed reply.
type timer struct {
	at  time.Duration
	key any // a key of core.SetTimer, or a core.Answered
}

// play runs osd.0 for a script, and plays the roles of its store, the monitors and the other OSDs.
type play struct {
	t     *testing.T
	trace strings.Builder // lines that show what the OSD does

	core   *Core
	starts uint64 // number of incarnations so far
	gid    wire.GID
	moved  bool // the OSD's store was copied or moved from another location
	pgs    bool // show the PGs' log output

	now    time.Duration
	late   time.Duration // added to the timers that the OSD sets
	timers []timer
	queue  []core.Event // events that the OSD gets after the current one

	store    *mem.Store
	diskHeld bool          // nothing becomes durable
	submits  []core.Submit // transactions waiting to become durable

	atlas   *atlas            // the osdmaps of the monitors
	mons    string            // how the monitors behave, as set by the "monitors" command
	asked   map[int]core.Call // the OSD's pending requests, by number
	numbers int               // number of the most recent request in asked
	beacons *wire.BeaconReply // reply to beacons; if nil, beacons stay pending like other requests
	beacon  string            // the last beacon, as shown

	pings  map[osdmap.OSDID]string // set by the "osd" command; an OSD without an entry replies to pings
	paths  map[string]string       // like pings, but keyed by OSD and class, such as "osd.1 data"
	misses map[osdmap.OSDID]bool   // OSDs that cannot reach the ports of osd.0

	roundTrips map[osdmap.OSDID]time.Duration // of the OSDs that reply to pings late

	hasKey  bool                 // the OSD has a key
	tickets map[string]*core.Who // by sender
	auth    wire.AuthNews        // auth updates included in beacon replies

	reqs core.Request            // id of the last request that the OSD has received
	who  map[core.Request]string // descriptions of received requests, for the trace
}

func newPlay(t *testing.T) *play {
	p := &play{t: t, atlas: newAtlas(t, 6, 2), store: mem.New(mem.Config{Stepped: true, Size: 1 << 40}), asked: map[int]core.Call{},
		pings: map[osdmap.OSDID]string{}, paths: map[string]string{}, misses: map[osdmap.OSDID]bool{}, tickets: map[string]*core.Who{}, who: map[core.Request]string{}}
	p.roundTrips = map[osdmap.OSDID]time.Duration{}
	return p
}

// begin starts an incarnation of the OSD.
func (p *play) begin(seed uint64) {
	var mons []core.Dest
	for _, name := range []string{"mon.a", "mon.b", "mon.c"} {
		e, _ := wire.ParseEntity(name)
		mons = append(mons, core.Dest{Peer: core.Peer{Entity: e}})
	}
	p.timers, p.queue, p.submits, p.asked, p.diskHeld = nil, nil, nil, map[int]core.Call{}, false
	p.core = New(Config{ID: 0, FSID: testFSID, Seed: seed, Mons: mons, Addrs: addrs(0), Moved: p.moved, HasKey: p.hasKey})
	p.step(core.StoreStats{Stats: p.store.Stats()})
}

// step passes an event to the OSD, followed by all the events that result from it.
func (p *play) step(ev core.Event) {
	p.queue = append(p.queue, ev)
	for len(p.queue) > 0 {
		ev := p.queue[0]
		p.queue = p.queue[1:]
		for _, e := range p.core.Step(core.Time{Mono: p.now, Wall: osdmap.UnixMilli(p.now / time.Millisecond)}, ev) {
			p.effect(e)
		}
	}
}

// put queues an event for the OSD to handle after the current event.
func (p *play) put(ev core.Event) { p.queue = append(p.queue, ev) }

func (p *play) effect(e core.Effect) {
	switch e := e.(type) {
	case core.Call:
		if e.Token.PG == (osdmap.PGID{}) {
			p.call(e)
		}
	case core.Send:
		if m, ok := e.Body.(*wire.Maps); ok {
			p.show("sends %v run %d the changes %d to %d", e.To.Entity, e.To.GID, m.Newest-osdmap.Epoch(len(m.Changes))+1, m.Newest)
		}
	case core.Reply:
		p.show("%s: answered %s", p.who[e.To], reply(e.Body, e.Bulk))
	case core.Fail:
		p.show("%s: refused: %v", p.who[e.To], e.Err)
	case core.Drop:
		p.show("%s: dropped", p.who[e.To])
	case core.Submit:
		p.submits = append(p.submits, e)
		p.showSuper(e)
		if !p.diskHeld {
			p.commit()
		}
	case core.Read:
		p.put(core.ReadDone{Token: e.Token, Result: e.Do(p.store)})
	case core.Continue:
		p.put(e)
	case core.SetTimer:
		p.timers = append(p.timers, timer{e.At + p.late, e.Key})
	case core.Rename:
		p.gid = e.GID
		p.show("begins a new run")
	case core.Ready:
		p.moved = false
		p.show("is ready")
	case core.Exit:
		p.show("ends: %v", e.Err)
	case core.Recycle, core.Hurry:
	case core.Demand:
		p.show("keys are demanded of daemons: %v, of clients: %v", e.OSDs, e.Clients)
	case core.Log:
		if e.Level >= core.Info && (p.pgs || !strings.HasPrefix(e.Message, "pg ")) {
			p.show("log: %s %v", e.Message, e.Args)
		}
	default:
		p.t.Fatalf("effect %T", e)
	}
}

// showSuper shows the superblock, if a transaction writes it.
func (p *play) showSuper(e core.Submit) {
	for _, op := range e.Txn.Ops {
		if op.Key == superKey {
			var s superblock
			if err := wire.ParseBody(op.Data[1:], &s, true); err != nil {
				p.t.Fatal(err)
			}
			p.show("stores superblock: maps %d to %d, %d gids", s.Base, s.Newest, len(s.GIDs))
		}
	}
}

// commit makes all submitted transactions durable.
func (p *play) commit() {
	submits := p.submits
	p.submits = nil
	for _, s := range submits {
		if err := p.store.Submit(s.Txn, func(err error) { p.put(core.Durable{Token: s.Token, Err: err}) }); err != nil {
			p.t.Fatal(err)
		}
	}
	p.store.Commit(len(submits))
}

// reply describes a reply from the OSD.
func reply(body any, bulk []byte) string {
	switch b := body.(type) {
	case *wire.GetMapsReply:
		return fmt.Sprintf("%d changes, oldest %d, newest %d", len(b.Changes), b.Oldest, b.Newest)
	case *wire.CommandReply:
		var n Numbers
		if err := json.Unmarshal(bulk, &n); err != nil {
			return err.Error()
		}
		return fmt.Sprintf("%d operations, %d bytes; %d done, %d refused", n.Ops, n.Bytes, n.Done, n.Refused)
	}
	return fmt.Sprintf("%T", body)
}

// at advances the clock to the given time.
func (p *play) at(s string) {
	until := p.duration(s)
	for {
		i := -1
		for j, t := range p.timers {
			if t.at <= until && (i < 0 || t.at < p.timers[i].at) {
				i = j
			}
		}
		if i < 0 {
			break
		}
		t := p.timers[i]
		p.timers = slices.Delete(p.timers, i, i+1)
		p.now = max(p.now, t.at)
		if ev, ok := t.key.(core.Answered); ok {
			p.step(ev)
		} else {
			p.step(core.Fired{Key: t.key})
		}
	}
	p.now = until
}

// show adds a line to the trace.
func (p *play) show(format string, args ...any) {
	fmt.Fprintf(&p.trace, "%6v  %s\n", p.now, fmt.Sprintf(format, args...))
}
