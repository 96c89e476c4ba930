package mon

import (
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mapsync"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/wire"
)

// beacon stores the statistics in an OSD's beacon and replies with any updates for that OSD.
func (l *leader) beacon(a asker, b *wire.Beacon) {
	has := b.Epoch
	if l.checkMap(b.OSD, has, mapsync.Identity{Made: b.Made, Digest: b.Digest}) {
		l.c.fail(a, wire.Busy.Errorf("the monitors' history does not have %v's map of epoch %d", b.OSD, has))
		return
	}
	if !softstate.IsUp(l.c.st.m, b.OSD, b.GID) {
		l.c.fail(a, wire.Overtaken.Errorf("%v: incarnation %v is not up in epoch %d", b.OSD, b.GID, l.c.st.Epoch()))
		return
	}
	if l.audit.turnsAway(l.c.now.Mono, b) {
		l.c.fail(a, wire.Busy.Errorf("%v is handing over the leadership", l.c.entity))
		return
	}
	l.logGivenUp(b)
	l.logDroppedScrubs(b)
	l.story.noteBeacon(l.soft, l.c.now.Mono, b)
	id := l.c.st.identify(a.entity, a.who)
	l.soft.Beacon(l.c.st.m, history{l.c.st}, l.c.now.Mono, b, id.isProven())
	l.soft.OSD(b.OSD).Lacks = a.lacks
	l.soft.OSD(b.OSD).NoteEpoch(has, l.c.st.Epoch(), l.c.now.Mono)
	l.live.board.Beacon(l.c.now.Mono, b.OSD, b.GID, b.Reporting)
	now := core.Time{Mono: l.c.now.Mono, Wall: l.date()}
	l.soft.OSD(b.OSD).NoteClock(now, l.c.cfg.ClockTolerance)
	l.noteOrphans(b)
	l.audit.noteBeacon(l.c.st, now, b)
	l.c.reply(a, l.beaconReply(b), nil)
}

// beaconReply builds the reply to a beacon. It carries the extended grace periods of OSDs that have flapped, plus the
// settings and the monitor list if the OSD's copies are out of date.
func (l *leader) beaconReply(b *wire.Beacon) *wire.BeaconReply {
	r := &wire.BeaconReply{Epoch: l.c.st.Epoch(), Oldest: l.soft.OldestNeeded(l.c.st.m), Term: l.term, Config: l.c.st.configVersion, Monmap: l.c.monmap(b.Mons), Auth: l.c.st.authNews(b.Auth)}
	r.ReportTo, r.Now = l.c.reportTo(), l.c.now.Wall
	v := l.view()
	if v.Withholds() { // the OSD must keep its maps and settings, from which the monitors can be recovered
		r.Oldest, r.Config = 0, b.Config
	}
	if b.Config != r.Config {
		r.Settings, r.All = l.c.st.settingsOf("osd", b.OSD.String()), l.c.st.allSettings()
	}
	for _, id := range l.soft.Flapped() {
		if g := v.Grace(v.OSDs[id]); g != v.Settings.Grace && id != b.OSD {
			r.Grace = append(r.Grace, wire.PeerGrace{OSD: id, Grace: wire.Millis(g / time.Millisecond)})
		}
	}
	return r
}
