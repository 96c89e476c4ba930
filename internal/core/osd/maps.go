package osd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/mapsync"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// maps holds the OSD's osdmaps. Each map is received, then persisted, then activated:
//
//	received ──▶ tip ──store──▶ durable ──▶ env.cur ──▶ each PG, epoch by epoch
//
// The OSD never acts on an osdmap until it is durable locally (protocol 3.1). Every PG processes every epoch, but may
// briefly lag a few epochs behind cur; see Core.catchUp.
type maps struct {
	*env
	gaps      *gaps
	onDurable func(upTo osdmap.Epoch) // called once received maps are durable, so that advance can activate them

	hist   *mapsync.History   // all maps up to tip
	tip    *placement.Table   // newest received map
	coming []*placement.Table // maps newer than cur, up to and including tip, that are not durable yet
	recent []*placement.Table // maps that some PG has not processed yet; the last one is cur

	needed   osdmap.Epoch // oldest epoch that some OSD may still need, according to the leader
	trimming bool         // a trim transaction is in flight
}

// newest returns the newest received map. It may not be active yet.
func (ms *maps) newest() *osdmap.Map { return ms.tip.Map() }

// oldest returns the epoch of the oldest stored map.
func (ms *maps) oldest() osdmap.Epoch { return ms.hist.Base().Epoch() }

// restore loads the osdmaps that were read from the store and activates the newest one. The slowest argument is the
// epoch of the local PG that is furthest behind.
func (ms *maps) restore(w *written, slowest osdmap.Epoch) error {
	hist, err := w.decode(ms.cfg.Atlas, ms.super.FSID)
	if err != nil {
		return err
	}
	ms.hist = hist
	var table *placement.Table
	walk := hist.Each(min(slowest, hist.Epoch()), func(m *osdmap.Map) bool {
		if table == nil {
			table, err = ms.cfg.Atlas.Table(m)
		} else {
			table, err = ms.cfg.Atlas.Next(table, m)
		}
		ms.recent = append(ms.recent, table)
		return err == nil
	})
	ms.tip, ms.cur = table, table
	return cmp.Or(walk, err)
}

const maxTakenOps = 256 // maximum number of store operations per transaction in take

// take applies incremental changes to the newest osdmap and persists them. It skips changes that have already been
// applied and stops at a gap in the epochs, leaving the missing changes to be fetched later.
func (ms *maps) take(changes [][]byte, who core.Peer) {
	if ms.hist.Contradicts(changes) {
		ms.badChange(who, mapsync.ErrDiverged)
		return
	}
	t := new(store.Txn)
	for step, err := range mapsync.Apply(ms.cfg.Atlas, ms.newest(), changes) {
		var table *placement.Table
		if err == nil {
			table, err = ms.cfg.Atlas.Next(ms.tip, step.Map)
		}
		if err != nil {
			ms.badChange(who, err)
			break
		}
		ms.tip, ms.coming = table, append(ms.coming, table)
		ms.hist.Add(step)
		putBytes(t, changeKey(step.Map.Epoch()), step.Change)
		if len(t.Ops) >= maxTakenOps {
			break
		}
	}
	if len(t.Ops) > 0 {
		ms.store(t)
	}
}

// badChange handles an error from mapsync.Apply. If a monitor sends a change that does not apply to the newest local
// osdmap, the monitors' map history has diverged from this OSD's. The OSD then exits, because continuing could corrupt
// data.
func (ms *maps) badChange(who core.Peer, err error) {
	switch {
	case errors.Is(err, osdmap.ErrEpochGap): // not a problem: the missing changes will be fetched
	case errors.Is(err, mapsync.ErrUnreadable), errors.Is(err, mapsync.ErrDiverged):
		ms.log(core.Warn, "bad map", "peer", who.Entity, "err", err)
	default:
		ms.log(core.Error, "an osdmap change does not apply", "peer", who.Entity, "err", err)
		if who.Entity.Kind() == wire.Mon {
			ms.exit(fmt.Errorf("osd.%d: the change from %v does not apply to osdmap %d: %w", int32(ms.cfg.ID), who.Entity, ms.newest().Epoch(), err))
		}
	}
}

// jump skips ahead to a full osdmap from a monitor, when the changes leading up to it have been trimmed everywhere.
// proven is set if the monitor has shown that the map descends from the newest local one.
func (ms *maps) jump(m *osdmap.Map, encoded []byte, proven bool) {
	table, err := ms.cfg.Atlas.Table(m)
	if err != nil {
		ms.log(core.Error, "bad map", "err", err)
		return
	}
	if ms.newest().Epoch() > 0 {
		ms.log(core.Warn, "skipping trimmed osdmaps", "epoch", ms.newest().Epoch(), "next", m.Epoch())
	}
	t := new(store.Txn)
	putBytes(t, wholeKey(m.Epoch()), encoded)
	ms.gaps.skip(t, ms.newest(), m, proven)
	forget(t, ms.hist, ms.hist.Epoch())
	ms.tip, ms.coming = table, append(ms.coming, table)
	ms.hist = mapsync.NewHistory(ms.cfg.Atlas, m)
	ms.store(t)
}

