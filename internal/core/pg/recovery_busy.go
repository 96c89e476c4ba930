package pg

import (
	"time"

	"zeph/pkg/wire"
)

// PartTraffic tracks whether large parts of objects are getting through to or from an OSD (10.4). All PGs share the
// OSD's disk and links, so while they are, an unanswered part is probably queued behind others. Resending it would only
// lengthen the queue. The zero value is ready to use.
type PartTraffic struct{ busyUntil time.Duration }

const (
	largePart   = 256 << 10       // smaller parts do not queue up for seconds
	partGap     = 5 * time.Second // the longest pause between two parts on a busy link
	maxPatience = time.Minute     // how long a part that was really lost can go unnoticed
)

// note records that a part of n bytes has arrived or been acknowledged.
func (t *PartTraffic) note(n int, now time.Duration) {
	if n >= largePart {
		t.busyUntil = now + partGap
	}
}

func (t *PartTraffic) isBusy(now time.Duration) bool { return now < t.busyUntil }

// patience returns how long to wait for the answer to a transfer's part before sending it again, or a probe.
func (rec *recovery) patience(tr *transfer) time.Duration {
	if !rec.cfg.Parts.isBusy(rec.now.Mono) || tr.mayProbe() || rec.isAwaited(tr) {
		return 4 * rec.settings.Repeat
	}
	return maxPatience
}

// mayBeInTransit reports whether a transfer's part, or the answer to it, may still be crossing a slow link.
func (rec *recovery) mayBeInTransit(tr *transfer) bool {
	other := tr.from
	if tr.to != nil {
		other = tr.to.id
	}
	return rec.cfg.Links.MayCarry(other, wire.Bulk, tr.sent, rec.now.Mono)
}

// isAwaited reports whether a client waits for a transfer, even if it has arrived after the transfer's start. A write
// to any object of a backfill batch waits for all of the batch's transfers.
func (rec *recovery) isAwaited(tr *transfer) bool {
	if tr.batch != 0 {
		return rec.clients.isQueuedIn(rec.backfill.batches[tr.to.id].keys)
	}
	return tr.client || rec.clients.isQueued(tr.key)
}

// mayProbe reports whether to ask the destination about an unanswered part, instead of sending it again. A large part
// may wait for a slow disk for seconds, and reading and sending it again would take time from the disk at the source.
func (tr *transfer) mayProbe() bool { return tr.to != nil && tr.to.probes && tr.sentBytes >= largePart }

// probe asks whether the current part has arrived. It follows the part on the same session, so it cannot overtake it.
func (rec *recovery) probe(tr *transfer) {
	tr.sent, tr.probed = rec.now.Mono, true
	rec.group.sendTo(tr.to.id, wire.Bulk, wire.TypePGPush, &wire.PGPush{
		Object: objectOf(tr.key), Version: tr.need, Batch: tr.batch, Go: tr.round,
		Part: tr.current.number, Last: tr.sentLast, Probe: true,
	}, nil)
}
