package osd

import (
	"errors"
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mapsync"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// fetcher fetches newer osdmaps and passes them to the maps component. It normally requests incremental changes, either
// from the peer whose message carried a newer epoch or from a monitor. If those changes have been trimmed, it fetches a
// full map from a monitor, in parts.
type fetcher struct {
	*env
	mons     *monitors
	maps     *maps
	onAnswer func() // called after each successful reply

	follower mapsync.Follower
	busy     bool          // a request is in flight
	from     *core.Dest    // peer that mentioned a newer epoch; if nil, ask a monitor
	again    time.Duration // earliest time to retry after a failure
	polled   time.Duration // when poll last asked a monitor
	asked    bool          // a monitor has reported its newest epoch since the OSD entered the joining phase
	outdated outdated

	takeNewest bool // the request for the oldest full map was rejected, so fetch the newest full map instead
	refused    bool // an authentication failure has already been logged
}

// maxMisses limits how long the OSD tries to fetch an epoch that it has seen in a message. After this many consecutive
// replies from monitors that do not have the epoch, the OSD concludes that the epoch does not exist.
const maxMisses = 20

const (
	fetchTimeout = 2 * time.Second
	fetchPause   = 100 * time.Millisecond // delay after a request that returned no newer osdmap
	pollEvery    = 500 * time.Millisecond // polling interval for osdmaps while the OSD is not up
)

// isBehind reports whether a peer's message has carried an epoch whose osdmap this OSD has not received yet.
func (f *fetcher) isBehind() bool { return f.maps.newest().Epoch() < f.follower.Mentioned() }

// isCurrent reports whether a monitor has confirmed that this OSD is using the newest osdmap.
func (f *fetcher) isCurrent() bool {
	return f.asked && f.epoch() > 0 && f.epoch() >= f.follower.Mentioned()
}

// needsTicks reports whether the fetcher has work at every tick.
func (f *fetcher) needsTicks() bool { return f.outdated.since != 0 || f.isBehind() }

// fall is called when the OSD is marked down. It makes isCurrent return false until a monitor replies again.
func (f *fetcher) fall() { f.asked = false }

// noteEpoch records that a peer has the osdmap of epoch e, and fetches any maps that are missing locally. The from
// argument is nil if the peer is a monitor.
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

// noteEpochOf calls noteEpoch with a received message's epoch and sender.
func (f *fetcher) noteEpochOf(who core.Peer, e osdmap.Epoch) {
	if e > f.follower.Mentioned() {
		from := f.sender(who)
		f.noteEpoch(e, &from)
	}
}

// noteDone calls noteEpoch if a monitor's reply names the epoch in which the request took effect.
func (f *fetcher) noteDone(a core.Answered) {
	if done, ok := a.Body.(*wire.Done); ok {
		f.noteEpoch(done.Epoch, nil)
	}
}

// hinted handles a monitor's notification that there is a newer osdmap or monmap.
func (f *fetcher) hinted(b *wire.MapHint) {
	if b.Epoch >= f.epoch() { // ignore the leader named in an outdated hint, because its sender may be stale
		f.mons.prefer(b.Leader)
	}
	f.again = 0
	f.noteEpoch(b.Epoch, nil)
	if b.Mons > f.mons.version && f.cur != nil {
		f.ask() // the reply carries the new monmap
	}
	f.askIfBehind()
}

// pushed handles unsolicited osdmap changes from a peer.
func (f *fetcher) pushed(from core.Peer, b *wire.Maps) {
	if from.Entity.Kind() == wire.Client {
		return // clients are not a source of maps
	}
	if f.maps.hist.Admits(b) {
		f.maps.take(b.Changes, from)
	}
	f.noteEpochOf(from, b.Newest)
}

// poll requests osdmaps periodically, even if no peer has mentioned a newer epoch.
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

// ask requests any osdmaps newer than the latest local one, whether or not a peer has mentioned them.
func (f *fetcher) ask() {
	if f.busy {
		return
	}
	ours := f.maps.newest()
	ask := f.follower.Request(ours.Epoch(), f.mons.version)
	ask.After = ours.Epoch() // also for a full map, whose reply must show its descent
	ask.Made, ask.Digest = ours.Modified(), f.maps.hist.DigestAt(ours.Epoch())
	f.busy = true
	then := func(a core.Answered) { f.busy = false; f.answered(a, ask) }
	if f.from == nil || ask.Whole {
		f.mons.ask(wire.TypeGetMaps, ask, fetchTimeout, then)
		return
	}
	f.call(core.Send{To: *f.from, Class: wire.Control, Type: wire.TypeGetMaps, Body: ask, Reserved: true}, fetchTimeout, then)
}

// answered handles the reply to a request, which names the osdmap that was newest locally when it was sent.
func (f *fetcher) answered(a core.Answered, ask *wire.GetMaps) {
	ours := mapsync.Identity{Made: ask.Made, Digest: ask.Digest}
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
	case !ours.Fits(r):
		f.follower.EndWhole()
		if a.From.Entity.Kind() != wire.Mon { // for monitors, reportOutdated logs the mismatch
			f.log(core.Warn, "ignoring osdmap changes that do not follow the local map", "peer", a.From.Entity, "epoch", tip)
		}
	case f.follower.FetchesWhole() && ask.After != tip:
		f.follower.EndWhole() // changes have arrived meanwhile, and the reply says nothing about their history
	case f.follower.FetchesWhole():
		f.addPart(a.From, r, a.Bulk)
	case (tip == 0 && r.Newest > 0) || mapsync.Trimmed(r, tip):
		// Start from the oldest map that is still available, because PGs compute their past intervals from old maps.
		first := max(1, r.Oldest-1)
		if f.takeNewest {
			first = r.Newest
		}
		f.from = nil
		f.follower.BeginWhole(first)
	default:
		f.maps.take(r.Changes, a.From)
	}
	if !f.follower.FetchesWhole() && f.maps.newest().Epoch() == tip {
		f.from = nil // the peer had no newer map
		f.again = f.now.Mono + fetchPause
		if f.outdated.logged {
			f.again = f.now.Mono + pollEvery // poll slowly: the monitors may stay stale until an operator recovers them
		}
	}
	f.askIfBehind()
	f.onAnswer()
}

