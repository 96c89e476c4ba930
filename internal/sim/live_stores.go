package sim

import (
	"time"

	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// BreakListings plants a bug that makes every PG look empty to its OSDs.
func (l *Live) BreakListings() {
	l.run.c.osds[0].w.readerOf = func(s *mem.Store) store.Reader { return unlisted{s} }
}

type unlisted struct{ store.Reader }

func (unlisted) List(_, _ store.Key, _ int) ([]store.Item, bool, error) { return nil, false, nil }

// RestartWithOrphans restarts an OSD as if its store had objects outside any PG. Only its reports change.
func (l *Live) RestartWithOrphans(osd int, orphans ...wire.Orphans) {
	c := l.run.c
	if c.orphans == nil {
		c.orphans = make(map[int][]wire.Orphans)
	}
	c.orphans[osd] = orphans
	c.osds[osd].Crash(false)
	c.osds[osd].Start()
}

// RestartWithMemoryFor restarts an OSD as if its memory allowed only this many PGs. Only its reports change.
func (l *Live) RestartWithMemoryFor(osd int, pgs uint32) {
	c := l.run.c
	if c.maxPGs == nil {
		c.maxPGs = make(map[int]uint32)
	}
	c.maxPGs[osd] = pgs
	c.osds[osd].Crash(false)
	c.osds[osd].Start()
}

// RestartFromOldCopy copies an OSD's store, restarts the OSD, and a while later starts it from the copy instead.
func (l *Live) RestartFromOldCopy(osd int) {
	o := l.run.c.osds[osd]
	copied := o.Store().Clone()
	o.Crash(false)
	o.Start()
	l.Advance(l.Now() + 3*time.Second)
	o.Crash(false)
	o.disk.store, o.disk.stale = copied, true
	o.Start()
}
