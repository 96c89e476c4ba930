package pg

import "time"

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

// patience returns how long to wait for the answer to a transfer's part before sending it again.
func (rec *recovery) patience(tr *transfer) time.Duration {
	if rec.cfg.Parts.isBusy(rec.now.Mono) && !tr.client {
		return maxPatience
	}
	return 4 * rec.settings.Repeat
}