// failed handles a request that returned no osdmaps. The next request goes to a monitor, after a delay.
func (f *fetcher) failed(a core.Answered) {
	if e := (*wire.Error)(nil); errors.As(a.Err, &e) && (e.Keys || e.Code == wire.NoAccess) && !f.refused {
		f.refused = true
		f.log(core.Warn, "rejected because this OSD has no valid key: see zeph-osd run --help", "peer", a.From.Entity, "err", e)
	}
	f.takeNewest = f.follower.FetchesWhole() && refusal(a.Err)
	f.follower.EndWhole()
	f.from, f.again = nil, f.now.Mono+fetchPause
}

// addPart adds a received part to the full map being assembled, and installs the map once it is complete.
func (f *fetcher) addPart(mon core.Peer, r *wire.GetMapsReply, part []byte) {
	whole, err := f.follower.AddPart(r, part)
	if err != nil { // the partial map is discarded, and the next request starts from the first part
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
		f.exit(wire.WrongCluster.Errorf("osd.%d belongs to cluster %v, but the monitors belong to %v", int32(f.cfg.ID), f.super.FSID, m.FSID()))
		return
	}
	ours, proven := f.maps.newest(), r.Digest != 0 // answered has compared the digests
	if m.Epoch() <= ours.Epoch() {
		return
	}
	if !proven && ours.Epoch() > 0 {
		if err := mapsync.CheckDescent(ours, m); err != nil {
			f.noteOutdated(mon, true, fmt.Sprintf("their map of epoch %d does not descend from this OSD's: %v", m.Epoch(), err))
			return
		}
	}
	f.maps.jump(m, whole, proven)
}
