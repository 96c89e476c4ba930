package pg

import (
	"fmt"
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/pkg/units"
	"zeph/pkg/wire"
)

// lostObject describes an unfound object.
type lostObject struct {
	need    wire.PGVersion
	damaged bool // the object has replicas, but too few are intact
}

// markUnfound records that no reachable OSD has an object. Operations on the object block (5.10).
func (rec *recovery) markUnfound(tr *transfer) {
	rec.endTransfer(tr)
	rec.markUndecodable(tr.key, tr.need, len(tr.damagedAt) > 0)
}

// markUndecodable marks an object as unfound. In an erasure-coded pool, an object can be unfound even though the
// primary has its own shard (23.16).
func (rec *recovery) markUndecodable(k store.Key, need wire.PGVersion, corrupt bool) {
	if rec.unfound == nil {
		rec.unfound = map[store.Key]lostObject{}
	}
	if !rec.isUnfound(k) { // pushes to several members may fail for the same reason
		rec.sometimes("pg finds no copy of an object")
		rec.logWarn("pg object unfound", "object", k.String(), "version", need.String())
	}
	rec.unfound[k] = lostObject{need: need, damaged: corrupt}
	rec.clients.runKey(k)
}

// clearUnfound makes recovery search for unfound objects again, because another replica has appeared.
func (rec *recovery) clearUnfound() {
	rec.unfound = nil
}

// isUnfound reports whether no reachable replica has an object.
func (rec *recovery) isUnfound(k store.Key) bool {
	_, lost := rec.unfound[k]
	return lost
}

// countUnfound returns the number of unfound objects.
func (rec *recovery) countUnfound() int { return len(rec.unfound) }

// unfoundKeys returns the unfound objects, in order.
func (rec *recovery) unfoundKeys() []store.Key { return sortedKeys(rec.unfound) }

// listUnfound replies with the unfound objects and the OSDs that may have them.
func (rec *recovery) listUnfound(to core.Request) {
	u := status.Unfound{PG: rec.cfg.PG.String(), Objects: []status.UnfoundOne{}, Asked: notNil(osdsOf(rec.iv.Acting)), ToAsk: notNil(rec.mayHaveUnfound())}
	for _, k := range sortedKeys(rec.unfound) {
		m := rec.own.missing.need[k]
		one := status.UnfoundOne{Namespace: k.Namespace, Name: k.Name, Clone: cloneText(k), Need: rec.unfound[k].need.String()}
		if !m.Have.IsZero() && m.Have != m.Need && !rec.isErasure() {
			one.Prior = m.Have.String()
		}
		u.Objects = append(u.Objects, one)
	}
	for _, p := range rec.group.peers {
		if p.info != nil && !slices.Contains(u.Asked, p.id) {
			u.Asked = append(u.Asked, p.id)
		}
	}
	rec.answerJSON(to, "", u)
}

// giveUpUnfound executes an operator's decision to delete the unfound objects, or to revert them to an older version
// that this OSD still has. This is only allowed once every OSD that may have the objects has been queried or marked
// lost (5.10). The PG must be serving.
func (rec *recovery) giveUpUnfound(to core.Request, revert bool) {
	if len(rec.unfound) == 0 {
		rec.answerJSON(to, fmt.Sprintf("pg %v has no unfound objects", rec.cfg.PG), []string{})
		return
	}
	if unasked := rec.mayHaveUnfound(); len(unasked) > 0 {
		rec.fail(to, wire.Denied.Errorf("pg %v: %v may have the objects: start these OSDs, or mark them lost", rec.cfg.PG, unasked))
		return
	}
	keys, clones := sortedKeys(rec.unfound), rec.clonesOfUnfound()
	what, do := "deleted", rec.deleteLost
	if revert {
		what, do = "reverted", rec.revertLost
	}
	rec.commands = append(rec.commands, to)
	all := slices.Clone(keys)
	for _, k := range keys {
		if clone, ok := clones[k]; ok {
			all = append(all, clone)
		}
	}
	rec.afterDurable(func() {
		rec.read(func(r store.Reader) any { return statAll(r, all) }, func(res any) {
			rec.commands = slices.DeleteFunc(rec.commands, func(r core.Request) bool { return r == to })
			stored := res.(map[store.Key]store.Info)
			if revert { // an older version of a clone may be incomplete, so a clone can only be deleted
				keys = slices.DeleteFunc(keys, func(k store.Key) bool {
					return k.IsClone() || stored[k].Version == store.Version{}
				})
			}
			if slices.ContainsFunc(keys, func(k store.Key) bool { return !k.IsClone() && rec.isCloneBusy(clones[k]) }) {
				rec.fail(to, wire.Denied.Errorf("pg %v: clones are still being recovered; try again later", rec.cfg.PG))
				return
			}
			rec.applyToUnfound(to, what, keys, func(k store.Key) {
				if clone, ok := clones[k]; ok {
					rec.dropUnfinished(clone, stored[clone])
				}
				do(k)
			})
		})
	})
}

