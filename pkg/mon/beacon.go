package mon

import (
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// pgStatus is the status of a PG, as its primary reported it to this leader.
type pgStatus struct {
	wire.PGStat
	primary osdmap.OSDID
	gid     wire.GID
	since   time.Duration // when it entered its current state
}

// ioMeters measure the operations of clients.
type ioMeters struct {
	readOps, readBytes, writeOps, writeBytes meter
}

// movedData is the data that has moved because of one cause.
type movedData struct {
	done  uint64
	meter meter
}

// beacon handles a beacon: it stores the OSD's statistics, and answers with what the OSD needs to know.
func (l *leader) beacon(a asker, b *wire.Beacon) {
	has := osdmap.Epoch(0)
	for i := range b.PGs {
		has = max(has, b.PGs[i].Epoch)
	}
	l.checkMapEpoch(b.OSD, has)
	if !l.isUp(b.OSD, b.GID) {
		l.c.fail(a, wire.Overtaken.Errorf("%v: run %v is not up in epoch %d", b.OSD, b.GID, l.c.st.Epoch()))
		return
	}
	s := l.osd(b.OSD)
	s.beaconAt = l.c.now.Mono
	s.complete = s.complete || b.Complete && b.Term == l.term
	id := l.c.st.identify(a.entity, a.who)
	s.proven = id.isProven()
	for i := range b.PGs {
		l.pgStat(b, &b.PGs[i])
	}
	l.cleanEpochs.raise(l.c.st.Epoch())
	s.beacon = *b
	s.beacon.PGs = nil
	l.storeHeartbeats(s, b.Hears)
	l.reportUse(b)
	l.c.reply(a, l.beaconReply(b), nil)
}

// beaconReply returns the settings and the list of monitors that the OSD does not have yet, and the grace of OSDs that have
// flapped.
func (l *leader) beaconReply(b *wire.Beacon) *wire.BeaconReply {
	r := &wire.BeaconReply{Epoch: l.c.st.Epoch(), Oldest: l.oldestNeeded(), Term: l.term, Config: l.c.st.configVersion, Monmap: l.c.monmap(b.Mons), Auth: l.c.st.authNews(b.Auth)}
	if b.Config != r.Config {
		r.Settings, r.All = l.c.st.settingsOf("osd", b.OSD.String()), l.c.st.allSettings()
	}
	base := l.baseGrace()
	for _, id := range l.sortedOSDs() {
		if g := l.graceFrom(base, l.osds[id]); g != base && id != b.OSD {
			r.Grace = append(r.Grace, wire.PeerGrace{OSD: id, Grace: wire.Millis(g / time.Millisecond)})
		}
	}
	return r
}

// settingsOf returns the settings that were changed for a daemon: for all daemons, for its kind, or for it alone.
func (s *State) settingsOf(kind, name string) []wire.Setting {
	var list []wire.Setting
	for i, e := range s.config {
		if i > 0 && s.config[i-1].Name == e.Name {
			continue
		}
		doc, _ := settingNamed(e.Name)
		if doc.Reader != kind {
			continue
		}
		if set := s.setFor(e.Name, name, kind, global); set != "" {
			list = append(list, wire.Setting{Name: e.Name, Value: set})
		}
	}
	return list
}

// allSettings returns all settings that were changed, for any daemon.
func (s *State) allSettings() wire.AllSettings {
	all := wire.AllSettings{Version: s.configVersion}
	for _, e := range s.config {
		all.Set = append(all.Set, wire.SetFor{Who: e.Who, Name: e.Name, Value: e.Value})
	}
	return all
}

// setFor returns the value of a setting. It tries the given daemons and kinds in order; the result is empty if nothing was set for
// any of them.
func (s *State) setFor(setting string, who ...string) string {
	for _, w := range who {
		if i, ok := slices.BinarySearchFunc(s.config, configEdit{Who: w, Name: setting}, compareConfig); ok {
			return s.config[i].Value
		}
	}
	return ""
}

// pgStat stores the statistics of a PG. It ignores late ones, which belong to an earlier interval than the known ones.
func (l *leader) pgStat(b *wire.Beacon, n *wire.PGStat) {
	pg := osdmap.PGID(n.PG)
	if !l.c.st.m.HasPG(pg) {
		return
	}
	old := l.pgs[pg]
	if old != nil && n.Interval < old.Interval {
		return
	}
	next := &pgStatus{PGStat: *n, primary: b.OSD, gid: b.GID, since: l.c.now.Mono}
	if old != nil && old.State == n.State {
		next.since = old.since
	}
	if old != nil {
		next.keepCounts(&old.PGStat)
	}
	l.cleanEpochs.replace(old, next)
	l.pgs[pg] = next
	l.noteCause(n.Cause)
	if old != nil && old.gid == b.GID {
		l.measure(&old.PGStat, n)
	}
}

// keepCounts keeps the last known numbers of objects if the new primary does not know them yet. It may even be an empty OSD,
// until its objects are recovered or a pg_temp lets others serve.
func (p *pgStatus) keepCounts(old *wire.PGStat) {
	serves := status.HasState(p.State, "active") || status.HasState(p.State, "peered")
	if p.Uncounted || !serves {
		p.Objects, p.Bytes = old.Objects, old.Bytes
	}
	if !serves {
		p.Degraded, p.Misplaced, p.Unfound, p.ToRecover, p.Cause = old.Degraded, old.Misplaced, old.Unfound, old.ToRecover, old.Cause
	}
}

// measure adds what clients and recovery did between two reports of a PG to their rates. Both reports are from the same run,
// because each run starts its counters at 0.
func (l *leader) measure(old, n *wire.PGStat) {
	now := l.c.now.Mono
	more := func(a, b uint64) uint64 { return max(a, b) - a }
	l.io.readOps.add(now, more(old.ReadOps, n.ReadOps))
	l.io.readBytes.add(now, more(old.ReadBytes, n.ReadBytes))
	l.io.writeOps.add(now, more(old.WriteOps, n.WriteOps))
	l.io.writeBytes.add(now, more(old.WriteBytes, n.WriteBytes))
	pushed := more(old.Recovered, n.Recovered)
	l.recovered.add(now, pushed)
	cause := n.Cause
	if cause == "" {
		cause = old.Cause // the data has just finished moving
	}
	cause = l.cause(cause)
	if pushed > 0 || n.ToRecover > 0 {
		mv := l.movedByCause[cause]
		if mv == nil {
			mv = &movedData{}
			l.movedByCause[cause] = mv
		}
		mv.done += pushed
		mv.meter.add(now, pushed)
	}
}

// forgetPGs removes the status of PGs whose pool was removed. It is called after each change of the state.
func (l *leader) forgetPGs() {
	for pg, p := range l.pgs {
		if !l.c.st.m.HasPG(pg) {
			l.cleanEpochs.replace(p, nil)
			delete(l.pgs, pg)
		}
	}
	l.cleanEpochs.raise(l.c.st.Epoch())
}

// unreported returns the OSDs that are up and have not sent a complete report to this leader. As long as there are any, the
// leader does not know the states of all PGs (protocol 15.5).
func (l *leader) unreported() []osdmap.OSDID {
	list := []osdmap.OSDID{}
	for _, id := range l.sortedOSDs() {
		if s := l.osds[id]; s.up && !s.complete {
			list = append(list, id)
		}
	}
	return list
}

// oldestNeeded returns the oldest epoch whose map may still be needed (protocol 3.4). That is the lowest last_epoch_clean of
// all PGs. It returns 0 as long as a PG has not been reported to this leader.
func (l *leader) oldestNeeded() osdmap.Epoch {
	all := 0
	for pool := range l.c.st.m.Pools() {
		all += int(pool.PGNum)
	}
	if l.cleanEpochs.total < all {
		return 0
	}
	return min(l.c.st.Epoch(), l.cleanEpochs.lowerBound)
}

// trim removes maps that are not needed any more, many at a time.
func (l *leader) trim() {
	keep := osdmap.Epoch(l.c.st.number("mon_min_osdmap_epochs"))
	base, newest := l.c.st.base.Epoch(), l.c.st.Epoch()
	if newest < base+keep+trimStep {
		return
	}
	if to := min(l.oldestNeeded(), newest-keep); to >= base+trimStep {
		l.enqueue(&trimming{to}, gathered)
	}
}

const trimStep = 50

type trimming struct {
	to osdmap.Epoch
}

func (*trimming) absorb(_ *leader, other intent) bool { _, same := other.(*trimming); return same }
func (*trimming) cancel(*leader, *wire.Error)         {}

func (t *trimming) plan(_ *leader, d *draft) verdict {
	if t.to <= d.st.base.Epoch() {
		return done
	}
	d.trim = t.to
	return planned
}
