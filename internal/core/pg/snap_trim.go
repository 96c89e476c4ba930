package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// trimmer removes the clones that serve no snapshot (25.6). It keeps no persistent state: it makes a pass over the PG's
// keys in each interval, after a snapshot was removed, and after a recovery, which can bring clones back.
// It also removes clones that are missing, because recovery may be waiting for the space that garbage takes.
type trimmer struct {
	*env
	own   *localReplica
	group *group
	queue *queue

	epoch   osdmap.Epoch  // epoch of the map that the known field was copied from
	known   []osdmap.Snap // the pool's snapshots in that map
	wanted  bool          // another pass is needed
	passing bool          // a pass is in progress
	found   bool          // this pass has found clones to remove
	left    keyRange      // the keys that this pass has yet to list
	kept    bool          // a pass has found clones to keep; see Gaps.Snaps
	more    bool          // this pass has more keys to list
	listing bool          // a page is being read
	garbage []store.Item  // clones from the last page that have yet to be removed
	cloned  []store.Key   // Clones written while the page was being read. The page may show stale versions for them.
	missing int           // size of the local missing set after the last event

	incomplete []osdmap.Epoch // ids of the snapshots for which this primary has seen a loss marker
}

// maxTrimInFlight limits trimming: no removal starts while the PG has this many writes in flight.
const maxTrimInFlight = 64

// afterEvent decides whether the last event calls for another pass.
func (tr *trimmer) afterEvent() {
	if tr.m.Requires()&osdmap.FeatureSnapshots == 0 {
		return
	}
	if tr.epoch != tr.Epoch() {
		snaps := tr.host.snaps()
		removed := slices.ContainsFunc(tr.known, func(s osdmap.Snap) bool { return !tr.m.HasSnap(s.Pool, s.ID) })
		tr.wanted = tr.wanted || removed || tr.epoch == 0
		if len(snaps) > 0 && snaps[len(snaps)-1].ID == tr.Epoch() {
			tr.host.emit(Changed{PG: tr.cfg.PG}) // the snapshot's creator is waiting for this PG's report (25.8)
		}
		tr.epoch, tr.known = tr.Epoch(), snaps
	}
	missing := tr.own.missing.len()
	if !tr.knowsVersions() || missing > tr.missing { // a version that this pass has listed may be wrong
		tr.wanted, tr.passing, tr.garbage = true, false, nil
	}
	justRecovered := missing == 0 && tr.missing > 0
	tr.wanted = tr.wanted || justRecovered
	tr.missing = missing
}

// knowsVersions reports whether the current version of every clone is either in the local store or in the missing set.
func (tr *trimmer) knowsVersions() bool {
	return !tr.queue.recovery.isRepairingAny() && !tr.group.mayHaveLostObjects()
}

// hasKept reports whether a pass has found clones to keep.
func (tr *trimmer) hasKept() bool { return tr.kept }

// review requests a pass that reconsiders the kept clones.
func (tr *trimmer) review() { tr.wanted, tr.kept = tr.wanted || tr.kept, false }

// isIdle reports whether the trimmer needs no ticks.
func (tr *trimmer) isIdle() bool { return !tr.wanted && !tr.passing }

// states returns the PG states that describe what the trimmer is doing.
func (tr *trimmer) states() states {
	if tr.passing && tr.found {
		return sSnapTrim
	}
	return 0
}

// noteCloned records a write to a clone, which makes the clone serve the newest snapshot.
func (tr *trimmer) noteCloned(k store.Key) {
	if tr.listing {
		tr.cloned = append(tr.cloned, k)
	}
	if i, found := slices.BinarySearchFunc(tr.garbage, k, func(it store.Item, k store.Key) int {
		return it.Key.Compare(k)
	}); found {
		tr.garbage = slices.Delete(tr.garbage, i, i+1)
	}
}

// tick advances the trimming pass. It does not wait for the PG to be clean, because a full cluster may be unable to
// recover until trimming frees space.
func (tr *trimmer) tick() {
	if tr.isIdle() || tr.listing || !tr.queue.peering.serving() || !tr.knowsVersions() {
		return
	}
	if !tr.passing {
		tr.wanted, tr.passing, tr.found, tr.left, tr.more = false, true, false, keyRange{first: true, end: true}, true
	}
	pace := tr.cfg.Trim
	pace.refill(tr.now.Mono)
	for len(tr.garbage) > 0 && pace.budget > 0 && tr.remove(&tr.garbage[0]) {
		tr.garbage = tr.garbage[1:]
		pace.budget--
	}
	switch {
	case len(tr.garbage) > 0:
	case !tr.more:
		tr.passing = false
	// The first page is listed regardless of the budget, so that the PG's state shows promptly that there are clones to
	// trim.
	case pace.budget > 0 || tr.left.first:
		tr.listPage()
	}
}

