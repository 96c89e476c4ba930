package osd

import (
	"errors"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// fetching is the state of fetching newer osdmaps. Usually the OSD requests changes, from the peer that mentioned a newer epoch, or from a monitor.
// If the changes were deleted, it requests a whole map from a monitor, in parts.
type fetching struct {
	mentioned osdmap.Epoch // newest epoch that any message mentioned

	busy  bool          // a request has no answer yet
	from  *core.Dest    // peer that mentioned a newer epoch; nil: ask a monitor
	again time.Duration // earliest time of the next request, after a failure
	asked bool          // since the OSD began to join, a monitor has answered with its newest epoch
	whole []byte        // received parts of the whole map
	epoch osdmap.Epoch  // epoch of the whole map; 0: none is being fetched

	takeNewest bool // the oldest whole map was refused: fetch the newest one
	refused    bool // the log says that the monitors refuse this OSD
	misses     int  // number of answers in a row from monitors that do not have the mentioned epoch
}

// maxMisses is the number of misses after which the OSD assumes that the mentioned epoch does not exist.
const maxMisses = 20

const fetchTimeout = 2 * time.Second

// noteEpoch records that an epoch exists, and a peer that has it, and fetches newer osdmaps. from is nil if a monitor has it.
func (c *Core) noteEpoch(e osdmap.Epoch, from *core.Dest) {
	if c.cur == nil || e <= c.fetch.mentioned {
		return
	}
	c.fetch.mentioned = e
	c.fetch.again = 0
	if from != nil && from.Entity.Kind() == wire.OSD {
		c.fetch.from = from
	}
	c.fetchMaps()
}

// noteEpochOf calls noteEpoch with the epoch in a message and its sender.
func (c *Core) noteEpochOf(who core.Peer, e osdmap.Epoch) {
	if e > c.fetch.mentioned {
		from := c.sender(who)
		c.noteEpoch(e, &from)
	}
}

// fetchMaps requests missing osdmaps, one request at a time.
func (c *Core) fetchMaps() {
	f := &c.fetch
	if f.busy || c.maps.newest().Epoch() >= c.fetch.mentioned || !c.now.After(f.again) {
		return
	}
	c.askMaps()
}

// askMaps requests the osdmaps after the newest one here, even if no newer epoch was mentioned.
func (c *Core) askMaps() {
	f := &c.fetch
	if f.busy {
		return
	}
	ask := &wire.GetMaps{After: c.maps.newest().Epoch(), Mons: c.mons.version}
	if f.epoch > 0 {
		ask = &wire.GetMaps{Whole: true, Epoch: f.epoch, Offset: uint64(len(f.whole)), Mons: c.mons.version}
	}
	f.busy = true
	ours := c.maps.newest().Modified()
	then := func(a core.Answered) { f.busy = false; c.gotMaps(a, ours) }
	if f.from == nil || f.epoch > 0 {
		c.mons.ask(wire.TypeGetMaps, ask, fetchTimeout, then)
		return
	}
	c.call(core.Send{To: *f.from, Class: wire.Control, Type: wire.TypeGetMaps, Body: ask, Reserved: true}, fetchTimeout, then)
}

// gotMaps handles the answer to askMaps. ours is when the newest map here was made, at the time of the request.
func (c *Core) gotMaps(a core.Answered, ours osdmap.UnixMilli) {
	f := &c.fetch
	r, ok := a.Body.(*wire.GetMapsReply)
	if !ok {
		if e := (*wire.Error)(nil); errors.As(a.Err, &e) && (e.Keys || e.Code == wire.NoAccess) && !f.refused {
			f.refused = true
			c.log(core.Warn, "refused, because this OSD has no valid key: see zeph-osd run --help", "peer", a.From.Entity, "err", e)
		}
		f.takeNewest = f.epoch > 0 && refusal(a.Err)
		f.from, f.whole, f.epoch = nil, nil, 0
		f.again = c.now.Mono + 100*time.Millisecond
		return
	}
	if a.From.Entity.Kind() == wire.Mon {
		c.noteMonitor(a.From, r, ours)
		c.mons.update(&r.Monmap)
		if f.misses++; r.Newest >= c.fetch.mentioned {
			f.misses = 0
		}
		if f.misses >= maxMisses {
			f.misses, c.fetch.mentioned = 0, c.maps.newest().Epoch()
		}
	}
	c.fetch.mentioned = max(c.fetch.mentioned, r.Newest)
	tip := c.maps.newest().Epoch()
	switch {
	case f.epoch > 0:
		c.gotPart(r, a.Bulk)
	case tip == 0 && r.Newest > 0 || r.Oldest > tip+1:
		// Start from the oldest map that others still have, because PGs compute their past intervals from old maps.
		f.from, f.whole, f.epoch = nil, nil, max(1, r.Oldest-1)
		if f.takeNewest {
			f.epoch = r.Newest
		}
	case r.Made != 0 && r.Made != ours:
		if a.From.Entity.Kind() != wire.Mon { // reportOutdated logs it for monitors
			c.log(core.Warn, "changes do not follow our map: not taken", "peer", a.From.Entity, "epoch", tip)
		}
	default:
		c.maps.take(r.Changes, a.From)
	}
	if f.epoch == 0 && c.maps.newest().Epoch() == tip {
		f.from = nil // the peer had no newer map
		f.again = c.now.Mono + 100*time.Millisecond
		if c.outdated.logged {
			f.again = c.now.Mono + pollEvery // they may stay like this until an operator recovers them
		}
	}
	c.fetchMaps()
	c.joinIfCurrent()
}

// gotPart adds a part to the whole map, and uses the map when it is complete.
func (c *Core) gotPart(r *wire.GetMapsReply, part []byte) {
	f := &c.fetch
	if r.Epoch != f.epoch || len(part) == 0 {
		f.whole, f.epoch = nil, 0
		return
	}
	f.whole = append(f.whole, part...)
	if uint64(len(f.whole)) < r.Size && len(f.whole) < osdmap.MaxEncodedBytes {
		return
	}
	whole := f.whole
	f.whole, f.epoch = nil, 0
	m, err := c.cfg.Atlas.Decode(whole)
	if err != nil {
		c.log(core.Error, "bad map", "err", err)
		return
	}
	if m.FSID() != c.super.FSID {
		c.exit(wire.WrongCluster.Errorf("osd.%d belongs to cluster %v, the monitors' is %v", int32(c.cfg.ID), c.super.FSID, m.FSID()))
		return
	}
	if m.Epoch() > c.maps.newest().Epoch() {
		c.maps.jump(m, whole)
	}
}
