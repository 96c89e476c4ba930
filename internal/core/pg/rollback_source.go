package pg

import (
	"math"
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Trimming spares a clone while a rollback may need it as its source (25.12). That is so if the clone's head is marked,
// or could be marked again by a revert (5.17). One faulty disk cannot cause a revert once two disks have the head's
// newest version. Until then, the head may go back to any version that it has had since the PG was last clean.

// readMarks finds out which of the clones in a trimming pass may be the source of an unfinished rollback: only those
// that have an omap, or whose omap is unknown. It maps each to the error that project returns for its head. It does I/O,
// so it runs outside the state machine.
func readMarks(r store.Reader, missing, stored []store.Item) map[store.Key]error {
	marks := map[store.Key]error{}
	for i, it := range slices.Concat(missing, stored) {
		if it.Key.IsClone() && (i < len(missing) || it.Info.OmapRows > 0) {
			_, marks[it.Key] = project(r, it.Key.Head())
		}
	}
	return marks
}

// mayBeSource reports whether the trimmer must spare a clone. If it is only for lack of proof, the head is recovered
// first, because the space that the clone takes may be what the rest of recovery is waiting for (H137). missingBefore
// is the size of the missing set from before marks was read.
func (tr *trimmer) mayBeSource(k store.Key, marks map[store.Key]error, missingBefore int) bool {
	err, suspect := marks[k]
	if !suspect || err != nil {
		return suspect
	}
	head := k.Head()
	isUnmarkedNow := !tr.own.missing.has(head) && tr.own.missing.len() == missingBefore
	if tr.rulesOutMark(head, isUnmarkedNow) {
		return false
	}
	tr.wanted = true
	tr.queue.recovery.demand(head)
	return true
}

// rulesOutMark reports whether no version that an object has, or may go back to, is marked. isUnmarkedNow is set if the
// primary has read the newest version.
func (tr *trimmer) rulesOutMark(head store.Key, isUnmarkedNow bool) bool {
	history, isFinal := tr.own.historyOf(head), tr.isOnTwoDisks(head)
	if isUnmarkedNow && isFinal {
		return true
	}
	for _, e := range slices.Backward(history) {
		if mayLeaveMark(&e) {
			return false
		}
		isOldest := isFinal || e.Version.Epoch < tr.own.info.LEC || e.Prior.IsZero()
		if isOldest {
			return true
		}
	}
	isUnwritten := len(history) == 0 && tr.own.info.LogTail.Epoch < tr.own.info.LEC // since the PG was last clean
	return isUnmarkedNow && isUnwritten
}

// mayLeaveMark reports whether a log entry may have left its object marked. Such an entry belongs to no client, and
// neither does one that reverts to a marked version.
func mayLeaveMark(e *wire.PGEntry) bool {
	return !e.Delete && (e.Asker.GID == 0 || e.Asker.GID == math.MaxUint64)
}

// isOnTwoDisks reports whether two acting members have stored an object's newest version, or the only one in a pool of
// size 1.
func (tr *trimmer) isOnTwoDisks(k store.Key) bool {
	holders := len(tr.group.membersWhere(func(q *peer) bool { return q.countsAsReplica(k) }))
	if !tr.own.missing.has(k) {
		holders++
	}
	last := tr.own.lastLogged(k)
	isInFlight := last != nil && last.Version.Compare(tr.queue.writer.storedOnActing()) > 0
	return holders >= min(2, int(tr.iv.Size)) && !isInFlight
}
