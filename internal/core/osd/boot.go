package osd

import (
	"errors"
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// The phases of an OSD:
//
//	loading ──▶ joining ──▶ noting ──▶ booting ──▶ up ──▶ stopping ──▶ gone
//	              ▲ has the newest map  gid stored  osdmap has the gid  │
//	              └────── the osdmap has it down, or with another gid ──┘
//
// An OSD whose store was moved or copied stays in the joining phase until its earlier incarnation can no longer be
// serving from the original store (see the moved type).
//
// An OSD persists each gid (incarnation id) before using it. It keeps a list that holds its most recent gid to appear
// in an osdmap, and every gid that it has generated since. The leader monitor uses this list to distinguish a restarted
// store from a copy of that store (protocol 1.3).

// lifecycle takes the OSD through its phases, from joining to graceful shutdown.
type lifecycle struct {
	*env
	mons  *monitors
	fetch *fetcher
	beats *heartbeats

	servedAlone func() []wire.PG // see Core.servedAlone

	rand      *core.Rand    // generates new gids
	booting   bool          // a Boot request is in flight
	bootAgain time.Duration // earliest time of the next Boot request
	bootWhy   string        // the last logged reason for a failed Boot
	falls     falls
	moved     *moved // nil if the store was not moved, or once the OSD has been marked up
	ready     bool   // core.Ready has been emitted
}

func newLifecycle(e *env, mons *monitors, fetch *fetcher, beats *heartbeats) *lifecycle {
	l := &lifecycle{env: e, mons: mons, fetch: fetch, beats: beats, rand: core.RandFor(e.cfg.Seed, e.cfg.ID.String()+"/gid")}
	if e.cfg.Moved {
		l.moved = &moved{env: e, mons: mons, onConfirmed: l.joinIfCurrent}
	}
	return l
}

// join enters the joining phase once the store has been read.
func (l *lifecycle) join() {
	if l.moved != nil {
		l.moved.noteLease(l.cur.Map())
	}
	l.phase = joining
	l.fetch.ask()
	if l.epoch() == 0 {
		l.announce()
	}
}

// tick requests osdmaps and tries to boot while the OSD is not up.
func (l *lifecycle) tick() {
	if l.phase != up {
		l.fetch.poll()
		l.boot()
	}
}

// announce tells the monitors that a new OSD is about to boot, so that OSDs that start together can be marked up in the
// same epoch (protocol 14.7). Losing the message is harmless.
func (l *lifecycle) announce() {
	ask := &wire.Boot{OSD: l.cfg.ID, GID: l.gid, Store: l.super.Store, Waits: "it has just started"}
	l.mons.ask(wire.TypeBoot, ask, time.Second, func(core.Answered) {})
}

// newRun picks a random gid for a new incarnation.
func (l *lifecycle) newRun() {
	for l.gid = 0; l.gid == 0; {
		l.gid = wire.GID(l.rand.Uint64())
	}
}

// joinIfCurrent persists the gid and boots, once a monitor has confirmed that this OSD has the newest osdmap.
func (l *lifecycle) joinIfCurrent() {
	if l.phase != joining || !l.fetch.isCurrent() {
		return
	}
	if l.moved != nil {
		l.moved.endEarlierRun()
		if l.moved.mayServeElsewhere() {
			return
		}
	}
	l.phase = noting
	gid := l.gid
	l.super.GIDs = append(l.super.GIDs, gid)
	t := new(store.Txn)
	l.super.put(t)
	announce := func() {
		if l.phase != noting {
			return
		}
		l.emit(core.Rename{GID: gid})
		l.phase, l.bootAgain = booting, 0
		l.beats.listen()
		l.boot()
	}
	l.submit(t, announce)
}

const bootTimeout = 10 * time.Second

// boot asks the monitors to mark the OSD up, unless the OSD must still wait before booting. It is called repeatedly
// until an osdmap shows the OSD as up.
func (l *lifecycle) boot() {
	if l.phase != booting || l.booting || !l.now.After(l.bootAgain) {
		return
	}
	if why := l.whyWait(); why != "" {
		l.reportWait(why)
		return
	}
	l.booting = true
	gid := l.gid
	ask := &wire.Boot{
		OSD: l.cfg.ID, GID: gid, Store: l.super.Store, GIDs: l.runs(), Addrs: l.cfg.Addrs,
		Location: l.cfg.Location, Weight: l.cfg.Weight, ZeroWeight: l.cfg.ZeroWeight, Class: l.cfg.Class, Size: l.stats.Size,
		Epoch: l.epoch(), Software: l.cfg.Software, Protocol: l.cfg.Protocol, Host: l.cfg.Host,
	}
	if l.isSuperseded() {
		ask.Alone = l.servedAlone()
	}
	l.mons.ask(wire.TypeBoot, ask, bootTimeout, func(a core.Answered) {
		l.booting = false
		if l.phase != booting || l.gid != gid {
			return
		}
		if a.Err != nil {
			l.notBooted(a.Err)
			return
		}
		l.bootAgain = l.now.Mono + time.Second
		l.fetch.noteDone(a)
	})
}

// notBooted handles a failed Boot request. The OSD retries shortly, or exits if the monitors have rejected it
// permanently.
func (l *lifecycle) notBooted(err error) {
	l.bootAgain = l.now.Mono + 500*time.Millisecond
	if refusal(err) {
		l.exit(fmt.Errorf("osd.%d, store %v: the monitors rejected its request to be marked up: %w", int32(l.cfg.ID), l.super.Store, err))
		return
	}
	if e := (*wire.Error)(nil); errors.As(err, &e) && e.Text != l.bootWhy {
		l.bootWhy = e.Text
		l.log(core.Warn, "not booted yet", "err", err)
	}
}

// transition describes how a new osdmap affects this incarnation of the OSD.
type transition uint8

const (
	unchanged  transition = iota
	markedUp              // the OSD was marked up and has entered the up phase
	markedDown            // this incarnation was marked down; the caller must call the fall method
)

// noteOwnState checks this OSD's entry in a new osdmap. It detects whether the OSD has been marked up or down, and
// discards old gids (incarnation ids) that are no longer needed.
func (l *lifecycle) noteOwnState(m *osdmap.Map) transition {
	o, known := m.OSD(l.cfg.ID)
	is := known && o.Up && l.gid != 0 && wire.GID(o.GID) == l.gid
	if known {
		l.forgetGIDs(wire.GID(o.GID))
	}
	if l.moved != nil {
		l.moved.noteLease(m)
	}
	switch {
	case is && l.phase == booting:
		l.phase, l.moved, l.bootWhy = up, nil, ""
		l.log(core.Info, "osd is up", "epoch", m.Epoch())
		if !l.ready {
			l.ready = true
			l.emit(core.Ready{})
		}
		return markedUp
	case !is && (l.phase == noting || l.phase == booting) && known && wire.GID(o.GID) == l.gid:
		l.cfg.Rare.Sometimes("osd is marked down before it knows that it was up")
		return markedDown // the monitors marked this gid up and then down again, and a gid is never reused
	case !is && l.phase == up:
		l.cfg.Rare.Sometimes("osd is marked down while it runs")
		l.log(core.Warn, "marked down in the osdmap while still running", "epoch", m.Epoch(), "up", known && o.Up)
		return markedDown
	}
	return unchanged
}

// fall ends an incarnation that was marked down. The OSD picks a new gid and rejoins (protocol 1.4).
func (l *lifecycle) fall() {
	l.phase = joining
	l.newRun()
	l.falls.add(l.now.Mono)
}

// forgetGIDs removes from the superblock the gids that precede seen, which is this OSD's gid in the osdmap. The
// superblock is persisted together with the next osdmap.
func (l *lifecycle) forgetGIDs(seen wire.GID) {
	for i, g := range l.super.GIDs {
		if g == seen {
			l.super.GIDs = append([]wire.GID(nil), l.super.GIDs[i:]...)
			return
		}
	}
}
