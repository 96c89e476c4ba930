package osd

import (
	"errors"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/mapsync"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// fetcher fetches newer osdmaps, and passes them to maps. Usually it requests changes, from the peer that mentioned a newer epoch, or from a monitor.
// If the changes were deleted, it requests a whole map from a monitor, in parts.
type fetcher struct {
	*env
	mons     *monitors
	maps     *maps
	onAnswer func() // called after each answer that is not an error

	follower mapsync.Follower
	busy     bool          // a request has no answer yet
	from     *core.Dest    // peer that mentioned a newer epoch; nil: ask a monitor
	again    time.Duration // earliest time of the next request, after a failure
	polled   time.Duration // when poll last asked a monitor
	asked    bool          // since the OSD began to join, a monitor has answered with its newest epoch
	outdated outdated

	takeNewest bool // the oldest whole map was refused: fetch the newest one
	refused    bool // the log says that the monitors refuse this OSD
}

// maxMisses is the number of misses after which the OSD assumes that the mentioned epoch does not exist.
const maxMisses = 20

const (
	fetchTimeout = 2 * time.Second
	fetchPause   = 100 * time.Millisecond // after a request that brought no newer osdmap
	pollEvery    = 500 * time.Millisecond // interval of requests for osdmaps while the OSD is not up
)

// isBehind reports whether an epoch was mentioned that has not been received.
func (f *fetcher) isBehind() bool { return f.maps.newest().Epoch() < f.follower.Mentioned() }

// isCurrent reports whether a monitor has confirmed that the newest osdmap is in force here.
func (f *fetcher) isCurrent() bool {
	return f.asked && f.epoch() > 0 && f.epoch() >= f.follower.Mentioned()
}

// needsTicks reports whether the fetcher has work at every tick.
func (f *fetcher) needsTicks() bool { return f.outdated.since != 0 || f.isBehind() }

// fall makes isCurrent false until a monitor has answered again. It is called when the OSD was marked down.
func (f *fetcher) fall() { f.asked = false }

// noteEpoch records that an epoch exists, and a peer that has it, and fetches newer osdmaps. from is nil if a monitor has it.
func (f *fetcher) noteEpoch(e osdmap.Epoch, from *core.Dest) {
	if f.cur == nil || e <= f.follower.Mentioned() {
		return
	}
	f.follower.Mention(e)
	f.again = 0
	if from != nil && from.Entity.Kind() == wire.OSD {
		f.from = from
	}
	f.askIfBehind()
}

// noteEpochOf calls noteEpoch with the epoch in a message and its sender.
func (f *fetcher) noteEpochOf(who core.Peer, e osdmap.Epoch) {
	if e > f.follower.Mentioned() {
		from := f.sender(who)
		f.noteEpoch(e, &from)
	}
}

// noteDone calls noteEpoch if an answer from a monitor names the epoch that has carried out the request.
func (f *fetcher) noteDone(a core.Answered) {
	if done, ok := a.Body.(*wire.Done); ok {
		f.noteEpoch(done.Epoch, nil)
	}
}

// hinted handles a monitor's hint that there is a newer osdmap or monmap.
func (f *fetcher) hinted(b *wire.MapHint) {
	if b.Epoch >= f.epoch() { // otherwise the monitors have an old state, or the sender lags behind
		f.mons.prefer(b.Leader)
	}
	f.again = 0
	f.noteEpoch(b.Epoch, nil)
	if b.Mons > f.mons.version && f.cur != nil {
		f.ask() // the answer has the new monmap
	}
	f.askIfBehind()
}

// pushed handles changes that a peer has sent without a request.
func (f *fetcher) pushed(from core.Peer, b *wire.Maps) {
	if from.Entity.Kind() == wire.Client {
		return // clients make no maps
	}
	if mapsync.Continues(f.cfg.Atlas, f.maps.newest(), b) {
		f.maps.take(b.Changes, from)
	}
	f.noteEpochOf(from, b.Newest)
}

// poll requests osdmaps from time to time, even if no newer epoch was mentioned.
func (f *fetcher) poll() {
	if f.now.Mono-f.polled >= pollEvery {
		f.polled = f.now.Mono
		f.ask()
	}
}

// askIfBehind requests missing osdmaps, one request at a time.
func (f *fetcher) askIfBehind() {
	if f.busy || !f.isBehind() || !f.now.After(f.again) {
		return
	}
	f.ask()
}

// ask requests the osdmaps after the newest one here, even if no newer epoch was mentioned.
func (f *fetcher) ask() {
	if f.busy {
		return
	}
	ask := f.follower.Request(f.maps.newest().Epoch(), f.mons.version)
	f.busy = true
	ours := f.maps.newest().Modified()
	then := func(a core.Answered) { f.busy = false; f.answered(a, ours) }
	if f.from == nil || ask.Whole {
		f.mons.ask(wire.TypeGetMaps, ask, fetchTimeout, then)
		return
	}
	f.call(core.Send{To: *f.from, Class: wire.Control, Type: wire.TypeGetMaps, Body: ask, Reserved: true}, fetchTimeout, then)
}

// answered handles the answer to ask. ours is when the newest map here was made, at the time of the request.
func (f *fetcher) answered(a core.Answered, ours osdmap.UnixMilli) {
	r, ok := a.Body.(*wire.GetMapsReply)
	if !ok {
		f.failed(a)
		return
	}
	if a.From.Entity.Kind() == wire.Mon {
		f.noteMonitor(a.From, r, ours)
		f.mons.update(&r.Monmap)
		if r.Newest >= f.follower.Mentioned() {
			f.follower.Hit()
		} else {
			f.follower.Miss(f.maps.newest().Epoch(), maxMisses)
		}
	}
	f.follower.Mention(r.Newest)
	tip := f.maps.newest().Epoch()
	switch {
	case f.follower.FetchesWhole():
		f.addPart(r, a.Bulk)
	case tip == 0 && r.Newest > 0 || mapsync.Trimmed(r, tip):
		// Start from the oldest map that others still have, because PGs compute their past intervals from old maps.
		first := max(1, r.Oldest-1)
		if f.takeNewest {
			first = r.Newest
		}
		f.from = nil
		f.follower.BeginWhole(first)
	case !mapsync.SameHistory(r.Made, ours):
		if a.From.Entity.Kind() != wire.Mon { // reportOutdated logs it for monitors
			f.log(core.Warn, "changes do not follow our map: not taken", "peer", a.From.Entity, "epoch", tip)
		}
	default:
		f.maps.take(r.Changes, a.From)
	}
	if !f.follower.FetchesWhole() && f.maps.newest().Epoch() == tip {
		f.from = nil // the peer had no newer map
		f.again = f.now.Mono + fetchPause
		if f.outdated.logged {
			f.again = f.now.Mono + pollEvery // they may stay like this until an operator recovers them
		}
	}
	f.askIfBehind()
	f.onAnswer()
}

// failed handles a request that has no osdmaps as its answer. The next one goes to a monitor, after a pause.
func (f *fetcher) failed(a core.Answered) {
	if e := (*wire.Error)(nil); errors.As(a.Err, &e) && (e.Keys || e.Code == wire.NoAccess) && !f.refused {
		f.refused = true
		f.log(core.Warn, "refused, because this OSD has no valid key: see zeph-osd run --help", "peer", a.From.Entity, "err", e)
	}
	f.takeNewest = f.follower.FetchesWhole() && refusal(a.Err)
	f.follower.EndWhole()
	f.from, f.again = nil, f.now.Mono+fetchPause
}

// addPart adds a part to the whole map, and uses the map when it is complete.
func (f *fetcher) addPart(r *wire.GetMapsReply, part []byte) {
	whole, err := f.follower.AddPart(r, part)
	if err != nil { // the next request starts again
		f.log(core.Error, "bad map", "err", err)
	}
	if whole == nil {
		return
	}
	m, err := f.cfg.Atlas.Decode(whole)
	if err != nil {
		f.log(core.Error, "bad map", "err", err)
		return
	}
	if m.FSID() != f.super.FSID {
		f.exit(wire.WrongCluster.Errorf("osd.%d belongs to cluster %v, the monitors' is %v", int32(f.cfg.ID), f.super.FSID, m.FSID()))
		return
	}
	if m.Epoch() > f.maps.newest().Epoch() {
		f.maps.jump(m, whole)
	}
}
