package pg

import (
	"fmt"
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// giveUpUnfound carries out an operator's decision about unfound objects: they are deleted, or an older version that is still
// here becomes the newest. That is allowed only when all OSDs that may have the objects were asked, or are marked lost (5.10).
func (pg *PG) giveUpUnfound(to core.Request, revert bool) {
	r := &pg.pri.recovery
	if len(r.unfound) == 0 {
		pg.answerJSON(to, fmt.Sprintf("pg %v has no unfound objects", pg.cfg.PG), []string{})
		return
	}
	if !pg.serving() {
		pg.fail(to, wire.Denied.Errorf("pg %v is %s", pg.cfg.PG, pg.State()))
		return
	}
	if unasked := pg.mayHaveUnfound(); len(unasked) > 0 {
		pg.fail(to, wire.Denied.Errorf("pg %v: %v may have the objects: start these OSDs, or mark them lost", pg.cfg.PG, unasked))
		return
	}
	keys := sortedKeys(r.unfound)
	if !revert {
		pg.applyToUnfound(to, "deleted", keys, pg.deleteLost)
		return
	}
	pg.pri.commands = append(pg.pri.commands, to)
	pg.read(func(r store.Reader) any {
		var older []store.Key
		for _, k := range keys {
			if info, err := r.Stat(k); err == nil && info.Version != (store.Version{}) {
				older = append(older, k)
			}
		}
		return older
	}, func(res any) {
		pg.pri.commands = slices.DeleteFunc(pg.pri.commands, func(r core.Request) bool { return r == to })
		pg.applyToUnfound(to, "reverted", res.([]store.Key), pg.revertLost)
	})
}

// applyToUnfound calls do for each object that is still unfound, and answers the command.
func (pg *PG) applyToUnfound(to core.Request, what string, keys []store.Key, do func(store.Key)) {
	r := &pg.pri.recovery
	names := []string{}
	for _, k := range keys {
		_, lost := r.unfound[k]
		t := wire.Target{Namespace: k.Namespace, Object: k.Name}
		if same, _ := pg.own.keyFor(&t); !lost || same != k {
			continue // the object is placed by a key that the log does not contain
		}
		do(k)
		delete(r.unfound, k)
		names = append(names, k.String())
	}
	text := fmt.Sprintf("pg %v: %d objects %s", pg.cfg.PG, len(names), what)
	if left := len(r.unfound); left > 0 {
		text += fmt.Sprintf("; %d have no older version here", left)
	}
	pg.answerJSON(to, text, names)
	pg.runAll()
}

// mayHaveUnfound returns the OSDs that may have an unfound object, and cannot be asked: members of past intervals that are
// down, not marked lost, and may have been acting when one of these versions was written.
func (pg *PG) mayHaveUnfound() []osdmap.OSDID {
	var since osdmap.Epoch
	for i, k := range sortedKeys(pg.pri.recovery.unfound) {
		if e := pg.own.missing.need[k].Need.Epoch; i == 0 || e < since {
			since = e
		}
	}
	var ids []osdmap.OSDID
	for _, iv := range pg.own.info.Past {
		if iv.Last < since {
			continue
		}
		for _, m := range iv.Acting {
			if !isUpOnSameStore(pg.m, m) && !isLost(pg.m, m, iv.First) && !slices.Contains(ids, m.OSD) {
				ids = append(ids, m.OSD)
			}
		}
	}
	return ids
}

// deleteLost orders the deletion of an unfound object. A client cannot delete it, because its write would wait for recovery.
// Afterwards no copy lacks the object any more.
func (pg *PG) deleteLost(k store.Key) {
	sub := pg.lostWrite(k)
	sub.Steps = []wire.Step{{Op: wire.StepRemove}}
	for _, q := range pg.pri.group.members() {
		q.missing.remove(k)
	}
	pg.orderLost(k, sub)
}

// orderLost orders a write without a client, under the object's lock.
func (pg *PG) orderLost(k store.Key, sub *wire.SubWrite) {
	o := pg.objects[k]
	if o == nil {
		o = &object{key: k}
		pg.objects[k] = o
	}
	o.writers++
	o.known = false
	pg.orderWrite(&write{sub: sub, key: k, obj: o})
}

// revertLost gives up the newest version of an unfound object: the older one that this OSD has gets a new version number. That
// takes a write without steps. Afterwards the other copies lack the object at its new version, and recovery copies it to them.
func (pg *PG) revertLost(k store.Key) {
	sub := pg.lostWrite(k)
	need := wire.PGMissing{Object: objectOf(k), Need: pg.own.nextVersion()}
	pg.orderLost(k, sub)
	for _, q := range pg.pri.group.members() {
		if !isBeyondCursor(q.info, k) {
			q.missing.set(k, need)
		}
	}
}

// lostWrite returns a write to a missing object, without steps.
func (pg *PG) lostWrite(k store.Key) *wire.SubWrite {
	return &wire.SubWrite{
		Target: wire.Target{Namespace: k.Namespace, Object: k.Name}, Prior: pg.own.missing.need[k].Need,
	}
}
