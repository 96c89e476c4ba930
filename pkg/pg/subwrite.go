package pg

import (
	"errors"
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// handleSubWrite applies a write of the primary, if it is the next one (7.3).
func (pg *PG) handleSubWrite(r core.Received, w *wire.SubWrite) {
	drop := func() { pg.emit(core.Drop{To: r.Request}) }
	if pg.isDiscarded() || pg.m == nil || pg.rep == nil {
		drop()
		return
	}
	id, ok := pg.osdOf(r.From)
	stale := !ok || w.To != pg.cfg.GID || w.Interval != pg.iv.First || id != pg.iv.Primary
	if stale || pg.iv.isStray(pg.cfg.OSD) {
		drop()
		return
	}
	if !pg.rep.activated {
		size := len(r.Bulk) + 512
		if pg.rep.earlyBytes+size > maxEarlyBytes {
			pg.fail(r.Request, wire.Busy.Errorf("pg %v: this copy is not activated yet", pg.cfg.PG))
			return
		}
		pg.sometimes("pg gets a write before its activation")
		pg.rep.early, pg.rep.earlyBytes = append(pg.rep.early, earlyWrite{r, w}), pg.rep.earlyBytes+size
		return
	}
	if w.Round != pg.rep.round {
		drop()
		return
	}
	if pg.rep.checkingPrior {
		pg.rep.queued = append(pg.rep.queued, earlyWrite{r, w})
		return
	}
	reply := &wire.SubWriteReply{PG: w.PG, Interval: w.Interval, Round: w.Round, To: r.From.GID}
	pg.rep.unanswered = append(pg.rep.unanswered, r.Request)
	if t := newTraced(r.Trace); t != nil {
		if pg.rep.traced == nil {
			pg.rep.traced = map[core.Request]*traced{}
		}
		pg.rep.traced[r.Request] = t
	}
	switch {
	case w.Version.Compare(pg.own.info.LastUpdate) <= 0: // a repeated sub-write: acknowledge it again
		pg.afterDurable(func() { pg.ackSubWrite(r, reply, w) })
	case w.Previous != pg.own.info.LastUpdate || pg.buggify(1):
		pg.sometimes("pg asks for writes again")
		reply.Ack, reply.Version = wire.AckResend, pg.own.info.LastUpdate
		pg.answerSubWrite(r.Request, reply)
	default:
		pg.applyIfPriorMatches(r, reply, w)
	}
}

// unstoredWrites describes the writes to an object that are not durable on this copy.
type unstoredWrites struct {
	version wire.PGVersion // version of the last write; zero: it deletes the object
	count   int            // number of writes
}

// applyIfPriorMatches applies a write if this copy has the object in the version before it (7.8). It reads the store for that,
// because rot and lost writes leave no other trace.
func (pg *PG) applyIfPriorMatches(r core.Received, reply *wire.SubWriteReply, w *wire.SubWrite) {
	k, _ := pg.own.keyFor(&w.Target)
	last, unstored := pg.rep.unstored[k]
	switch {
	case w.EntryOnly:
		pg.applySubWrite(r, reply, w, logOnly)
	case deletes(w.Steps) || len(w.Steps) == 0 || unstored && last.version == w.Prior:
		pg.applySubWrite(r, reply, w, fullWrite)
	case pg.own.missing.has(k):
		pg.applySubWrite(r, reply, w, logAndMissing)
	default:
		pg.rep.checkingPrior = true
		pg.rep.traced[r.Request].waited(pg.now)
		pg.measure(pg.rep.traced[r.Request])
		pg.readPrior(k, w.Prior, func(how extent, newer wire.PGVersion) {
			pg.rep.checkingPrior = false
			pg.hasRead(pg.rep.traced[r.Request])
			if newer.IsZero() || !w.MayRefuse {
				pg.applySubWrite(r, reply, w, how)
			} else {
				reply.Ack, reply.Version = wire.AckRefused, newer
				pg.answerSubWrite(r.Request, reply)
			}
			queued := pg.rep.queued
			pg.rep.queued = nil
			for _, b := range queued {
				pg.handleSubWrite(b.r, b.w)
			}
		})
	}
}

// readPrior compares the version in the store with the one that a write builds on, and passes the result to then. newer is set
// if the primary is wrong: the log has another version than the primary assumes, or it has none, and the store has a newer one.
func (pg *PG) readPrior(k store.Key, prior wire.PGVersion, then func(how extent, newer wire.PGVersion)) {
	type version struct {
		wire.PGVersion
		err error
	}
	readVersion := func(then func(have version)) {
		pg.read(func(r store.Reader) any {
			info, err := r.Stat(k)
			if errors.Is(err, store.ErrNotFound) {
				return version{}
			}
			return version{wire.PGVersion(info.Version), err}
		}, func(res any) { then(res.(version)) })
	}
	matches := func(have version) bool { return have.err == nil && have.PGVersion == prior }
	readVersion(func(have version) {
		if matches(have) {
			then(fullWrite, wire.PGVersion{})
			return
		}
		pg.afterDurable(func() { // writes that were under way may explain the difference
			readVersion(func(have version) {
				last := pg.own.lastLogged(k)
				switch {
				case matches(have):
					then(fullWrite, wire.PGVersion{})
				case last != nil && versionAfter(last) != prior:
					then(logAndMissing, last.Version)
				case last == nil && have.Compare(prior) > 0:
					then(logAndMissing, have.PGVersion)
				default:
					pg.own.unsure = true
					then(logAndMissing, wire.PGVersion{})
				}
			})
		})
	})
}

// applySubWrite applies a write, and acknowledges it when it is durable.
func (pg *PG) applySubWrite(r core.Received, reply *wire.SubWriteReply, w *wire.SubWrite, how extent) {
	k, _ := pg.own.keyFor(&w.Target)
	pg.rep.scrub.noteWrite(k)
	rep := pg.rep
	if how == fullWrite {
		if rep.unstored == nil {
			rep.unstored = map[store.Key]unstoredWrites{}
		}
		v := w.Version
		if deletes(w.Steps) {
			v = wire.PGVersion{}
		}
		rep.unstored[k] = unstoredWrites{v, rep.unstored[k].count + 1}
	}
	rep.traced[r.Request].waited(pg.now)
	pg.measure(rep.traced[r.Request])
	pg.own.apply(w, k, r.Bulk, how, func() {
		pg.hasCommitted(rep.traced[r.Request])
		if last := rep.unstored[k]; how == fullWrite {
			if last.count--; last.count == 0 {
				delete(rep.unstored, k)
			} else {
				rep.unstored[k] = last
			}
		}
		pg.ackSubWrite(r, reply, w)
		pg.recycle(r.Bulk)
	})
}

// ackSubWrite acknowledges a write that is durable.
func (pg *PG) ackSubWrite(r core.Received, reply *wire.SubWriteReply, w *wire.SubWrite) {
	ack := *reply
	ack.Ack, ack.Version = wire.AckApplied, w.Version
	ack.Complete = completeUpto(w.Version, &pg.own.missing)
	// A write without steps needs no such report: the primary knows that the other copies lack the object, see revertLost.
	if k, _ := pg.own.keyFor(&w.Target); len(w.Steps) > 0 {
		m, lacks := pg.own.missing.need[k]
		ack.Lacks = lacks && m.Need.Compare(w.Version) >= 0
	}
	ack.Times = pg.rep.traced[r.Request].result(pg.now)
	s := pg.ownSpace()
	ack.Used, ack.Size, ack.Coming, ack.At = s.Used, s.Size, s.Coming, s.At
	pg.answerSubWrite(r.Request, &ack)
}

// answerSubWrite answers a sub-write. At the end of an interval, stop drops the requests that have no answer.
func (pg *PG) answerSubWrite(to core.Request, reply *wire.SubWriteReply) {
	delete(pg.rep.traced, to)
	pg.rep.unanswered = slices.DeleteFunc(pg.rep.unanswered, func(r core.Request) bool { return r == to })
	pg.emit(core.Reply{To: to, Epoch: pg.Epoch(), Body: reply})
}