// statAll returns the store.Info for each key, omitting the objects that cannot be read.
func statAll(r store.Reader, keys []store.Key) map[store.Key]store.Info {
	infos := map[store.Key]store.Info{}
	for _, k := range keys {
		if info, err := r.Stat(k); err == nil {
			infos[k] = info
		}
	}
	return infos
}

// applyToUnfound calls do for each object that is still unfound, and then replies to the command.
func (rec *recovery) applyToUnfound(to core.Request, what string, keys []store.Key, do func(store.Key)) {
	names := []string{}
	for _, k := range keys {
		if !rec.isUnfound(k) || rec.own.keyOfWrite(rec.lostWrite(k)) != k {
			// Skip an object that is no longer unfound. Also skip one that is placed by a locator key, because the log
			// does not record that key, so no write can address the object.
			continue
		}
		if rec.isErasure() && rec.backfill.locks(k) { // the target is about to record the object as missing
			continue
		}
		do(k)
		delete(rec.unfound, k)
		names = append(names, k.String())
	}
	text := fmt.Sprintf("pg %v: %s %s", rec.cfg.PG, units.CountText(len(names), "object"), what)
	if left := len(rec.unfound); left > 0 && rec.isErasure() {
		text += fmt.Sprintf("; %d left, try again once backfill has passed them", left)
	} else if left > 0 {
		text += fmt.Sprintf("; %d left without an older version here", left)
	}
	rec.answerJSON(to, text, names)
	rec.clients.runAll()
}

// mayHaveUnfound returns the OSDs that may have an unfound object but cannot be queried. These are the members of past
// intervals that are down but not marked lost, and that may have been acting when one of the needed versions was
// written.
func (rec *recovery) mayHaveUnfound() []osdmap.OSDID {
	var since osdmap.Epoch
	for i, k := range sortedKeys(rec.unfound) {
		if e := rec.unfound[k].need.Epoch; i == 0 || e < since {
			since = e
		}
	}
	var ids []osdmap.OSDID
	for _, iv := range rec.own.info.Past {
		if iv.Last < since {
			continue
		}
		for _, m := range iv.Acting {
			if !isUpOnSameStore(rec.m, m) && !isLost(rec.m, m, iv.First) && !slices.Contains(ids, m.OSD) {
				ids = append(ids, m.OSD)
			}
		}
	}
	return ids
}

// deleteLost deletes an unfound object, which clears it from every replica's missing set. A client cannot do this
// itself, because its delete would block until the object is recovered.
func (rec *recovery) deleteLost(k store.Key) {
	sub := rec.lostWrite(k)
	sub.Steps = []wire.Step{{Op: wire.StepRemove}}
	for _, q := range rec.group.members() {
		q.missing.remove(k)
	}
	rec.writes.orderWithoutClient(k, sub)
}

// discardLost deletes an unfound object automatically, without waiting for an operator.
func (rec *recovery) discardLost(k store.Key) {
	rec.deleteLost(k)
	delete(rec.unfound, k)
}

// revertLost abandons the newest version of an unfound object. It issues a write without steps, which assigns a new
// version number to the older copy of the object that this OSD still has. The other replicas are then missing the new
// version, so recovery pushes it to them.
func (rec *recovery) revertLost(k store.Key) {
	sub := rec.lostWrite(k)
	need := wire.PGMissing{Object: objectOf(k), Need: rec.own.nextVersion()}
	rec.writes.orderWithoutClient(k, sub)
	for _, q := range rec.group.members() {
		if !isBeyondCursor(q.info, k) {
			q.missing.set(k, need)
		}
	}
}

// lostWrite builds a write with no steps for a missing object.
func (rec *recovery) lostWrite(k store.Key) *wire.SubWrite {
	return subWriteTo(k, rec.unfound[k].need)
}

// failCommands fails the commands that are waiting for the store.
func (rec *recovery) failCommands(err *wire.Error) {
	for _, r := range rec.commands {
		rec.fail(r, err)
	}
	rec.commands = nil
}
