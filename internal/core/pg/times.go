package pg

import (
	"cmp"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// traced holds the timings of a traced request. Its methods accept a nil receiver, which stands for an untraced
// request.
type traced struct {
	core.Trace
	times wire.Times
}

// newTraced starts timing a request that has just arrived. It returns nil if the request is not traced.
func newTraced(t *core.Trace) *traced {
	if t == nil {
		return nil
	}
	return &traced{*t, wire.Times{Inbox: wire.MicrosOf(t.Inbox)}}
}

// measure arranges for the next store effect to be timed if the request is traced.
func (h *host) measure(t *traced) { h.measureNext = t != nil }

// emitMeasured emits an effect identified by tok, preceded by a core.Measure effect if measure has requested timing.
func (h *host) emitMeasured(tok core.Token, e core.Effect) {
	if h.measureNext {
		h.measureNext = false
		h.emit(core.Measure{Token: tok})
	}
	h.emit(e)
}

// since returns the time since the request arrived.
func (t *traced) since(now core.Time) wire.Micros { return wire.MicrosOf(now.Mono - t.Arrived) }

// unexplained returns the time since the request arrived that has not been attributed to a stage.
func (t *traced) unexplained(now core.Time) wire.Micros {
	all := t.since(now)
	return all - min(all, t.times.Inbox+t.times.Wait+t.times.Read)
}

// waited records that a request has finished waiting and is about to use the store. Any time not yet attributed to a
// stage counts as wait time.
func (t *traced) waited(now core.Time) {
	if t != nil {
		t.times.Wait += t.unexplained(now)
	}
}

// hasRead adds a completed read's duration to the trace. The read must have started after the last call to waited.
func (h *host) hasRead(t *traced) {
	if t != nil {
		t.times.Read += cmp.Or(h.took, t.unexplained(h.now))
	}
}

// hasCommitted records a completed commit's duration in the trace. The commit must have started after the last call to
// waited.
func (h *host) hasCommitted(t *traced) {
	if t != nil {
		t.times.Commit = cmp.Or(h.took, t.unexplained(h.now))
	}
}

// sentTo records that a sub-write was sent or resent to a replica, and returns the trace id to send with it.
func (t *traced) sentTo(id osdmap.OSDID, now core.Time) uint64 {
	if t == nil {
		return 0
	}
	c := t.timesOf(id)
	if c == nil {
		t.times.Copies = append(t.times.Copies, wire.CopyTimes{OSD: id})
		c = t.timesOf(id)
	}
	c.Sent = t.since(now)
	return t.ID
}

func (t *traced) timesOf(id osdmap.OSDID) *wire.CopyTimes {
	for i := range t.times.Copies {
		if t.times.Copies[i].OSD == id {
			return &t.times.Copies[i]
		}
	}
	return nil
}

// repliedBy records a replica's reply.
func (t *traced) repliedBy(id osdmap.OSDID, a *core.Answered, now core.Time) {
	reply, ok := a.Body.(*wire.SubWriteReply)
	if t == nil || !ok {
		return
	}
	if c := t.timesOf(id); c != nil {
		c.Took = cmp.Or(a.Took, t.since(now)-c.Sent)
		if r := reply.Times; r != nil {
			c.Total, c.Inbox, c.Wait, c.Read, c.Commit = r.Total, r.Inbox, r.Wait, r.Read, r.Commit
		}
	}
}

// result returns the timings for the reply that is about to be sent, or nil if the request is not traced.
func (t *traced) result(now core.Time) *wire.Times {
	if t == nil {
		return nil
	}
	times := t.times
	times.Total = max(1, t.since(now))
	return &times
}
