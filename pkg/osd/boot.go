package osd

import (
	"errors"
	"fmt"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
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

// loaded is the content of the store, as read at the start, without the objects.
type loaded struct {
	super superblock
	maps  written
	pgs   []stored
	kept  []byte // the cluster's settings, encoded; nil: none are stored
	err   error
}

// load starts the OSD. It reads superblock, osdmaps and PGs from the store.
func (c *Core) load() {
	c.phase = loading
	c.read(func(r store.Reader) any { return readAtStart(r) }, func(result any) { c.loaded(result.(*loaded)) })
	c.setTick(c.now.Next(tickEvery))
}

func readAtStart(r store.Reader) *loaded {
	l := &loaded{}
	if l.super, l.err = readSuper(r); l.err != nil {
		return l
	}
	if l.maps, l.err = readHistory(r, &l.super); l.err != nil {
		return l
	}
	l.kept, _ = readAll(r, settingsKey) // if they are missing or damaged, they are written again
	if l.pgs, l.err = readPGs(r); l.err != nil {
		l.err = fmt.Errorf("the store is damaged, so the OSD does not serve: %w; to give the store up: zeph osd lost, then mkfs a new one", l.err)
	}
	return l
}

// loaded continues the start with the result of load.
func (c *Core) loaded(l *loaded) {
	if l.err != nil {
		c.exit(fmt.Errorf("osd.%d: %w", int32(c.cfg.ID), l.err))
		return
	}
	if err := c.checkStore(&l.super); err != nil {
		c.exit(err)
		return
	}
	c.super, c.kept = l.super, l.kept
	if err := c.begin(l); err != nil {
		c.exit(fmt.Errorf("osd.%d: %w", int32(c.cfg.ID), err))
		return
	}
	c.log(core.Info, "osd starts", "epoch", c.epoch(), "pgs", len(l.pgs))
	if c.moved != nil {
		c.moved.noteLease(c.cur.Map())
	}
	c.phase = joining
	c.fetch.ask()
	if c.epoch() == 0 {
		c.announce()
	}
}

// announce tells the monitors that a new OSD is about to boot. So those that join together can come up in one epoch (protocol 14.7). If the
// message is lost, nothing else changes.
func (c *Core) announce() {
	ask := &wire.Boot{OSD: c.cfg.ID, GID: c.gid, Store: c.super.Store, Waits: "it has just started"}
	c.mons.ask(wire.TypeBoot, ask, time.Second, func(core.Answered) {})
}

// checkStore returns an error if the store belongs to another OSD or cluster.
func (c *Core) checkStore(s *superblock) error {
	switch {
	case s.ID != c.cfg.ID:
		return fmt.Errorf("osd.%d: the store belongs to osd.%d", int32(c.cfg.ID), int32(s.ID))
	case !c.cfg.FSID.IsZero() && s.FSID != c.cfg.FSID:
		return wire.WrongCluster.Errorf("osd.%d: the store belongs to cluster %v, expected %v", int32(c.cfg.ID), s.FSID, c.cfg.FSID)
	}
	return nil
}

// newGID returns a random gid for a new run.
func (c *Core) newGID() wire.GID {
	for {
		if gid := wire.GID(c.rand.Uint64()); gid != 0 {
			return gid
		}
	}
}

// joinIfCurrent stores the gid and boots, once a monitor has confirmed that this OSD has the newest osdmap.
func (c *Core) joinIfCurrent() {
	if c.phase != joining || !c.fetch.isCurrent() {
		return
	}
	c.endEarlierRun()
	if c.mayServeElsewhere() {
		return
	}
	c.phase = noting
	gid := c.gid
	c.super.GIDs = append(c.super.GIDs, gid)
	t := new(store.Txn)
	c.super.put(t)
	announce := func() {
		if c.phase != noting {
			return
		}
		c.emit(core.Rename{GID: gid})
		c.phase, c.bootAgain = booting, 0
		c.beats.listen()
		c.boot()
	}
	c.submit(t, announce)
}

const bootTimeout = 10 * time.Second

// boot asks the monitors to mark the OSD up, unless it has to wait. It is called until an osdmap has the OSD up.
func (c *Core) boot() {
	if c.phase != booting || c.booting || !c.now.After(c.bootAgain) {
		return
	}
	if why := c.whyWait(); why != "" {
		c.reportWait(why)
		return
	}
	c.booting = true
	gid := c.gid
	ask := &wire.Boot{
		OSD: c.cfg.ID, GID: gid, Store: c.super.Store, GIDs: c.runs(), Addrs: c.cfg.Addrs,
		Location: c.cfg.Location, Weight: c.cfg.Weight, Class: c.cfg.Class, Size: c.stats.Size,
		Epoch: c.epoch(), Software: c.cfg.Software, Host: c.cfg.Host,
	}
	c.mons.ask(wire.TypeBoot, ask, bootTimeout, func(a core.Answered) {
		c.booting = false
		if c.phase != booting || c.gid != gid {
			return
		}
		if a.Err != nil {
			c.notBooted(a.Err)
			return
		}
		c.bootAgain = c.now.Mono + time.Second
		c.fetch.noteDone(a)
	})
}

// notBooted handles an error in answer to Boot: the OSD tries again soon, or ends if the monitors refused it for good.
func (c *Core) notBooted(err error) {
	c.bootAgain = c.now.Mono + 500*time.Millisecond
	if refusal(err) {
		c.exit(fmt.Errorf("osd.%d, store %v: the monitors refuse to mark it up: %w", int32(c.cfg.ID), c.super.Store, err))
		return
	}
	if e := (*wire.Error)(nil); errors.As(err, &e) && e.Text != c.bootWhy {
		c.bootWhy = e.Text
		c.log(core.Warn, "not booted yet", "err", err)
	}
}

// noteOwnState handles the state of this OSD in a new osdmap: it was marked up or down, or old gids are not needed any more.
func (c *Core) noteOwnState(m *osdmap.Map) {
	o, known := m.OSD(c.cfg.ID)
	is := known && o.Up && c.gid != 0 && wire.GID(o.GID) == c.gid
	if known {
		c.forgetGIDs(wire.GID(o.GID))
	}
	if c.moved != nil {
		c.moved.noteLease(m)
	}
	switch {
	case is && c.phase == booting:
		c.phase, c.moved = up, nil
		c.log(core.Info, "osd is up", "epoch", m.Epoch())
		if !c.ready {
			c.ready = true
			c.emit(core.Ready{})
		}
		c.rise()
	case !is && (c.phase == noting || c.phase == booting) && known && wire.GID(o.GID) == c.gid:
		c.cfg.Rare.Sometimes("osd is marked down before it knows that it was up")
		c.fall() // the osdmap had this run up before, and a gid is used only once
	case !is && c.phase == up:
		c.cfg.Rare.Sometimes("osd is marked down while it runs")
		c.log(core.Warn, "marked down in the osdmap, though it runs", "epoch", m.Epoch(), "up", known && o.Up)
		c.fall()
	}
}

// rise starts pings and beacons after the OSD was marked up.
func (c *Core) rise() {
	c.beacons.next, c.bootWhy = c.now.Mono, ""
	c.beats.rise()
	c.beacon()
}

// fall handles that the OSD was marked down although it runs. Each PG processes the new epochs, and so begins the interval in which this OSD is not a
// member. Then the OSD chooses a new gid, and joins again (protocol 1.4).
func (c *Core) fall() {
	c.catchUpAll()
	c.waiting.dropAll()
	c.phase = joining
	c.fetch.fall()
	c.gid = c.newGID()
	for _, s := range c.pgs.order {
		c.feed(s, pg.NewGID{GID: c.gid})
	}
	c.beats.fall()
	c.falls.add(c.now.Mono)
	c.beacons = beacons{sent: map[osdmap.PGID]sentStat{}, config: c.beacons.config}
	c.asks.fall()
}

// forgetGIDs drops the gids before the one in the osdmap. The change is stored together with the next osdmap.
func (c *Core) forgetGIDs(seen wire.GID) {
	for i, g := range c.super.GIDs {
		if g == seen {
			c.super.GIDs = append([]wire.GID(nil), c.super.GIDs[i:]...)
			return
		}
	}
}
