package osdlab

import (
	"slices"
	"time"

	"zeph/pkg/core"
)

// packet is a message, request or reply on its way.
type packet struct {
	from, to string
	text     string
	weight   weight
	arrive   func()

	sent time.Duration
}

// window is a period in which the traffic from some nodes to others is dropped, delayed or repeated.
type window struct {
	kind     kind
	from, to []string
	until    time.Duration
	by       time.Duration
}

// send delivers a packet, unless a fault interferes.
func (r *run) send(p packet) {
	p.sent = r.now()
	// The latency does not depend on earlier packets, so removing a step from the plan leaves the rest as it was.
	luck := core.RandFor(r.Seed+uint64(p.sent/ms)<<20, p.from+p.to+p.text)
	latency := ms + time.Duration(luck.IntN(2000))*time.Microsecond
	var again time.Duration
	for _, w := range r.windows {
		switch {
		case p.sent >= w.until || p.from == p.to || !slices.Contains(w.from, p.from) || !slices.Contains(w.to, p.to):
		case w.kind == drop:
			r.notePacket(&p, true, "lost")
			return
		case w.kind == delay:
			latency += w.by
		case w.kind == repeat:
			again = w.by
		}
	}
	remark := ""
	if latency > 10*ms {
		remark = "delayed since " + seconds(p.sent)
	}
	r.deliver(p, latency, remark)
	if again > 0 {
		r.deliver(p, latency+again, "duplicate from "+seconds(p.sent))
	}
}

// deliver makes a packet arrive after some time, if its recipient can be reached then.
func (r *run) deliver(p packet, after time.Duration, remark string) {
	r.inFlight = append(r.inFlight, &p)
	r.w.After(after, func() {
		i := slices.Index(r.inFlight, &p)
		r.inFlight = slices.Delete(r.inFlight, i, i+1)
		from, to := r.hostNamed(p.from), r.hostNamed(p.to)
		switch {
		case to != nil && to.process == nil:
			r.notePacket(&p, true, p.to+" is down")
		case to != nil && from != nil && to != from && to.isolations+from.isolations > 0:
			r.notePacket(&p, true, "partition")
		default:
			r.notePacket(&p, false, remark)
			p.arrive()
		}
	})
}

func (r *run) notePacket(p *packet, lost bool, remark string) {
	r.record(Line{From: p.from, Node: p.to, Text: p.text, Lost: lost, Remark: remark, weight: p.weight})
}

// noteInFlight records the packets that OSDs have sent but that have not arrived, which a diagram would not show.
func (r *run) noteInFlight() {
	for _, p := range r.inFlight {
		if r.hostNamed(p.from) != nil {
			r.record(Line{Node: p.from, Text: "has sent to " + p.to + ": " + p.text, Remark: "still on its way", weight: p.weight})
		}
	}
}

// hostNamed returns the host of an OSD, or nil for a client's name.
func (r *run) hostNamed(name string) *host {
	if i := slices.IndexFunc(r.hosts, func(h *host) bool { return h.name == name }); i >= 0 {
		return r.hosts[i]
	}
	return nil
}
