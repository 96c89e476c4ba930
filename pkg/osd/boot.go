package osd

import (
	"errors"
	"fmt"
	"time"

	"zeph/pkg/core"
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
// An OSD whose store was moved stays in phase joining until the earlier run cannot serve any more (see moved).
//
// An OSD stores its gid before it uses it, and keeps all gids since the last one that it saw in an osdmap. From this list the leader can tell whether
// the same store was started again, or a copy of it (protocol 1.3).

// lifecycle takes the OSD through its phases, from joining to its goodbye.
type lifecycle struct {
	*env
	mons  *monitors
	fetch *fetcher
	beats *heartbeats

	rand      *core.Rand    // for new gids
	booting   bool          // a Boot request was sent, and not answered yet
	bootAgain time.Duration // earliest time of the next Boot request
	bootWhy   string        // last logged reason for which a Boot failed
	falls     falls
	moved     *moved // nil: the store was not moved, or the OSD has been up since
	ready     bool   // core.Ready was emitted
}

func newLifecycle(e *env, mons *monitors, fetch *fetcher, beats *heartbeats) *lifecycle {
	l := &lifecycle{env: e, mons: mons, fetch: fetch, beats: beats, rand: core.RandFor(e.cfg.Seed, e.cfg.ID.String()+"/gid")}
	if e.cfg.Moved {
		l.moved = &moved{env: e, mons: mons, onConfirmed: l.joinIfCurrent}
	}
	return l
}

// join begins phase joining, after the store was read.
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

// tick requests osdmaps and tries to boot, while the OSD is not up.
func (l *lifecycle) tick() {
	if l.phase != up {
		l.fetch.poll()
		l.boot()
	}
}

// announce tells the monitors that a new OSD is about to boot. So those that join together can come up in one epoch (protocol 14.7). If the
// message is lost, nothing else changes.
func (l *lifecycle) announce() {
	ask := &wire.Boot{OSD: l.cfg.ID, GID: l.gid, Store: l.super.Store, Waits: "it has just started"}
	l.mons.ask(wire.TypeBoot, ask, time.Second, func(core.Answered) {})
}

// newRun chooses a random gid for a new run.
func (l *lifecycle) newRun() {
	for l.gid = 0; l.gid == 0; {
		l.gid = wire.GID(l.rand.Uint64())
	}
}

// joinIfCurrent stores the gid and boots, once a monitor has confirmed that this OSD has the newest osdmap.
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

// boot asks the monitors to mark the OSD up, unless it has to wait. It is called until an osdmap has the OSD up.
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
		Epoch: l.epoch(), Software: l.cfg.Software, Host: l.cfg.Host,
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

// notBooted handles an error in answer to Boot: the OSD tries again soon, or ends if the monitors refused it for good.
func (l *lifecycle) notBooted(err error) {
	l.bootAgain = l.now.Mono + 500*time.Millisecond
	if refusal(err) {
		l.exit(fmt.Errorf("osd.%d, store %v: the monitors refuse to mark it up: %w", int32(l.cfg.ID), l.super.Store, err))
		return
	}
	if e := (*wire.Error)(nil); errors.As(err, &e) && e.Text != l.bootWhy {
		l.bootWhy = e.Text
		l.log(core.Warn, "not booted yet", "err", err)
	}
}

// transition is what a new osdmap means for this run of the OSD.
type transition uint8

const (
	unchanged  transition = iota
	markedUp              // the phase is up now
	markedDown            // the run has ended; the caller has to call fall
)

// noteOwnState handles the state of this OSD in a new osdmap: it was marked up or down, or old gids are not needed any more.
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
		return markedDown // the osdmap had this run up before, and a gid is used only once
	case !is && l.phase == up:
		l.cfg.Rare.Sometimes("osd is marked down while it runs")
		l.log(core.Warn, "marked down in the osdmap, though it runs", "epoch", m.Epoch(), "up", known && o.Up)
		return markedDown
	}
	return unchanged
}

// fall ends a run that was marked down. The OSD chooses a new gid, and joins again (protocol 1.4).
func (l *lifecycle) fall() {
	l.phase = joining
	l.newRun()
	l.falls.add(l.now.Mono)
}

// forgetGIDs drops the gids before the one in the osdmap. The change is stored together with the next osdmap.
func (l *lifecycle) forgetGIDs(seen wire.GID) {
	for i, g := range l.super.GIDs {
		if g == seen {
			l.super.GIDs = append([]wire.GID(nil), l.super.GIDs[i:]...)
			return
		}
	}
}
