package pg

import (
	"fmt"
	"math"
	"slices"
	"time"

	"zeph/internal/core/pg/fallback"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// reverter gives up unfound versions once no OSD is left to ask (5.17). For each object, it
//
//	chooses a fallback ─▶ fetches and verifies it ─▶ reads the clones ─▶ logs the result
//	      ▲                        │ corrupt
//	      └────────────────────────┘
//
// The log entry has no steps. It gives the primary's copy a new version, which the other members are then missing.
// If a snapshot has been created since the unfound version, another entry comes first; see detach.
type reverter struct {
	*env
	own      *localReplica
	group    *group
	writes   ordering
	recovery *recovery

	epoch   osdmap.Epoch // the epoch in which all unfound objects were last queued
	queue   []store.Key  // unfound objects that have yet to be examined
	running []*revert
	request *revertRequest // the operator's command in progress, or nil
}

// revert is the work on one unfound object.
type revert struct {
	key       store.Key
	need      wire.PGVersion
	mode      revertMode
	fallbacks []fallback.Fallback // the first is being tried
	failed    []wire.PGVersion    // the fallbacks that could not be fetched
	pull      *transfer           // the transfer of that fallback, or nil
	verified  bool                // the local copy has been checked for being that fallback
	fetched   bool                // the local copy is that fallback, and intact
	source    store.Key           // if that fallback is in the middle of a rollback: the rollback's source
	reading   bool
	since     time.Duration // when the work last made progress
}

const (
	maxReverts     = 64               // objects that are worked on at once, and examined per event
	revertPatience = 10 * time.Second // how long a command waits for an object's clones, or for a scrub
)

// consider queues a newly unfound object if it can be resolved without an operator, and reports whether it did.
func (v *reverter) consider(k store.Key, lost *lostObject) bool {
	if len(v.fallbacks(k, lost, revertIfSafe)) == 0 {
		return false
	}
	v.queue = append(v.queue, k)
	return !k.IsClone()
}

// proceed advances the work on the unfound objects. The PG must be serving.
func (v *reverter) proceed() {
	if v.epoch != v.Epoch() && v.request == nil { // an OSD may have been marked lost, or a snapshot removed
		v.epoch, v.queue = v.Epoch(), v.recovery.unfoundKeys()
		for k, lost := range v.recovery.unfound {
			lost.costsSnapshot = false // finish finds out again
			v.recovery.unfound[k] = lost
		}
	}
	v.advanceAll()
	for n := 0; n < maxReverts && len(v.queue) > 0 && len(v.running) < maxReverts; n++ {
		k := v.queue[0]
		v.queue = v.queue[1:]
		v.start(k)
	}
	v.advanceAll()
	if v.request != nil && len(v.queue) == 0 && len(v.running) == 0 {
		v.reply()
	}
}

func (v *reverter) advanceAll() {
	for _, r := range slices.Clone(v.running) {
		v.advance(r)
	}
}

// start starts the work on an object, if it is still unfound and has a fallback.
func (v *reverter) start(k store.Key) {
	lost, ok := v.recovery.unfound[k]
	if !ok || slices.ContainsFunc(v.running, func(r *revert) bool { return r.key == k }) {
		return
	}
	r := &revert{key: k, need: lost.need, since: v.now.Mono}
	if v.request != nil {
		r.mode = v.request.mode
	}
	if r.mode == deleteOnRequest && !v.request.force {
		if _, isRevertible := v.otherVersion(k, &lost); isRevertible {
			v.request.spared = append(v.request.spared, k)
			v.abandon(r, "")
			return
		}
	}
	r.fallbacks = v.fallbacks(k, &lost, r.mode)
	v.running = append(v.running, r)
}

// advance takes the next step for an object.
func (v *reverter) advance(r *revert) {
	rec := v.recovery
	isPulling := r.pull != nil && rec.findTransfer(r.key, nil) == r.pull
	if r.reading || isPulling || !slices.Contains(v.running, r) {
		return
	}
	if tr := r.pull; tr != nil {
		r.pull, r.fetched, r.since = nil, tr.stored, v.now.Mono
		switch {
		case tr.stored:
		case tr.malformed != "": // the version exists, so do not fall back to an older one
			v.abandon(r, fmt.Sprintf("%v rejects an older version: %s", v.cfg.OSD, tr.malformed))
			return
		case rec.nextSource(tr) == osdmap.NoOSD:
			v.reconsider(r, tr)
		default:
			v.abandon(r, fmt.Sprintf("%v has no space for an older version", v.cfg.OSD))
			return
		}
	}
	switch {
	case len(r.fallbacks) == 0 || !rec.isUnfound(r.key):
		v.abandon(r, "")
	case !v.mayChange(r):
		if v.request != nil && v.now.Mono > r.since+revertPatience {
			v.abandon(r, "recovery, a scrub or a slow OSD is still working on them; try again later")
		}
	case r.fallbacks[0].Absent || r.fetched:
		v.readFamily(r)
	case !r.verified:
		v.verifyOwn(r)
	case len(rec.active) < 2*v.settings.RecoveryOps:
		r.pull = &transfer{
			key: r.key, need: r.need, source: storedAs{r.key, r.fallbacks[0].Version}, reverts: true, client: true,
		}
		rec.startPull(r.pull)
	}
}

// reconsider decides again after a fallback could not be fetched, because its holders are corrupt or have gone down.
func (v *reverter) reconsider(r *revert, tr *transfer) {
	r.failed, r.fallbacks, r.verified = append(r.failed, tr.source.version), nil, false
	lost, ok := v.recovery.unfound[r.key]
	if !ok {
		return
	}
	for id, t := range tr.replies {
		if t == faultyTestimony {
			lost.replies[id] = t
		}
	}
	hasFailed := func(f fallback.Fallback) bool { return !f.Absent && slices.Contains(r.failed, f.Version) }
	r.fallbacks = slices.DeleteFunc(v.fallbacks(r.key, &lost, r.mode), hasFailed)
}

// mayChange reports whether an unfound object and its clones may be changed now. The clones must be recovered first,
// because the head may be their only source (25.9).
func (v *reverter) mayChange(r *revert) bool {
	rec, head := v.recovery, r.key.Head()
	may := true
	for _, k := range v.own.missing.clonesOf(head) {
		if !rec.isUnfound(k) {
			rec.demand(k)
			may = false
		}
	}
	isInFamily := func(tr *transfer) bool { return tr.key.Head() == head }
	isHeldBack := func(k store.Key) bool { return v.writes.isHeldBack(k) || rec.isRepairing(k) }
	return may && !v.isDetaching(r.key) && !slices.ContainsFunc(rec.activeByHash[head.Hash], isInFamily) &&
		!slices.ContainsFunc(r.family(), isHeldBack)
}

// family returns the keys that giving up an unfound version may change or depends on.
func (r *revert) family() []store.Key {
	head := r.key.Head()
	if r.key.IsClone() {
		return []store.Key{r.key, head}
	}
	keys := []store.Key{head, cloneKey(head, r.need), cloneKey(head, r.fallbacks[0].Version)}
	if r.source.IsClone() {
		keys = append(keys, r.source)
	}
	return keys
}

// readFor is like read, but drops the result if the work on the object has ended in the meantime.
func (v *reverter) readFor(r *revert, do func(store.Reader) any, then func(any)) {
	r.reading = true
	v.host.afterDurable(func() {
		v.host.read(do, func(res any) {
			r.reading = false
			if slices.Contains(v.running, r) {
				then(res)
			}
		})
	})
}

// verifyOwn checks whether the local copy is the fallback and intact, in which case it needs no transfer and no space.
func (v *reverter) verifyOwn(r *revert) {
	k, version := r.key, r.fallbacks[0].Version
	v.readFor(r, func(s store.Reader) any { return statRecord(s, k).is(version, 0) && isIntact(s, k) }, func(res any) {
		r.verified, r.fetched, r.since = true, res.(bool), v.now.Mono
	})
}

// readFamily reads the records of an object and its clones, and then logs the result unless they have changed.
func (v *reverter) readFamily(r *revert) {
	keys := r.family()
	before := v.own.versionsOf(keys)
	v.readFor(r, func(s store.Reader) any { return readRecords(s, keys) }, func(res any) {
		stored := res.(map[store.Key]localSource)
		if !v.recovery.isUnfound(r.key) || !v.mayChange(r) || !slices.Equal(before, v.own.versionsOf(keys)) {
			return
		}
		// A clone may get a new version, which would outdate its intact replicas if the local one is corrupt (H177).
		isRepaired := func(k store.Key) bool {
			return stored[k].corrupt && !v.own.missing.has(k) && v.recovery.repairOwn(k)
		}
		if slices.ContainsFunc(keys, isRepaired) {
			return
		}
		if mark, ok := markIn(stored[r.key].attrs); ok && r.fetched && !r.source.IsClone() {
			v.verifySource(r, cloneKey(r.key, mark.Source))
			return
		}
		v.finish(r, stored)
	})
}

// verifySource handles a fallback that is in the middle of a rollback. Its clone is a copy of the rollback's source
// (25.12), so the source joins the family, and is repaired first if necessary.
func (v *reverter) verifySource(r *revert, k store.Key) {
	v.readFor(r, func(s store.Reader) any { return statRecord(s, k).isAbsent() || isIntact(s, k) }, func(res any) {
		if res.(bool) || v.recovery.isUnfound(k) || !v.recovery.repairOwn(k) {
			r.source = k
		}
	})
}

// versionsOf returns two versions for each object, one of which changes if the object is written or recovered.
func (c *localReplica) versionsOf(keys []store.Key) (versions []wire.PGVersion) {
	for _, k := range keys {
		var logged wire.PGVersion
		if e := c.lastLogged(k); e != nil {
			logged = e.Version
		}
		versions = append(versions, logged, c.missing.need[k].Need)
	}
	return versions
}

// readRecords returns the objects that exist and have an intact record, and verifies those that are clones. It does I/O,
// so it runs outside the state machine.
func readRecords(r store.Reader, keys []store.Key) map[store.Key]localSource {
	stored := map[store.Key]localSource{}
	for _, k := range keys {
		if record, ok := readRecord(r, k); ok {
			record.corrupt = k.IsClone() && !isIntact(r, k)
			stored[k] = record
		}
	}
	return stored
}

// finish logs an object's fallback, after settling what the snapshots contain.
func (v *reverter) finish(r *revert, stored map[store.Key]localSource) {
	k, f := r.key, r.fallbacks[0]
	loss := v.lossOf(r, stored)
	switch {
	case k.IsClone() && r.mode != deleteOnRequest && loss.until != 0:
		v.abandon(r, "")
		return
	case r.mode == revertIfSafe && loss.until != 0:
		v.leaveToOperator(r)
		return
	case r.mode == revertOnRequest && loss.until != 0 && !v.request.force:
		v.request.cost.add(k, v.snapsLosing(loss))
		v.abandon(r, "")
		return
	}
	v.updateSnapshots(r, loss, stored)
	if !k.IsClone() && v.host.isInSnapshot(cloneKey(k, r.need), v.own.nextVersion()) {
		v.detach(r)
		return
	}
	switch {
	case k == loss.clone && loss.until != 0: // the marker has replaced it
	case f.Absent:
		v.remove(k, r.need)
	default:
		v.relabel(k, r.need, 0)
	}
	if r.mode == revertIfSafe && !k.IsClone() {
		v.host.sometimes("pg resolves an unfound object by itself")
		v.host.logWarn("pg replaces an unfound version, losing no acknowledged write", "object", k.String(), "with", f.String())
	}
	if v.request != nil {
		v.request.resolved = append(v.request.resolved, k)
	}
	v.abandon(r, "")
}

// leaveToOperator ends the work on an object whose fallback would make a snapshot lose a version (25.10).
func (v *reverter) leaveToOperator(r *revert) {
	lost := v.recovery.unfound[r.key]
	lost.costsSnapshot = true
	v.recovery.unfound[r.key] = lost
	v.abandon(r, "")
}

// abandon ends the work on an object. If it is still unfound, obstacle may tell the operator why.
func (v *reverter) abandon(r *revert, obstacle string) {
	v.running = slices.DeleteFunc(v.running, func(other *revert) bool { return other == r })
	if lost, ok := v.recovery.unfound[r.key]; ok {
		lost.reverting = false
		v.recovery.unfound[r.key] = lost
	}
	if v.request != nil && obstacle != "" {
		v.request.obstacle = obstacle
	}
	v.recovery.clients.runKey(r.key)
}

// entryFor returns a write without steps that replaces the version prior of an unfound object, and ends its recovery.
func (v *reverter) entryFor(k store.Key, prior wire.PGVersion) *wire.SubWrite {
	sub := subWriteTo(k, prior)
	if !k.IsClone() {
		sub.Asker = revertAsker(k)
	}
	if isMisnamed(k, &v.pool) { // the log does not record the locator key that placed it
		sub.Hash = k.Hash
	}
	delete(v.recovery.unfound, k)
	return sub
}

// remove logs the removal of an unfound object, which clears it from every replica's missing set. A client cannot do
// this itself, because its removal would wait for the object's recovery.
func (v *reverter) remove(k store.Key, prior wire.PGVersion) {
	sub := v.entryFor(k, prior)
	sub.Steps = []wire.Step{{Op: wire.StepRemove}}
	for _, q := range v.group.members() {
		q.missing.remove(k)
	}
	v.writes.orderRevert(k, sub)
}

// relabel gives the local copy of an object a new version, which recovery then pushes to the other members. If modified
// is 0, the object gets the current time.
func (v *reverter) relabel(k store.Key, prior wire.PGVersion, modified osdmap.UnixMilli) {
	sub := v.entryFor(k, prior)
	sub.Modified = modified
	v.writes.orderRevert(k, sub)
	v.markMissingOnMembers(k, sub.Version)
}

// markMissingOnMembers records that the other members have no copy of the version that a revert has made.
func (v *reverter) markMissingOnMembers(k store.Key, version wire.PGVersion) {
	need := wire.PGMissing{Object: objectOf(k), Need: version}
	for _, q := range v.group.members() {
		if !isBeyondCursor(q.info, k) {
			q.missing.set(k, need)
		}
	}
}

// isIdle reports whether the reverter needs no ticks.
func (v *reverter) isIdle() bool { return v.request == nil && len(v.running) == 0 }

// stop abandons all work, and fails the operator's command.
func (v *reverter) stop(err *wire.Error) {
	for _, r := range v.running {
		if r.pull != nil {
			v.recovery.endTransfer(r.pull)
		}
	}
	if v.request != nil {
		for _, to := range v.request.waiting {
			v.host.fail(to, err)
		}
	}
	v.queue, v.running, v.request = nil, nil, nil
}

// revertGID is a gid that no client has.
const revertGID = math.MaxUint64

// revertAsker returns the request id under which an object's latest revert is logged. Thanks to it, the revert is
// remembered like any request's result, and by replicas of every release.
func revertAsker(k store.Key) wire.Asker {
	return wire.Asker{GID: revertGID, Request: uint64(k.Hash)}
}

// predatesRevert reports whether a write may have been executed before its object was last reverted. Its outcome is
// then unknown: a recorded result may belong to a version that was given up, and a write without one may be part of a
// divergent version that was adopted (9.6).
func (ws *writer) predatesRevert(op *operation) bool {
	res, known := ws.own.resultOf(op.asker)
	if !known && !op.write.Resend {
		return false
	}
	revert, ok := ws.own.resultOf(revertAsker(op.key))
	if known {
		return ok && res.version.Compare(revert.version) < 0
	}
	return ok && op.write.Floor.Epoch < revert.version.Epoch // a divergent write is from an earlier interval
}

// orderRevert is like orderWithoutClient, for a write that may change which snapshots a clone serves.
func (ws *writer) orderRevert(k store.Key, sub *wire.SubWrite) {
	ws.queue.trimmer.noteCloned(k)
	ws.queue.trimmer.noteLoss(&store.Item{Key: k, Info: store.Info{Modified: sub.Modified}})
	ws.orderWithoutClient(k, sub)
}

// orderDetach orders a write without steps that every member only logs, including the primary.
func (ws *writer) orderDetach(k store.Key, sub *wire.SubWrite) {
	ws.orderLocked(&write{sub: sub, key: k, extent: logAndMissing})
}
