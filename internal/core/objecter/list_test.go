package objecter

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// TestListPoolAcrossSplits lists a pool whose PGs split before the OSD sees a request, or while its reply is in flight.
// The client learns of a split before the reply, after it, or only when the OSD rejects its next request.
func TestListPoolAcrossSplits(t *testing.T) {
	t.Parallel()
	for seed := range uint64(30) {
		p := newPlay(t)
		l := &listing{play: p, rand: rand.New(rand.NewPCG(seed, 0))}
		pool, _ := p.maps[p.newest()].Pool(1)
		var want []string
		for i := range 200 {
			o := placement.Object{Name: fmt.Sprint("object", i)}
			l.keys = append(l.keys, store.Key{Pool: 1, Hash: o.Hash(&pool), Name: o.Name})
		}
		slices.SortFunc(l.keys, store.Key.Compare)
		for _, k := range l.keys {
			want = append(want, k.Name)
		}
		var got []string
		for page := (&wire.ListReply{More: true}); page.More && len(got) <= len(want); {
			page = l.page(page.Next)
			for _, o := range page.Objects {
				got = append(got, o.Name)
			}
		}
		if !slices.Equal(got, want) || l.splitAt == 0 {
			t.Fatalf("seed %d, last split in epoch %d: listed %d objects, want each of the %d once, in order",
				seed, l.splitAt, len(got), len(want))
		}
	}
}

// A map from stale monitors can be missing a split, and still have an epoch that the OSD accepts.
func TestListingContinuesWhereTheOSDStopped(t *testing.T) {
	t.Parallel()
	pg := osdmap.PGID{Pool: 1}
	_, end := store.SpanOf(pg, 8).Bounds()
	next := wire.Cursor{Hash: end.Hash}
	for _, pgNum := range []uint32{1, 2, 8} {
		if page := continued(wire.ListReply{Next: next}, wire.Cursor{}, store.SpanOf(pg, pgNum)); !page.More || page.Next != next {
			t.Errorf("with %d PGs in the client's map: %+v, want more from %+v", pgNum, page, next)
		}
	}
	beyond := wire.Cursor{Hash: end.Hash, Name: "a"}
	if page := continued(wire.ListReply{Next: next}, beyond, store.SpanOf(pg, 2)); !page.More || page.Next != beyond {
		t.Errorf("the cursor went from %+v back to %+v", beyond, page.Next)
	}
}

// listing simulates the monitors and OSDs for a client that lists pool 1.
type listing struct {
	*play
	rand    *rand.Rand
	keys    []store.Key // in the store's order
	splitAt osdmap.Epoch
}

// page returns the result of one ListPool.
func (l *listing) page(from wire.Cursor) *wire.ListReply {
	events := []core.Event{ListPool{Token: l.token("list"), Pool: Pool{ID: 1}, From: from, Max: 7}}
	for ; ; events = events[1:] {
		if len(events) == 0 { // advance time and fire the timer, because the client may be waiting to retry
			l.now.Mono += 20 * time.Millisecond
			events = append(events, core.Fired{Key: Timer{}})
		}
		for _, e := range l.o.Step(l.now, events[0]) {
			switch e := e.(type) {
			case Done:
				if e.Err != nil {
					l.t.Fatal(e.Err)
				}
				return e.Body.(*wire.ListReply)
			case core.Call:
				if e.Type == wire.TypeGetMaps {
					l.calls[e.Token.N] = e
					events = slices.Insert(events, 1, core.Event(l.mapsFor(e.Token.N, l.newest())))
					continue
				}
				events = append(events, l.maybeSplit()...)
				reply := l.serve(&e)
				events = append(append(events, l.maybeSplit()...), reply)
			}
		}
	}
}

// maybeSplit sometimes raises pg_num, and sometimes returns a map hint about it for the client.
func (l *listing) maybeSplit() []core.Event {
	pool, _ := l.maps[l.newest()].Pool(1)
	if pool.PGNum > 100 || l.rand.IntN(6) > 0 {
		return nil
	}
	pool.PGNum += 1 + l.rand.Uint32N(pool.PGNum)
	l.change(func(c *osdmap.Change) { c.Pools, c.Require = []osdmap.Pool{pool}, osdmap.FeatureSplit })
	if l.splitAt = l.newest(); l.rand.IntN(2) == 0 {
		return nil
	}
	hint := &wire.MapHint{Epoch: l.newest()}
	return []core.Event{core.Received{From: core.Peer{Entity: entity("mon.b")}, Type: wire.TypeMapHint, Body: hint}}
}

// serve replies to a list request as an OSD with the newest map would.
func (l *listing) serve(c *core.Call) core.Answered {
	ev := core.Answered{Token: c.Token, From: c.To.Peer, Epoch: l.newest()}
	if c.Epoch < l.splitAt {
		ev.Err = wire.WrongPrimary.Errorf("")
		return ev
	}
	ask, reply := c.Body.(*wire.List), &wire.ListReply{}
	pool, _ := l.maps[l.newest()].Pool(1)
	span := store.SpanOf(osdmap.PGID(ask.PG), pool.PGNum)
	for _, k := range l.keys {
		if !span.Has(k) || k.Compare(store.Key{Pool: 1, Hash: ask.From.Hash, Name: ask.From.Name}) < 0 {
			continue
		}
		if len(reply.Objects) == int(ask.Max) {
			reply.More, reply.Next = true, wire.Cursor{Hash: k.Hash, Name: k.Name}
			break
		}
		reply.Objects = append(reply.Objects, wire.Listed{Name: k.Name})
	}
	ev.Body = reply
	return ev
}
