package pg

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// An OSD may reject a part of an object as malformed, because of a bug. Sending the
// part again is unlikely to help, so the primary sets the object aside and reports it (10.12). The object is retried
// rarely, holds no lock or reservation in between, and can be removed.

// rejection describes an object that an OSD has rejected.
type rejection struct {
	by    osdmap.OSDID
	need  wire.PGVersion
	why   string
	pause time.Duration // time between the last two attempts
	retry time.Duration // when to make the next attempt
}

const (
	longestPause = time.Minute
	// maxSkipped is how many rejected objects backfill skips. If there are more, the target itself is at fault.
	maxSkipped = 100
	// noPart is the part number in the reply to a malformed push.
	noPart = math.MaxUint64
)

// rejectPush tells the primary that its push is malformed, or asks the next source if the push answers a pull.
func (pg *PG) rejectPush(from osdmap.OSDID, p *wire.PGPush, why error) {
	switch {
	case pg.pri != nil && p.Round == pg.pri.group.round:
		pg.pri.recovery.pullRejected(from, p, why.Error())
	case pg.pri == nil && from == pg.iv.Primary:
		pg.host.send(from, wire.Bulk, wire.TypePGPushed, p.Round, &wire.PGPushed{
			Object: p.Object, Version: p.Version, Batch: p.Batch, Go: p.Go, Part: noPart, Malformed: clipText(why.Error()),
		}, nil)
	}
}

func (rec *recovery) pullRejected(from osdmap.OSDID, p *wire.PGPush, why string) {
	for _, tr := range rec.activeByHash[p.Object.Hash] {
		if tr.to == nil && tr.awaitsReply && tr.from == from && tr.source.key == rec.host.keyOf(p.Object) {
			tr.corruptAt, tr.malformed = append(tr.corruptAt, from), why
			tr.from, tr.awaitsReply = osdmap.NoOSD, false
			rec.pull(tr)
			return
		}
	}
}

// setAside ends a transfer that its destination has rejected.
func (rec *recovery) setAside(tr *transfer, why string) {
	k, by, last := tr.key, rec.cfg.OSD, rec.rejected[tr.key]
	if tr.to != nil {
		by = tr.to.id
	}
	rec.endTransfer(tr)
	pause := min(max(2*last.pause, rec.settings.Repeat), longestPause)
	if rec.rejected == nil {
		rec.rejected = map[store.Key]rejection{}
	}
	rec.rejected[k] = rejection{by, tr.need, why, pause, rec.now.Mono + pause}
	rec.host.logWarn("pg cannot recover an object",
		"object", k.String(), "rejected by", by, "error", why, "retry", pause)
	switch {
	case tr.batch == 0:
	case !tr.delete && by != rec.iv.Up[0] && len(rec.rejected) <= maxSkipped:
		rec.backfill.batches[by].skip(tr, rec.backend.asMissing(k, tr.need))
	default: // a future primary could serve no listing without the object
		rec.backfill.batches[by].pushFailed(tr)
	}
	rec.writes.completeWrites()
	rec.clients.runKey(k)
}

// skip makes the target record a transfer's object as missing, so that its cursor can advance.
func (b *batch) skip(tr *transfer, m wire.PGMissing) {
	if b.step == pushing && tr.batch == b.number {
		b.pushes--
		b.unfound = append(b.unfound, m)
	}
}

// isRejected reports whether an object has been set aside, and the OSD that rejected it still needs it.
func (rec *recovery) isRejected(k store.Key) bool {
	r, ok := rec.rejected[k]
	if !ok || r.by == rec.cfg.OSD {
		return ok && rec.own.missing.needs(k, r.need)
	}
	q := rec.group.peerOf(r.by)
	return q != nil && q.isMember() && (q.missing.needs(k, r.need) || isBeyondCursor(q.info, k))
}

// whyRejected returns the reason why an object has been set aside, or "" if isRejected does not hold.
func (rec *recovery) whyRejected(k store.Key) string {
	if rec.isRejected(k) {
		r := rec.rejected[k]
		return fmt.Sprintf("it cannot be copied to %v: %s", r.by, r.why)
	}
	return ""
}

// areAllRejected reports whether every object in a missing set has been set aside.
func (rec *recovery) areAllRejected(m *missing) bool {
	return m.len() <= len(rec.rejected) && !slices.ContainsFunc(m.keys, func(k store.Key) bool { return !rec.isRejected(k) })
}

// pausesBackfill reports whether a target's backfill cannot get past a rejected object until that is retried.
func (rec *recovery) pausesBackfill(q *peer) bool {
	if len(rec.rejected) == 0 {
		return false
	}
	if b := rec.backfill.batches[q.id]; b != nil && b.step != idle {
		return false
	}
	for k, r := range rec.rejected { // the order does not matter
		if r.by == q.id && isBeyondCursor(q.info, k) && rec.now.Mono < r.retry {
			return true
		}
	}
	return false
}

// retryRejected starts the attempts that are due, which need no reservation.
func (rec *recovery) retryRejected() {
	if len(rec.rejected) == 0 {
		return
	}
	maps.DeleteFunc(rec.rejected, func(k store.Key, _ rejection) bool { return !rec.isRejected(k) })
	for _, k := range sortedKeys(rec.rejected) {
		if rec.now.Mono >= rec.rejected[k].retry && !rec.m.Has(osdmap.FlagNoRecover) {
			rec.demand(k)
		}
	}
}

// reportRejected describes the first object that a member does not accept, whether from recovery or in a write.
func (rec *recovery) reportRejected() (first wire.RejectedObject) {
	add := func(k store.Key, by osdmap.OSDID, why string) {
		if first.Count++; first.Count == 1 {
			first.Object, first.OSD, first.Why = clipText(k.Name), by, clipText(why)
			first.Namespace = clipText(k.Namespace)
		}
	}
	for _, q := range rec.group.members() {
		if w := q.rejectedWrite; w != nil {
			add(w.key, q.id, w.why)
		}
	}
	if len(rec.rejected) > 0 {
		for _, k := range slices.DeleteFunc(sortedKeys(rec.rejected), func(k store.Key) bool { return !rec.isRejected(k) }) {
			add(k, rec.rejected[k].by, rec.rejected[k].why)
		}
	}
	return first
}

// clipText shortens a text for a report, of which one beacon may carry a thousand.
func clipText(s string) string {
	const longest = 160
	if len(s) > longest {
		s = s[:longest] + "…"
	}
	return strings.ToValidUTF8(s, "")
}
