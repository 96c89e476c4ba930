package sched

import "time"

// whole is the unit of fractions.
const whole = 1000

// sample describes a period of time.
type sample struct {
	time        time.Duration
	waited      time.Duration // how long client requests were in progress, summed over up to longestQueue at once
	requests    int64         // client requests completed
	clientBytes int64
	otherBytes  int64
}

func (s sample) plus(o sample) sample {
	return sample{
		s.time + o.time, s.waited + o.waited, s.requests + o.requests, s.clientBytes + o.clientBytes, s.otherBytes + o.otherBytes,
	}
}

// over returns a sample with the same rates that is shorter by the given factor.
func (s sample) over(n int64) sample {
	d := time.Duration(n)
	return sample{s.time / d, s.waited / d, s.requests / n, s.clientBytes / n, s.otherBytes / n}
}

// rate returns n per second of the sample's time.
func (s sample) rate(n int64) int64 { return n * 1000 / max(1, s.time.Milliseconds()) }

// demand estimates how much the clients need the OSD. Each round counts half as much as the one after it.
type demand struct {
	alone  sample // without background work
	beside sample // with background work; zero if the last round had none
	// The highest recent throughput, in bytes per second. It stands in for the capacity of the network.
	peak int64
}

const (
	// Clients get the shortest turn up to the first of these loads, and the longest one from the second.
	lightLoad, heavyLoad = 300, 500

	// A queue of one request on average is a heavy load. Requests count only up to this many at once, so that the
	// backlog behind one piece of background work does not look like such a load.
	longestQueue = 2
	// This much idle time is added to the samples, because a few requests in a short one may be chance.
	doubt = 100 * time.Millisecond

	enoughRequests = 100      // to compare two rates despite their random variation
	slowestLink    = 10 << 20 // bytes per second that any network is assumed to carry
)

// add adds the phases of a round.
func (d *demand) add(phases [3]sample, background bool) {
	all := phases[settling].plus(phases[alone]).plus(phases[shared])
	d.peak = max(d.peak-d.peak/8, all.rate(all.clientBytes+all.otherBytes))
	if background {
		p := phases[shared]
		d.alone, d.beside = d.alone.over(2).plus(phases[alone]), d.beside.over(2).plus(p)
		d.peak = max(d.peak, p.rate(p.clientBytes+p.otherBytes))
	} else { // the whole round counts, but with the weight of a usual turn
		d.alone, d.beside = d.alone.over(2).plus(all.over(4)), sample{}
	}
}

// load returns the fraction of their throughput that the clients lose to background work.
//
// If there are too few requests to measure that, or there is no background work yet, it estimates the loss from
// the queue that the clients build by themselves. A core does not see requests and replies wait in the network, so
// it infers that from their bytes.
func (d *demand) load() int64 {
	a, b := d.alone, d.beside
	if a.requests >= enoughRequests && b.time > 0 {
		return whole - b.rate(b.requests)*whole/a.rate(a.requests)
	}
	return max(int64(a.waited*heavyLoad/(a.time+doubt)), a.rate(a.clientBytes)*whole/max(d.peak, slowestLink))
}

// pressure returns where the load lies between light (0) and heavy (whole).
func (d *demand) pressure() int64 {
	return min(max(0, (d.load()-lightLoad)*whole/(heavyLoad-lightLoad)), whole)
}
