package osd

import (
	"errors"
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// gaps maintains the OSD's record of the epochs that it has skipped, which decides whether PGs may remove data that
// became obsolete in those epochs (protocol 11.5).
type gaps struct {
	*env
	pgs      *pgSet
	onChange func() // called once a release is durable

	record pg.Gaps // shared with the PGs
}

var gapsKey = store.Key{Name: "gaps"}

const gapsVersion = 1

// readGaps reads the record. If it is unreadable, no gap up to the newest stored epoch counts as proven.
func readGaps(r store.Reader, newest osdmap.Epoch) (g pg.Gaps) {
	b, err := readAll(r, gapsKey)
	if errors.Is(err, store.ErrNotFound) {
		return g
	}
	if err != nil || len(b) == 0 || b[0] != gapsVersion || wire.ParseBody(b[1:], &g, false) != nil {
		return pg.Gaps{Unproven: newest}
	}
	return g
}

// skip records in t that the OSD goes from one map directly to a later one. A pool leaves a map only by being removed,
// so if the later map is proven to descend from the earlier, each pool that it no longer has was removed.
func (g *gaps) skip(t *store.Txn, from, to *osdmap.Map, proven bool) {
	if from.Epoch() == 0 {
		return // a new OSD has nothing to remove
	}
	if !proven {
		g.record.Unproven = to.Epoch()
	}
	g.forgetUnused()
	for p := range from.Pools() {
		if _, exists := to.Pool(p.ID); proven && !exists {
			g.record.Removed = append(g.record.Removed, p.ID)
		}
		for _, s := range from.Snaps(p.ID) {
			if !proven && !to.HasSnap(p.ID, s.ID) {
				g.record.Snaps = append(g.record.Snaps, s)
			}
		}
	}
	g.put(t)
}

// forgetUnused bounds the record by dropping the pools of which no replica is left.
func (g *gaps) forgetUnused() {
	isUnused := func(pool osdmap.PoolID) bool {
		i, _ := g.pgs.find(osdmap.PGID{Pool: pool})
		return i == len(g.pgs.order) || g.pgs.order[i].id.Pool != pool
	}
	g.record.Removed = slices.DeleteFunc(g.record.Removed, isUnused)
	g.record.Snaps = slices.DeleteFunc(g.record.Snaps, func(s osdmap.Snap) bool { return isUnused(s.Pool) })
}

func (g *gaps) put(t *store.Txn) {
	putBytes(t, gapsKey, wire.AppendBody([]byte{gapsVersion}, &g.record))
}

// kept returns the PGs that keep obsolete data because its removal is not proven.
func (g *gaps) kept() (ids []osdmap.PGID) {
	for _, s := range g.pgs.order {
		if s.pg.IsKept() {
			ids = append(ids, s.id)
		}
	}
	return ids
}

// Release is the reply to the commands "osd kept" and "osd release".
type Release struct {
	OSD      osdmap.OSDID  `json:"osd"`
	PGs      []osdmap.PGID `json:"pgs"`      // PGs with obsolete data whose removal is not proven
	Released bool          `json:"released"` // the OSD is now removing that data
}

// release lists the PGs that keep obsolete data. If remove is set, it also starts the removal of that data.
func (g *gaps) release(remove bool, reply func(any)) {
	kept := g.kept()
	r := &Release{OSD: g.cfg.ID, PGs: append([]osdmap.PGID{}, kept...)}
	if !remove || len(kept) == 0 {
		reply(r)
		return
	}
	g.forgetUnused()
	for _, id := range kept {
		if !g.cur.Map().HasPG(id) && !slices.Contains(g.record.Removed, id.Pool) {
			g.record.Removed = append(g.record.Removed, id.Pool)
		}
	}
	g.record.Unproven, g.record.Snaps = 0, nil
	g.log(core.Warn, "an operator has released the kept data", "pgs", len(kept))
	t := new(store.Txn)
	g.put(t)
	g.submit(t, func() {
		g.onChange()
		r.Released = true
		reply(r)
	})
}
