package pg

import (
	"cmp"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// traced has the times of a request that is traced. All of its methods accept nil, for a request that is not.
type traced struct {
	core.Trace
	times wire.Times
}

// newTraced returns the times of a request that has just been received; nil if it is not traced.
func newTraced(t *core.Trace) *traced {
	if t == nil {
		return nil
	}
	return &traced{*t, wire.Times{Inbox: wire.MicrosOf(t.Inbox)}}
}

// measure asks the world to measure the next effect of the store, if a request is traced.
func (h *host) measure(t *traced) { h.measureNext = t != nil }

// emitMeasured emits an effect with a token. It is measured if that was requested.
func (h *host) emitMeasured(tok core.Token, e core.Effect) {
	if h.measureNext {
		h.measureNext = false
		h.emit(core.Measure{Token: tok})
	}
	h.emit(e)
}

// since returns the time since the request arrived.
func (t *traced) since(now core.Time) wire.Micros { return wire.MicrosOf(now.Mono - t.Arrived) }

// unexplained returns the time since the request arrived that belongs to no stage yet.
func (t *traced) unexplained(now core.Time) wire.Micros {
	all := t.since(now)
	return all - min(all, t.times.Inbox+t.times.Wait+t.times.Read)
}

// waited notes that a request begins to use the store. What is not explained otherwise was spent waiting.
func (t *traced) waited(now core.Time) {
	if t != nil {
		t.times.Wait += t.unexplained(now)
	}
}

// hasRead adds the time of a read that began after the last call of waited, and has ended.
func (h *host) hasRead(t *traced) {
	if t != nil {
		t.times.Read += cmp.Or(h.took, t.unexplained(h.now))
	}
}

// hasCommitted sets the time of a commit that began after the last call of waited, and has ended.
func (h *host) hasCommitted(t *traced) {
	if t != nil {
		t.times.Commit = cmp.Or(h.took, t.unexplained(h.now))
	}
}

// sentTo notes that a sub-write was sent to a copy, possibly not for the first time. It returns the id of the trace for it.
func (t *traced) sentTo(id osdmap.OSDID, now core.Time) uint64 {
	if t == nil {
		return 0
	}
	c := t.copyOf(id)
	if c == nil {
		t.times.Copies = append(t.times.Copies, wire.CopyTimes{OSD: id})
		c = t.copyOf(id)
	}
	c.Sent = t.since(now)
	return t.ID
}

func (t *traced) copyOf(id osdmap.OSDID) *wire.CopyTimes {
	for i := range t.times.Copies {
		if t.times.Copies[i].OSD == id {
			return &t.times.Copies[i]
		}
	}
	return nil
}

// answeredBy notes the answer of a copy.
func (t *traced) answeredBy(id osdmap.OSDID, a *core.Answered, now core.Time) {
	reply, ok := a.Body.(*wire.SubWriteReply)
	if t == nil || !ok {
		return
	}
	if c := t.copyOf(id); c != nil {
		c.Took = cmp.Or(a.Took, t.since(now)-c.Sent)
		if r := reply.Times; r != nil {
			c.Total, c.Inbox, c.Wait, c.Read, c.Commit = r.Total, r.Inbox, r.Wait, r.Read, r.Commit
		}
	}
}

// result returns the times for the answer, which is sent now; nil if the request is not traced.
func (t *traced) result(now core.Time) *wire.Times {
	if t == nil {
		return nil
	}
	times := t.times
	times.Total = max(1, t.since(now))
	return &times
}
