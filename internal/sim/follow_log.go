package sim

import (
	"cmp"
	"slices"

	"zeph/internal/core/pg"
	"zeph/internal/view/pgview"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// shownEntries is how many of each log's durable entries the web UI gets.
const shownEntries = 8

// followedLog is the end of one OSD's log.
type followedLog struct {
	replica *pg.PG // nil if the OSD is dead or has no replica
	store   *mem.Store
	id      osdmap.PGID // the followed PG, or its parent if this OSD has not split that yet
	info    wire.PGInfo
	entries []pgview.Entry
}

// logs returns the log of each OSD that is shown. An entry is divergent if it is not in the log of the replica that
// was activated last, although it is older than that activation (protocol 5.6).
func (f *follower) logs() []*followedLog {
	var all []*followedLog
	latest := new(followedLog)
	for _, n := range f.osds {
		log := f.logOn(n)
		all = append(all, log)
		if log.info.LES > latest.info.LES {
			latest = log
		}
	}
	for _, log := range all {
		for i, e := range log.entries {
			v := wire.PGVersion{Epoch: osdmap.Epoch(e.Epoch), Seq: e.Seq}
			isOutdated := log.info.LES < latest.info.LES && v.Epoch < latest.info.LES
			if isOutdated && !latest.knows(v) {
				log.entries[i].State = pgview.Divergent
			}
		}
	}
	return all
}

// knows reports whether the log contains a version, or may have before it was trimmed.
func (log *followedLog) knows(v wire.PGVersion) bool {
	if log.replica != nil {
		return log.replica.Knows(v)
	}
	before, _, err := log.store.LogBefore(log.id, store.Version{Epoch: v.Epoch, Seq: v.Seq + 1}, 1)
	isFound := len(before) > 0 && wire.PGVersion(before[0].Version) == v
	return err != nil || isFound || v.Compare(log.info.LogTail) <= 0
}

// logOn reads a log from an OSD's disk, and adds what the OSD has submitted to the disk since.
func (f *follower) logOn(n *Node) *followedLog {
	log := &followedLog{replica: f.replicaOn(n), store: n.disk.inspected(), id: f.pg}
	var durable []store.LogEntry
	if state := storedReplicaOf(log.store, f.pg); len(state.Info) > 0 {
		log.id = state.Span.PG
		_ = wire.ParseBody(state.Info, &log.info, false) // a corrupt replica is shown as empty
		durable, _, _ = log.store.LogBefore(log.id, store.Version{Epoch: state.Head.Epoch + 1}, shownEntries)
		slices.Reverse(durable)
	}
	if log.replica != nil {
		log.info = *log.replica.History()
	}
	future := n.disk.afterPending(log.id, durable)
	has := func(entries []store.LogEntry, e store.LogEntry) bool {
		return slices.ContainsFunc(entries, func(other store.LogEntry) bool { return other.Version == e.Version })
	}
	for i := max(0, len(future)-shownEntries); i < len(future); i++ {
		if has(durable, future[i]) {
			log.add(future[i], pgview.Durable, future[i+1:])
		} else {
			log.add(future[i], pgview.Pending, nil)
		}
	}
	for _, e := range durable {
		if !has(future, e) {
			log.add(e, pgview.Divergent, nil)
		}
	}
	slices.SortStableFunc(log.entries, func(a, b pgview.Entry) int { return cmp.Compare(a.Seq, b.Seq) })
	return log
}

// add appends an entry. A durable entry is shown as missing if the OSD does not have the data that it stands for, and
// none of the later entries supersedes it.
func (log *followedLog) add(stored store.LogEntry, state string, later []store.LogEntry) {
	e := parseEntry(stored)
	isSuperseded := func(next store.LogEntry) bool { return parseEntry(next).Object == e.Object }
	if state == pgview.Durable && log.isMissing(&e) && !slices.ContainsFunc(later, isSuperseded) {
		state = pgview.Missing
	}
	log.entries = append(log.entries, pgview.Entry{Epoch: uint64(stored.Version.Epoch), Seq: stored.Version.Seq,
		Object: e.Object.Name, Request: pgview.RequestOf(e.Asker), State: state})
}

func parseEntry(stored store.LogEntry) (e wire.PGEntry) {
	_ = wire.ParseBody(stored.Entry, &e, false) // the core has encoded it
	return e
}

// isMissing reports whether the disk does not have the object that an entry has written.
func (log *followedLog) isMissing(e *wire.PGEntry) bool {
	if e.Delete || e.Code != 0 || e.Object.Name == "" {
		return false
	}
	o := e.Object
	key := store.Key{Pool: log.id.Pool, Hash: o.Hash, Namespace: o.Namespace, Name: o.Name, Clone: store.Version(o.Clone)}
	versions := log.store.Versions(key)
	if len(versions) == 0 {
		return true
	}
	// An erasure-coded PG keeps the shard that a write has replaced, so that it can undo the write.
	isKept := func(old store.Info) bool { return wire.PGVersion(old.Version) == e.Version }
	if slices.ContainsFunc(versions[:len(versions)-1], isKept) {
		return false
	}
	if log.replica != nil && log.replica.Lacks(key) {
		return true
	}
	return wire.PGVersion(versions[len(versions)-1].Version).Compare(e.Version) < 0
}

// inspected returns the disk's content for an observer. A store counts the reads that find corruption, and the OSD
// reports that count, so a store whose PG metadata may be corrupt is copied first.
func (d *disk) inspected() *mem.Store {
	if d.decays > 0 {
		return d.store.Clone()
	}
	return d.store
}

// afterPending returns what the end of a PG's log will be once the pending transactions are durable.
func (d *disk) afterPending(id osdmap.PGID, durable []store.LogEntry) []store.LogEntry {
	var txns []*store.Txn
	for _, o := range d.outcomes {
		if !o.done {
			txns = append(txns, o.txn)
		}
	}
	for _, waiting := range d.queued {
		txns = append(txns, waiting.Txn)
	}
	log := slices.Clone(durable)
	for _, txn := range txns {
		for i := range txn.Ops {
			switch op := &txn.Ops[i]; {
			case op.PG != id:
			case op.Kind == store.OpAppendLog:
				log = append(log, op.Entries...)
			case op.Kind == store.OpRewindLog:
				log = slices.DeleteFunc(log, func(e store.LogEntry) bool { return e.Version.Compare(op.Version) > 0 })
			}
		}
	}
	return log
}
