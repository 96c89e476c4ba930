package osd

import (
	"errors"
	"fmt"
	"math"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// loaded holds the metadata that the OSD reads from its store at startup: everything except the objects.
type loaded struct {
	super superblock
	maps  written
	pgs   []stored
	gaps  pg.Gaps
	kept  []byte // the cluster's settings, encoded; nil if none are stored
	err   error
}

// load starts the OSD by reading the superblock, osdmaps and PGs from the store.
func (c *Core) load() {
	c.phase = loading
	c.read(func(r store.Reader) any { return readAtStart(r) }, func(result any) { c.finishStaged(result.(*loaded)) })
	c.setTick(c.now.Next(tickEvery))
}

// finishStaged completes the changes to PGs that a crash has interrupted, and then continues startup (protocol 5.18).
// A PG whose change the store rejects stays unreadable, so it is rebuilt like a corrupt one.
func (c *Core) finishStaged(l *loaded) {
	if l.err != nil || c.checkStore(&l.super) != nil { // never write to another OSD's store
		c.loaded(l)
		return
	}
	unfinished := false
	for _, s := range l.pgs {
		chain := new(store.Chain)
		for _, t := range s.image.Unfinished {
			unfinished, t.Chain = true, chain
			c.space.AddSubmitted(t)
			c.emit(core.Submit{Token: c.token(), Txn: t})
		}
	}
	if !unfinished {
		c.loaded(l)
		return
	}
	c.cfg.Rare.Sometimes("osd finishes a staged change")
	l.pgs = nil // or every log would be in memory twice
	c.submit(new(store.Txn), func() {
		c.read(func(r store.Reader) any { return readAtStart(r) }, func(result any) { c.loaded(result.(*loaded)) })
	})
}

func readAtStart(r store.Reader) *loaded {
	l := &loaded{}
	if l.super, l.err = readSuper(r); l.err != nil {
		return l
	}
	if l.maps, l.err = readHistory(r, &l.super); l.err != nil {
		return l
	}
	l.gaps = readGaps(r, l.super.Newest)
	l.kept, _ = readAll(r, settingsKey) // ignore errors: missing or corrupt settings are rewritten later
	if l.pgs, l.err = readPGs(r); l.err != nil {
		l.err = fmt.Errorf("cannot start because the store is corrupt: %w; to abandon the store, run zeph osd replace %d --yes "+
			"and mkfs a new one (if PGs are waiting for this OSD, first run zeph osd lost %[2]d --yes)", l.err, int32(l.super.ID))
	}
	return l
}

// stored is a PG that was read from the store at startup.
type stored struct {
	image *pg.Image
}

// readPGs reads the infos and logs of all PGs. For a corrupt PG, the error is recorded in that PG's image and the other
// PGs are still used (see begin). readPGs itself fails, and the OSD does not start, if the PG list is unreadable or the
// store has failed.
func readPGs(r store.Reader) ([]stored, error) {
	ids, err := r.PGs()
	if err != nil {
		return nil, err
	}
	list := make([]stored, len(ids))
	for i, id := range ids {
		list[i].image = pg.ReadImage(r, id)
		if err := list[i].image.Err; errors.Is(err, store.ErrDead) {
			return nil, err
		}
	}
	return list, nil
}

// loaded continues startup with the result of load.
func (c *Core) loaded(l *loaded) {
	if l.err != nil {
		c.exit(fmt.Errorf("osd.%d: %w", int32(c.cfg.ID), l.err))
		return
	}
	if err := c.checkStore(&l.super); err != nil {
		c.exit(err)
		return
	}
	c.super, c.settings.kept, c.gaps.record = l.super, l.kept, l.gaps
	if err := c.begin(l); err != nil {
		c.exit(fmt.Errorf("osd.%d: %w", int32(c.cfg.ID), err))
		return
	}
	c.log(core.Info, "osd starting", "epoch", c.epoch(), "pgs", len(l.pgs))
	c.life.join()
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

// begin restores the osdmaps and PGs that were read from the store. Each PG continues from the last epoch that it had
// processed.
func (c *Core) begin(l *loaded) error {
	slowest := osdmap.Epoch(math.MaxUint32)
	for _, s := range l.pgs {
		if s.image.Err == nil {
			slowest = min(slowest, s.image.Info.Epoch)
		}
	}
	if err := c.maps.restore(&l.maps, slowest); err != nil {
		return err
	}
	c.scale.IsLarge = core.IsLarge(c.cur.Map())
	c.life.newRun()
	var damaged []osdmap.PGID
	for _, s := range l.pgs {
		switch _, known := c.cur.Map().Pool(s.image.PG.Pool); {
		case s.image.Err == nil:
			c.open(s.image)
			s.image.Log, s.image.Dups, s.image.Missing = nil, nil, nil // the PG may have made copies
		case known:
			c.log(core.Error, "corrupt pg: it will be rebuilt from its other replicas", "pg", s.image.PG, "epoch", c.epoch(), "err", s.image.Err)
			damaged = append(damaged, c.splitCorrupt(s.image.Span)...)
		default:
			c.log(core.Error, "corrupt pg in a deleted pool: its data remains in the store", "pg", s.image.PG, "epoch", c.epoch(), "err", s.image.Err)
		}
	}
	for _, t := range c.maps.since(0) {
		c.reshape(t)
	}
	c.create(damaged, c.cur, true)
	c.catchUpSome()
	return nil
}

// open adds a PG that was read from the store.
func (c *Core) open(image *pg.Image) {
	at := image.Info.Epoch
	s := c.addPG(image.PG, at)
	base := pg.View{}
	if tables := c.maps.since(at); len(tables) > 0 && tables[0].Map().Epoch() == at {
		base = view(tables[0], image.PG)
	}
	c.feed(s, pg.Open{Image: image, Base: base})
}
