package resource

import (
	"time"

	"zeph/internal/sim/hardware"
)

// link is one direction of a network card or uplink.
type link struct {
	*server
	rate      hardware.Rate
	smallFree time.Duration // when the small messages that are queued will have passed
}

type duplex struct{ in, out link }

func (m *Model) newDuplex(name string, rate hardware.Rate) *duplex {
	return &duplex{link{server: m.newServer(name+" in", 1), rate: rate}, link{server: m.newServer(name+" out", 1), rate: rate}}
}

// pass queues n bytes, and returns when they will have passed. A small message waits only for other small messages,
// but delays the slices that are queued later by as much time as it takes.
func (l *link) pass(now time.Duration, n int, small bool) time.Duration {
	work := l.rate.Time(uint64(n))
	done := l.serve(now, work)
	if small {
		l.smallFree = max(l.smallFree, now) + work
		return l.smallFree
	}
	return done
}

// A slice holds what a route carries in sliceTime. Shorter slices would share links more evenly, but cost more events.
const (
	sliceTime    = 500 * time.Microsecond
	minSlice     = 64 << 10
	maxSlice     = 1 << 20
	smallMessage = 8 << 10
)

// Route is one direction of a connection.
type Route struct {
	from, to *Host
	links    []*link
	slice    int

	// Free is when the route can send its next slice.
	Free time.Duration
}

// Route returns a new route between two hosts.
func (m *Model) Route(from, to *Host) *Route {
	r := &Route{from: from, to: to, slice: maxSlice}
	if from != to || m.spec.Shared {
		r.links = []*link{&from.nic.out, &to.nic.in}
	}
	if from.rack != to.rack && from.uplink != nil {
		r.links = append(r.links, &from.uplink.out)
	}
	if from.rack != to.rack && to.uplink != nil {
		r.links = append(r.links, &to.uplink.in)
	}
	rates := []hardware.Rate{from.cpu.Throughput, to.cpu.Throughput}
	for _, l := range r.links {
		rates = append(rates, l.rate)
	}
	for _, rate := range rates {
		if rate != 0 {
			r.slice = max(minSlice, int(min(uint64(r.slice), rate.Bytes(sliceTime))))
		}
	}
	return r
}

// Send sends the next slice of a message of the given size, of which some bytes have been sent already. It returns how
// many have been sent now, and when the receiver will have processed them, not counting the network's latency. It must
// not be called before r.Free.
func (r *Route) Send(now time.Duration, size, sent int) (int, time.Duration) {
	n := size - sent
	if n >= 2*r.slice { // the last slice may be longer, so that a header does not cost an event of its own
		n = r.slice
	}
	var send, receive time.Duration
	if sent == 0 {
		send = r.from.cpu.Message
	}
	if sent+n == size {
		receive = r.to.cpu.Message
	}
	passed := r.from.work(now, send, n)
	for _, l := range r.links {
		passed = max(passed, l.pass(now, n, size <= smallMessage))
	}
	received := r.to.work(now, receive, n)
	r.Free = max(passed, received)
	// Bytes are pipelined, but the receiver handles a message only once it has all of it.
	return sent + n, max(passed+receive, received)
}
