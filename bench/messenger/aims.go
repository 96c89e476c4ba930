package main

import "zeph/bench/internal/figures"

// aim is a performance target for Zeph's messenger, together with the measured value.
type aim struct {
	text     string
	want     float64
	atMost   bool // the target is an upper bound; otherwise a lower bound
	measured float64
	ok       bool // false if this run did not produce a measured value
}

func (a aim) verdict() string {
	switch {
	case !a.ok:
		return "not measured"
	case a.atMost && a.measured <= a.want, !a.atMost && a.measured >= a.want:
		return "met"
	}
	return "not met"
}

const (
	kib4 = 4 << 10
	mib4 = 4 << 20
)

// aims returns the messenger's targets, with the results of this run.
func (r *report) aims() []aim {
	return []aim{
		r.share("share of bare TCP, 4 KiB, 64 in flight", kib4, 64, 0.6),
		r.share("share of bare TCP, 4 MiB, 16 in flight", mib4, 16, 0.9),
		r.latency("p50 against bare TCP, 0 B, 1 in flight", 3),
		r.heartbeats("p99 of a heartbeat beside 4 MiB calls, ms", 10),
		r.allocations("allocations a message, 4 KiB, 64 in flight", 2),
		r.inproc("inproc calls in a second", 1e6),
		r.restarts("worst ms until an answer after a restart", 100),
		r.continues("worst ms until an answer after SIGCONT", 50),
	}
}

// share returns a target for Zeph's call rate as a fraction of bare TCP's.
func (r *report) share(text string, size, window int, want float64) aim {
	zeph, ok := r.find("zeph", "call", size, window)
	other, also := r.find("raw", "call", size, window)
	if !ok || !also || other.Ops == 0 {
		return aim{text: text, want: want}
	}
	return aim{text: text, want: want, measured: zeph.Ops / other.Ops, ok: true}
}

func (r *report) latency(text string, want float64) aim {
	a := aim{text: text, want: want, atMost: true}
	zeph, ok := r.find("zeph", "call", 0, 1)
	bare, also := r.find("raw", "call", 0, 1)
	if a.ok = ok && also && bare.P50 > 0; a.ok {
		a.measured = zeph.P50 / bare.P50
	}
	return a
}

// allocations returns the target for allocations per message. A call is two messages: the request and the reply.
func (r *report) allocations(text string, want float64) aim {
	a := aim{text: text, want: want, atMost: true}
	if call, ok := r.find("zeph", "call", kib4, 64); ok {
		a.measured, a.ok = call.Allocs/2, true
	}
	return a
}

func (r *report) heartbeats(text string, want float64) aim {
	a := aim{text: text, want: want, atMost: true, ok: r.Heartbeat != nil}
	if a.ok {
		a.measured = r.Heartbeat.P99
	}
	return a
}

func (r *report) inproc(text string, want float64) aim {
	a := aim{text: text, want: want, ok: len(r.Inproc) > 0}
	for _, c := range r.Inproc {
		a.measured = max(a.measured, c.Ops)
	}
	return a
}

func (r *report) restarts(text string, want float64) aim {
	a := aim{text: text, want: want, atMost: true, ok: r.Recovery != nil}
	if a.ok {
		a.measured = r.Recovery.RestartWorst
	}
	return a
}

func (r *report) continues(text string, want float64) aim {
	a := aim{text: text, want: want, atMost: true, ok: r.Recovery != nil}
	if a.ok {
		a.measured = r.Recovery.ContWorst
	}
	return a
}

func aimsGrid(aims []aim) figures.Table {
	g := figures.Table{Title: "Aims", Words: 1, Head: []string{"", "aim", "measured", ""}}
	for _, a := range aims {
		bound, measured := "≥ ", "-"
		if a.atMost {
			bound = "≤ "
		}
		if a.ok {
			measured = figures.PerSecond(a.measured)
		}
		g.Rows = append(g.Rows, []string{a.text, bound + figures.PerSecond(a.want), measured, a.verdict()})
	}
	return g
}
