package pg

import (
	"time"

	"zeph/pkg/wire"
)

// copiedRun is what a primary has copied since it last logged "pg recovered".
type copiedRun struct {
	wire.Copies
	since time.Duration // when the first transfer started
}

// countCopy counts a completed transfer for the logs. q is its recipient, or nil if that is the primary.
func (rec *recovery) countCopy(tr *transfer, q *peer) {
	n := wire.Copies{Objects: 1, Bytes: tr.bytes}
	run, all := &rec.counts.run, rec.cfg.Copied
	if run.Objects == 0 {
		run.since = tr.startedAt
	}
	run.Copies = run.Plus(n)
	if isMove := q != nil && q.target && !rec.iv.isUndersized(); isMove { // as in countMissing
		all.Moved = all.Moved.Plus(n)
	} else {
		all.Restored = all.Restored.Plus(n)
	}
}

// logRecovered logs what the PG has copied, once its state s shows that nothing is left.
func (pg *PG) logRecovered(s states) {
	const unfinished = sRecovering | sRecoveryWait | sRecoveryFull | sBackfilling | sBackfillWait | sBackfillFull | sUnfound
	run := &pg.counts.run
	switch {
	case run.Objects == 0:
	case pg.pri == nil: // another primary completes the work
		*run = copiedRun{}
	case s&(sActive|sPeered) != 0 && s&unfinished == 0:
		took := (pg.now.Mono - run.since).Round(time.Millisecond)
		pg.host.logInfo("pg recovered", "objects", run.Objects, "bytes", run.Bytes, "took", took, "state", s.String())
		*run = copiedRun{}
	}
}
