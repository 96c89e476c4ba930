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
	if c.maps.tip == nil || e <= c.maps.mentioned {
		return
	}
	c.maps.mentioned = e
	c.maps.fetch.again = 0
	if from != nil && from.Entity.Kind() == wire.OSD {
		c.maps.fetch.from = from
	}
	c.fetchMaps()
}

// noteEpochOf calls noteEpoch with the epoch in a message and its sender.
func (c *Core) noteEpochOf(who core.Peer, e osdmap.Epoch) {
	if e > c.maps.mentioned {
		from := c.sender(who)
		c.noteEpoch(e, &from)
	}
}

// fetchMaps requests missing osdmaps, one request at a time.
func (c *Core) fetchMaps() {
	f := &c.maps.fetch
	if f.busy || c.maps.tip.Map().Epoch() >= c.maps.mentioned || !c.now.After(f.again) {
		return
	}
	c.askMaps()
}

// askMaps requests the osdmaps after the newest one here, even if no newer epoch was mentioned.
func (c *Core) askMaps() {
	f := &c.maps.fetch
	if f.busy {
		return
	}
	ask := &wire.GetMaps{After: c.maps.tip.Map().Epoch(), Mons: c.mons.version}
	if f.epoch > 0 {
		ask = &wire.GetMaps{Whole: true, Epoch: f.epoch, Offset: uint64(len(f.whole)), Mons: c.mons.version}
	}
	f.busy = true
	ours := c.maps.tip.Map().Modified()
	then := func(a core.Answered) { f.busy = false; c.gotMaps(a, ours) }
	if f.from == nil || f.epoch > 0 {
		c.mons.ask(wire.TypeGetMaps, ask, fetchTimeout, then)
		return
	}
	c.call(core.Send{To: *f.from, Class: wire.Control, Type: wire.TypeGetMaps, Body: ask, Reserved: true}, fetchTimeout, then)
}

// gotMaps handles the answer to askMaps. ours is when the newest map here was made, at the time of the request.
func (c *Core) gotMaps(a core.Answered, ours osdmap.UnixMilli) {
	f := &c.maps.fetch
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
		if f.misses++; r.Newest >= c.maps.mentioned {
			f.misses = 0
		}
		if f.misses >= maxMisses {
			f.misses, c.maps.mentioned = 0, c.maps.tip.Map().Epoch()
		}
	}
	c.maps.mentioned = max(c.maps.mentioned, r.Newest)
	tip := c.maps.tip.Map().Epoch()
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
		c.take(r.Changes, a.From)
	}
	if f.epoch == 0 && c.maps.tip.Map().Epoch() == tip {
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
	f := &c.maps.fetch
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
	if m.Epoch() > c.maps.tip.Map().Epoch() {
		c.jump(m, whole)
	}
}

// serveMaps answers a request for osdmaps with those in force.
func (c *Core) serveMaps(req core.Received, ask *wire.GetMaps) {
	newest := c.epoch()
	if newest == 0 {
		c.fail(req.Request, wire.Busy.Errorf("osd.%d has no map yet", int32(c.cfg.ID)))
		return
	}
	h := &c.maps.hist
	r := &wire.GetMapsReply{Oldest: min(h.oldest()+1, newest), Newest: newest}
	if !ask.Whole {
		r.Changes, r.Made = h.after(ask.After, newest, maxChangeBytes), h.made(ask.After)
		c.reply(req.Request, r, nil)
		return
	}
	e := ask.Epoch
	if e == 0 {
		e = newest
	}
	whole, err := c.wholeMap(e)
	if err != nil {
		c.fail(req.Request, wire.NotFound.Errorf("%v", err))
		return
	}
	r.Epoch, r.Size = e, uint64(len(whole))
	from := min(ask.Offset, r.Size)
	c.reply(req.Request, r, whole[from:min(from+maxChangeBytes, r.Size)])
}

// wholeMap returns an encoded osdmap. It caches the last one, because peers request a map in parts.
func (c *Core) wholeMap(e osdmap.Epoch) ([]byte, error) {
	if c.encoded.epoch == e {
		return c.encoded.bytes, nil
	}
	m, err := c.mapOf(e)
	if err != nil {
		return nil, err
	}
	b, err := m.Encode()
	if err == nil {
		c.encoded.epoch, c.encoded.bytes = e, b
	}
	return b, err
}

// mapOf returns the osdmap of an epoch, if it is stored and in force.
func (c *Core) mapOf(e osdmap.Epoch) (*osdmap.Map, error) {
	if e == c.epoch() {
		return c.cur.Map(), nil
	}
	if e > c.epoch() {
		e = c.epoch() + 1<<20 // not in force yet: return an error, as for an unknown epoch
	}
	return c.maps.hist.at(e)
}

// inform sends a peer with an older osdmap the changes that it lacks, each once (protocol 3.3).
func (c *Core) inform(who core.Peer, has osdmap.Epoch) {
	newest := c.epoch()
	if has == 0 || has >= newest {
		return
	}
	sent := max(has, c.informed[who])
	if sent >= newest {
		return
	}
	changes := c.maps.hist.after(sent, newest, maxChangeBytes)
	if len(changes) == 0 {
		return // the changes were deleted: the peer has to request a whole map
	}
	if len(c.informed) > 4096 {
		clear(c.informed) // bounds its size: some peers get changes a second time
	}
	c.informed[who] = sent + osdmap.Epoch(len(changes))
	c.emit(core.Send{To: c.sender(who), Class: wire.Control, Type: wire.TypeMaps, Epoch: newest, Reserved: true,
		Body: &wire.Maps{Oldest: c.maps.hist.oldest() + 1, Newest: newest, Changes: changes, Made: c.maps.hist.made(sent)}})
}
