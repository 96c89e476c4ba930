package raftview

import (
	"time"

	"zeph/internal/core/raftrecord"
)

// span is the period in which an event has happened, on the client's clock. It is zero if that is unknown.
type span struct{ earliest, latest time.Time }

// A monotonic clock is assumed to be off by at most one part in driftParts.
const driftParts = 10_000

// spanOf returns when one of the record's events has happened. The monitor has measured the event's age at some moment
// between the request and the reply, so no two clocks have to agree on the time of day.
func (r *reply) spanOf(e *raftrecord.Event) span {
	ms, ok := r.record.Ages[e.Seq]
	if !ok {
		return span{}
	}
	age := time.Duration(ms) * time.Millisecond
	doubt := time.Millisecond + 2*age/driftParts
	return span{r.askedAt.Add(-age - doubt), r.repliedAt.Add(-age + doubt)}
}

// isBefore reports whether one event is known to have happened before another.
func (s span) isBefore(other span) bool {
	return s != span{} && other != span{} && s.latest.Before(other.earliest)
}
