package softstate

import (
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// A primary counts what its own store holds, which is too little while it is missing objects. The leader estimates the
// shortfall from the counts that it had before, and adds it to each report. The counts thus follow the clients' writes
// even if recovery never finishes, so quotas still hold (protocol 7.9).

// tally holds a PG's objects, bytes and omap bytes: first for the heads, then for the clones.
type tally [6]uint64

func tallyOf(s *wire.PGStat) tally {
	clones := tally{3: s.Clones, s.CloneBytes, s.CloneOmapBytes}
	return tally{s.Objects, s.Bytes, s.OmapBytes}.minus(tally{s.Clones, s.CloneBytes, s.CloneOmapBytes}).plus(clones)
}

func (t tally) storeIn(s *wire.PGStat) {
	s.Objects, s.Bytes, s.OmapBytes = t[0]+t[3], t[1]+t[4], t[2]+t[5]
	s.Clones, s.CloneBytes, s.CloneOmapBytes = t[3], t[4], t[5]
}

func (t tally) plus(o tally) tally {
	for i := range t {
		t[i] += o[i]
	}
	return t
}

// minus subtracts o, stopping at zero.
func (t tally) minus(o tally) tally {
	for i := range t {
		t[i] -= min(t[i], o[i])
	}
	return t
}

// keepCounts corrects a new report with the last known counts, if the primary's own counts are incomplete. The primary
// may be an empty OSD, whose counts are wrong until it recovers the objects or a pg_temp lets other OSDs serve the PG.
func (p *PG) keepCounts(old *PG, size int) {
	serves := hasAny(p.State, "active", "peered")
	switch {
	case serves && p.Uncounted && (p.Missing > 0 || hasAny(p.State, recoveryStates...)):
		p.addUnseen(old)
	case !serves || p.Uncounted: // the primary has not counted yet
		p.Objects, p.Bytes, p.Clones, p.CloneBytes = old.Objects, old.Bytes, old.Clones, old.CloneBytes
	}
	isMeasuring := p.Uncounted || p.Omap == wire.OmapCounting
	if isMeasuring && p.Objects == old.Objects && p.Bytes == old.Bytes {
		p.Footprint = old.Footprint
	}
	if p.Omap == wire.OmapCounting && old.Omap == wire.OmapCounted {
		p.Omap, p.OmapBytes, p.CloneOmapBytes = old.Omap, old.OmapBytes, old.CloneOmapBytes
	}
	if !serves {
		p.Degraded, p.Misplaced, p.Unfound, p.ToRecover, p.Cause = old.Degraded, old.Misplaced, old.Unfound, old.ToRecover, old.Cause
		p.Unreadable = old.Unreadable
	}
	// The primary derives Degraded from its own object count. If that count was unreliable and was replaced above,
	// Degraded is too low as well, so recompute it.
	if (p.Uncounted || !serves) && status.HasState(p.State, "undersized") {
		p.Degraded = max(p.Degraded, p.Objects*uint64(max(0, size-len(p.Acting))))
	}
}

// addUnseen adds what the primary is missing to its counts.
func (p *PG) addUnseen(old *PG) {
	own, known := tallyOf(&p.PGStat), tallyOf(&old.PGStat)
	switch {
	case p.GID != old.GID || p.Interval != old.Interval || p.Missing == 0 || p.Missing > old.Missing:
		p.unseen = known.minus(own)
	case p.Missing < old.Missing: // assume that recovery caused all the growth, so that nothing counts twice
		grown := own.minus(known.minus(old.unseen))
		p.unseen = old.unseen.minus(grown)
	default: // recovery has stalled, so every change comes from clients
		p.unseen = old.unseen
	}
	if p.Omap != wire.OmapCounted || !old.ownOmaps { // there is no earlier measurement to compare with
		fresh := known.minus(own)
		p.unseen[2], p.unseen[5] = fresh[2], fresh[5]
	}
	own.plus(p.unseen).storeIn(&p.PGStat)
}