// store submits a transaction with new osdmaps, which are activated once it is durable.
func (ms *maps) store(t *store.Txn) {
	ms.putSuper(t)
	upTo := ms.hist.Epoch()
	ms.disk.Hurry(ms.now.Mono)
	ms.submit(t, func() { ms.onDurable(upTo) })
}

// putSuper updates the superblock with the history's epoch range and adds it to a transaction.
func (ms *maps) putSuper(t *store.Txn) {
	ms.super.Base, ms.super.Newest = ms.oldest(), ms.hist.Epoch()
	ms.super.Requires = ms.newest().Requires()
	ms.super.put(t)
}

// advance activates the next received osdmap if its epoch is at most upTo, and reports whether it did. upTo must be
// durable.
func (ms *maps) advance(upTo osdmap.Epoch) bool {
	if len(ms.coming) == 0 || ms.coming[0].Map().Epoch() > upTo {
		return false
	}
	ms.cur, ms.coming = ms.coming[0], ms.coming[1:]
	ms.recent = append(ms.recent, ms.cur)
	return true
}

// since returns the osdmaps from epoch e through the current epoch. Only maps that some PG has yet to process are
// available.
func (ms *maps) since(e osdmap.Epoch) []*placement.Table {
	i, _ := slices.BinarySearchFunc(ms.recent, e, func(t *placement.Table, e osdmap.Epoch) int { return cmp.Compare(t.Map().Epoch(), e) })
	return ms.recent[i:]
}

// dropProcessed frees the placement tables of all osdmaps older than the current one. Every PG must already have
// processed those maps.
func (ms *maps) dropProcessed() { ms.recent = ms.recent[max(0, len(ms.recent)-1):] }

// replay passes new PGs their mappings in the osdmaps before t, from their pools' creation on. It reconstructs each map
// once, holds no more than two, and skips the epochs in which none of a PG's intervals can start or end.
func (ms *maps) replay(pgs []*localPG, t *placement.Table) error {
	ids, pools := make([]osdmap.PGID, len(pgs)), make([]osdmap.Pool, len(pgs))
	from, to := t.Map().Epoch(), t.Map().Epoch()
	for i, s := range pgs {
		ids[i] = s.id
		pools[i], _ = t.Map().Pool(s.id.Pool)
		from = min(from, max(pools[i].Created, ms.oldest()))
	}
	if from == to {
		return nil // the pools were created in this epoch, which is the usual case
	}
	var failed error
	var prev *osdmap.Map
	tracker, replayed := placement.NewTracker(ids), make([]osdmap.Epoch, len(pgs))
	err := ms.hist.Each(from, func(m *osdmap.Map) bool {
		var mp *placement.Mapper
		if mp, failed = ms.cfg.Atlas.Mapper(m); failed != nil {
			return false
		}
		tracker.Advance(mp, func(i int, before, after placement.Mapping) {
			if replayed[i] != 0 && replayed[i] != prev.Epoch() { // an interval is closed with its last map
				pgs[i].pg.Replay(pools[i], pg.View{Map: prev, Mapping: before})
			}
			replayed[i] = m.Epoch()
			if m.Epoch() < to {
				pgs[i].pg.Replay(pools[i], pg.View{Map: m, Mapping: after})
			}
		})
		prev = m
		return m.Epoch() < to
	})
	return cmp.Or(err, failed)
}

// noteNeeded records the oldest epoch that some OSD may still need, according to the leader.
func (ms *maps) noteNeeded(e osdmap.Epoch) { ms.needed = max(ms.needed, e) }

// trimAt is how many obsolete osdmaps must accumulate before trim deletes them. Trims are batched because each one has
// to write a full map.
const trimAt = 64

// trim deletes osdmaps that no OSD needs anymore (protocol 3.4). The slowest argument is the last epoch that all local
// PGs have processed.
func (ms *maps) trim(slowest osdmap.Epoch) {
	to := min(ms.needed, slowest)
	if ms.trimming || to < ms.oldest()+trimAt {
		return
	}
	to = min(to, ms.oldest()+store.MaxTxnOps/4)
	short, err := ms.hist.From(to)
	var whole []byte
	if err == nil {
		whole, err = short.Base().Encode()
	}
	if err != nil {
		ms.exit(fmt.Errorf("osd.%d: trim maps: %w", int32(ms.cfg.ID), err))
		return
	}
	t := new(store.Txn)
	forget(t, ms.hist, to)
	putBytes(t, wholeKey(to), whole)
	ms.hist, ms.trimming = short, true
	ms.putSuper(t)
	ms.submit(t, func() { ms.trimming = false })
}

// forget adds operations to t that delete the stored osdmaps of h up to the given epoch. It stops early once t is half
// full.
func forget(t *store.Txn, h *mapsync.History, upTo osdmap.Epoch) {
	if h.Epoch() == 0 {
		return
	}
	t.Remove(wholeKey(h.Base().Epoch()))
	for e := h.Oldest(); e <= min(h.Epoch(), upTo) && len(t.Ops) < store.MaxTxnOps/2; e++ {
		t.Remove(changeKey(e))
	}
}
