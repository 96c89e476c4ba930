package pg

import (
	"slices"

	"zeph/internal/core/pg/fallback"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// salvager is recovery's share in replacing an object that is corrupt everywhere (8.10). It proves that no intact copy
// can turn up, collects the metadata that is still readable, and finally gives the corrupt version up.
type salvager struct{ *recovery }

func (rec *recovery) salvager() salvaging { return salvager{rec} }

// remains is what is left of an object that is corrupt everywhere.
type remains struct {
	version wire.PGVersion // made up if no replica knows it
	record  projected      // marked corrupt if no replica has it intact
	omap    omapRemains
	rows    []wire.Pair // the omap, if it is omapCollected
	bytes   int         // size of the keys and values in rows
	isLocal bool        // the primary's own record is intact and has this version

	family map[store.Key]localSource // the local head, and its clone if an interrupted write has left one
	keys   []store.Key               // what family was read from
	seen   []wire.PGVersion          // versionsOf(keys) at that time
}

// omapRemains says where the omap of such an object is.
type omapRemains uint8

const (
	omapUnreadable omapRemains = iota // or not asked for
	omapInPlace                       // the primary's copy is intact, so a write need only replace the data
	omapCollected
	omapTooLarge // readable, but a write cannot carry it
)

// salvageJob is the state of a transfer that collects remains instead of storing the object.
type salvageJob struct {
	*remains
	wantsOmap bool
	then      func(*remains)
}

// proveLost reports whether an object for which isCorruptEverywhere holds is lost for certain. If it is not, the
// returned OSDs may have it and cannot be asked, or needsOperator holds, or recovery is still working on it.
func (s salvager) proveLost(k store.Key) (isLost bool, unasked []osdmap.OSDID) {
	if lost, ok := s.unfound[k]; ok {
		if unasked = s.group.mayHoldSince(lost.since()); len(unasked) > 0 {
			return false, unasked
		}
		isReverting := slices.ContainsFunc(s.reverter.running, func(r *revert) bool { return r.key == k })
		return !isReverting && len(s.reverter.fallbacks(k, &lost, revertIfSafe)) == 0 && !s.needsOperator(k), nil
	}
	if e := s.own.lastLogged(k); e != nil && e.Delete { // only leftovers are corrupt, so there is nothing to find
		return true, nil
	}
	// A scrub sees only the acting set.
	isUnscrubbed := func(q *peer) bool { return q.hasReplica() && !s.iv.isActing(q.id) }
	scrubSawAll := !slices.ContainsFunc(s.group.peers, isUnscrubbed) && len(s.group.mayHoldSince(0)) == 0
	return !s.own.missing.has(k) && (scrubSawAll || s.iv.Size == 1), nil
}

// mayFallBackLater reports whether the primary may yet give up an unfound version by itself.
func (s salvager) mayFallBackLater(k store.Key) bool { return s.reverter.mayFallBackLater(k) }

// needsOperator reports whether "pg unfound revert" could give an object a state that may include every acknowledged
// write. Such an object is unfound rather than lost, so clients must not give it up (H314).
func (s salvager) needsOperator(k store.Key) bool {
	lost, ok := s.unfound[k]
	if !ok {
		return false
	}
	corrupt := 0
	for _, t := range lost.replies {
		if t == faultyTestimony {
			corrupt++
		}
	}
	// A version that only one OSD has may never have been acknowledged, and one that is made up has no order.
	outdatesOlder := corrupt > 1 && !lost.history.Guessed
	mayBeCurrent := func(f fallback.Fallback) bool { return !outdatesOlder || f.Version.Compare(lost.need) > 0 }
	d := s.reverter.decide(k, &lost)
	return d.Action == fallback.Ask && slices.ContainsFunc(d.Fallbacks, mayBeCurrent)
}

// search looks for an intact copy on the OSDs that a scrub has not seen.
func (s salvager) search(k store.Key) {
	switch need := s.versionOfLost(k); {
	case s.own.missing.has(k) || s.isUnfound(k):
		s.demand(k)
	case need.IsZero():
		s.searchUnknownVersion(k, s.own.info.Created)
	default:
		s.searchBeyondActing(k, need)
	}
}

// versionOfLost returns the version that is corrupt everywhere, or zero if no replica knows it.
func (s salvager) versionOfLost(k store.Key) wire.PGVersion {
	if lost, ok := s.unfound[k]; ok {
		return lost.need
	}
	if e := s.own.lastLogged(k); e != nil {
		return versionAfter(e)
	}
	return s.scrub.versionOfUnrepairable(k)
}

// collect passes an object's remains to the callback, or nil if recovery has started to pull the object again.
func (s salvager) collect(k store.Key, wantsOmap bool, then func(*remains)) {
	left := &remains{version: s.versionOfLost(k), record: projected{exists: true, corrupt: true}}
	left.keys = []store.Key{k, cloneKey(k, left.version)}
	left.seen = s.own.versionsOf(left.keys)
	created, now, mayStay := s.own.info.Created, s.Epoch(), wantsOmap && s.own.backend.storesCopies()
	s.host.afterDurable(func() {
		s.host.read(func(r store.Reader) any {
			got := *left
			if got.version.IsZero() {
				got.version = inventVersion(r, k, created, now)
			}
			got.readLocal(r, k, mayStay)
			return &got
		}, func(res any) {
			switch left := res.(*remains); {
			case left.isLocal && (!wantsOmap || left.omap == omapInPlace):
				then(left)
			case s.findTransfer(k, nil) != nil:
				then(nil)
			default:
				s.startPull(&transfer{
					key: k, need: left.version, source: storedAs{k, left.version}, client: true,
					salvage: &salvageJob{left, wantsOmap, then},
				})
			}
		})
	})
}

// readLocal fills in what the primary's store has. It does I/O, so it runs outside the state machine.
func (left *remains) readLocal(r store.Reader, k store.Key, checksOmap bool) {
	left.family = readRecords(r, left.keys)
	p, err := project(r, k)
	if err != nil || p.version != left.version {
		return
	}
	left.record, left.isLocal = p, true
	if !checksOmap {
		return
	}
	isMetadata := func(d *store.CorruptError) bool { return d.Part != store.PartData }
	if v, err := r.Verify(k); err == nil && !slices.ContainsFunc(v.Damage, isMetadata) {
		left.omap = omapInPlace
	}
}

// acceptRemains keeps the metadata of a pulled part. The next part starts past the data, so it has only omap entries.
func (s salvager) acceptRemains(tr *transfer, p *wire.PGPush) {
	job := tr.salvage
	if p.Absent || p.Damaged {
		tr.corruptAt, tr.from = append(tr.corruptAt, tr.from), osdmap.NoOSD
		s.pull(tr)
		return
	}
	if p.Part == 0 {
		job.setRecord(p)
	}
	job.addRows(p.Rows)
	if p.Last || !job.wantsOmap || job.record.corrupt {
		s.endSalvage(tr, p.Last)
		return
	}
	tr.current, tr.corruptAt = part{p.Part + 1, p.Size, p.NextRow}, nil
	s.pull(tr)
}

// setRecord takes the record from an object's first part. One in the middle of a rollback describes no version.
func (left *remains) setRecord(p *wire.PGPush) {
	record := projected{exists: true, size: p.Size, version: left.version, modified: p.Modified}
	for _, a := range p.Attrs {
		record.attrs = append(record.attrs, store.Attr{Name: a.Name, Value: slices.Clone(a.Value)})
	}
	if record.checkFinished() == nil {
		left.record = record
	}
}

// addRows adds omap entries, unless there are more than one write can carry.
func (left *remains) addRows(rows []wire.Pair) {
	for _, row := range rows {
		left.bytes += len(row.Name) + len(row.Value)
		if left.omap == omapTooLarge || left.bytes > store.MaxShardOmap || len(left.rows) == maxRows {
			left.omap, left.rows = omapTooLarge, nil
			return
		}
		left.rows = append(left.rows, wire.Pair{Name: row.Name, Value: slices.Clone(row.Value)})
	}
}

// endSalvage ends a transfer that has collected remains.
func (s salvager) endSalvage(tr *transfer, hasWholeOmap bool) {
	s.endTransfer(tr)
	left := tr.salvage.remains
	switch {
	case !hasWholeOmap:
		left.omap, left.rows = omapUnreadable, nil
	case left.omap != omapTooLarge:
		left.omap = omapCollected
		left.record.rows, left.record.omapBytes = uint64(len(left.rows)), uint64(left.bytes)
	}
	tr.salvage.then(left)
}

// giveUp ends the recovery of a lost version, and makes the snapshots that contain it report the loss (25.10). If it
// returns true, the caller must order the replacing write right away. If both results are zero, that write has to wait.
func (s salvager) giveUp(k store.Key, left *remains) (bool, *wire.Error) {
	v, r := &s.reverter, &revert{key: k, need: left.version, fallbacks: []fallback.Fallback{{Absent: true}}}
	if !v.mayChange(r) {
		return false, nil
	}
	loss := v.lossOf(r, left.family)
	if c := left.family[loss.clone]; c.corrupt || isLossMarker(c.Info.Modified) { // left by an interrupted write
		loss.kept, loss.until = false, s.Epoch()
	}
	s.host.sometimes("pg replaces an object that is corrupt everywhere")
	s.host.logWarn(GivesUpForWrite, "object", k.String())
	v.updateSnapshots(r, loss, left.family)
	return s.abandon(k), nil
}

// awaitsOnlyCorrupt reports whether every object that a member is missing is unfound because of corruption.
func (rec *recovery) awaitsOnlyCorrupt() bool {
	isOther := func(k store.Key) bool { return !rec.isUnfound(k) || !rec.isCorruptEverywhere(k) }
	missesOther := func(q *peer) bool { return slices.ContainsFunc(q.missing.keys, isOther) }
	return !slices.ContainsFunc(rec.own.missing.keys, isOther) && !slices.ContainsFunc(rec.group.members(), missesOther)
}