// listPage reads the next page of keys and queues the clones that no snapshot needs for removal.
func (tr *trimmer) listPage() {
	tr.listing, tr.cloned = true, nil
	id := tr.cfg.PG
	missing, keys := tr.missingClones()
	from, to := keys.bounds(tr.own.span())
	type markedPage struct {
		page
		marks map[store.Key]error
	}
	missingBefore := tr.own.missing.len()
	tr.host.afterDurable(func() {
		tr.host.read(func(r store.Reader) any {
			if st, err := r.PG(id); err == nil && st.Stats.Clones == 0 {
				return markedPage{marks: readMarks(r, missing, nil)}
			}
			items, more, err := r.List(from, to, 0)
			return markedPage{page{items: items, more: more, err: err}, readMarks(r, missing, items)}
		}, func(res any) {
			tr.listing = false
			got := res.(markedPage)
			if got.err != nil || !tr.passing {
				return // the next tick tries again
			}
			if got.more {
				keys.to, keys.end = got.items[len(got.items)-1].Key, false
			}
			tr.more, tr.left = !keys.end, keyRange{from: keys.to, end: true}
			for i := range got.items {
				tr.noteLoss(&got.items[i])
			}
			tr.cfg.Trim.budget -= (len(got.items) + len(missing)) / keysPerRemoval
			// Where a clone is missing, the store may have an outdated version. That one sorts last, and is dropped.
			items := append(missing, got.items...)
			slices.SortStableFunc(items, func(a, b store.Item) int { return a.Key.Compare(b.Key) })
			items = slices.CompactFunc(items, func(a, b store.Item) bool { return a.Key == b.Key })
			tr.garbage = slices.DeleteFunc(items, func(it store.Item) bool {
				if !keys.holds(it.Key) || !tr.isGarbage(&it) {
					return true
				}
				keep := tr.keeps(&it)
				tr.kept = tr.kept || keep
				return keep || slices.Contains(tr.cloned, it.Key) || tr.mayBeSource(it.Key, got.marks, missingBefore)
			})
			tr.queue.restorer.resumeAll(got.marks)
			tr.found = tr.found || len(tr.garbage) > 0
			tr.tick() // the budget sets the pace, rather than the number of pages
		})
	})
}

// noteLoss records which snapshots are incomplete, if an item is a loss marker (25.10).
func (tr *trimmer) noteLoss(it *store.Item) {
	if !it.Key.IsClone() || !isLossMarker(it.Info.Modified) {
		return
	}
	tr.incomplete = tr.incompleteSnaps() // drops those that were removed
	for _, s := range tr.host.snaps() {
		if itemServes(it, s.ID) && !slices.Contains(tr.incomplete, s.ID) {
			tr.incomplete = append(tr.incomplete, s.ID)
			tr.host.emit(Changed{PG: tr.cfg.PG})
		}
	}
}

// incompleteSnaps returns the ids of the snapshots that have lost an object, oldest first. A new primary knows all of
// them after its first pass.
func (tr *trimmer) incompleteSnaps() (ids []osdmap.Epoch) {
	for _, s := range tr.host.snaps() {
		if slices.Contains(tr.incomplete, s.ID) {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// missingClones returns the next clones that are missing locally, with their needed versions, and the part of tr.left
// in which no other clone is missing.
func (tr *trimmer) missingClones() (clones []store.Item, keys keyRange) {
	from, _ := tr.left.bounds(tr.own.span())
	at, _ := slices.BinarySearchFunc(tr.own.missing.keys, from, store.Key.Compare)
	next, keys := tr.own.missing.keys[at:], tr.left
	if len(next) > store.MaxPage {
		next = next[:store.MaxPage]
		keys.to, keys.end = next[len(next)-1], false
	}
	for _, k := range next {
		if k.IsClone() {
			clones = append(clones, store.Item{Key: k, Info: store.Info{Version: store.Version(tr.own.missing.need[k].Need)}})
		}
	}
	return clones, keys
}

// isGarbage reports whether an item is a clone that serves no snapshot. A later snapshot cannot change that, because
// its id is above the clone's version.
func (tr *trimmer) isGarbage(it *store.Item) bool {
	return it.Key.IsClone() &&
		!slices.ContainsFunc(tr.host.snaps(), func(s osdmap.Snap) bool { return itemServes(it, s.ID) })
}

// remove issues the removal of a clone, or starts its repair if one is needed first. It returns false if the removal
// has to wait.
func (tr *trimmer) remove(it *store.Item) bool {
	qu, k, v := tr.queue, it.Key, wire.PGVersion(it.Info.Version)
	o := qu.objects[k.Head()]
	headIsLoading := o != nil && o.loading
	if headIsLoading || qu.writer.isHeldBack(k) || qu.writer.count() >= maxTrimInFlight {
		return false
	}
	if tr.own.missing.has(k) && !tr.own.missing.needs(k, v) {
		tr.wanted = true // the clone has changed since it was listed
		return true
	}
	// Repair a corrupt or outdated clone first, because the removal's log entry must record the correct prior version
	// in case it is undone (5.6).
	if !tr.own.missing.has(k) && (it.Damaged || tr.group.checkAgainstLog(k, v) != nil) && qu.recovery.repairOwn(k) {
		return true // the repair is followed by another pass
	}
	if !qu.recovery.abandon(k) {
		return false
	}
	sub := subWriteTo(k, v)
	sub.Steps = []wire.Step{{Op: wire.StepRemove}}
	qu.writer.orderWithoutClient(k, sub)
	return true
}

// abandon stops the recovery of an object whose removal the caller is about to order, which clears it from each
// replica's missing set. It returns false while the object is being transferred, because the transfer could restore it.
func (rec *recovery) abandon(k store.Key) bool {
	if slices.ContainsFunc(rec.activeByHash[k.Hash], func(tr *transfer) bool { return tr.key == k }) {
		return false
	}
	for _, q := range rec.group.members() {
		q.missing.remove(k)
	}
	delete(rec.unfound, k)
	delete(rec.pushNotBefore, k)
	return true
}
