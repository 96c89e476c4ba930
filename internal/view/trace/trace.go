// Package trace breaks down the latency of one operation on a running cluster: how long it spent in each queue, on each
// network hop and on each disk.
//
// Each process measures durations with its own clock, so the clocks need not agree. The time on the wire is how long
// the sender of a request waited, minus the time that the receiver reports. The diagram attributes half of that time to
// the request and half to the reply.
package trace

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/view"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Trace is an operation with its stages. Its JSON encoding is the output of zeph trace.
type Trace struct {
	Op       string         `json:"op"` // write or read
	Object   string         `json:"object"`
	Probe    string         `json:"probe,omitempty"`  // name of the probe object written instead of the real one
	Pieces   uint64         `json:"pieces,omitempty"` // number of chunks that the object is stored in
	Piece    uint64         `json:"piece,omitempty"`  // the chunk whose PG was traced, counted from 1
	PG       string         `json:"pg"`
	Epoch    osdmap.Epoch   `json:"epoch"`
	Acting   []osdmap.OSDID `json:"acting"`  // the primary first
	TimeMS   int64          `json:"time_ms"` // wall clock time at which the operation started
	TotalUS  int64          `json:"total_us"`
	Sends    int            `json:"sends"`
	Slowest  Stage          `json:"slowest"`          // the longest stage on the critical path
	Text     string         `json:"text"`             // human-readable description of Slowest
	Silent   []osdmap.OSDID `json:"silent,omitempty"` // OSDs whose replies had no timings
	Stages   []Stage        `json:"stages"`
	Messages []view.Message `json:"messages"`           // times are relative to the start of the operation
	Left     []osdmap.OSDID `json:"left,omitempty"`     // OSDs that stopped serving the PG during the operation
	TriesUS  []int64        `json:"tries_us,omitempty"` // total time of each try, in order; this trace is the median
	Worst    string         `json:"worst,omitempty"`    // description of the slowest try's slowest stage
}

// Stage is one phase of the operation on a client or OSD. Stages on different OSDs may overlap in time.
type Stage struct {
	At      string `json:"at"`           // the client or OSD on which the stage ran
	To      string `json:"to,omitempty"` // for a Wire stage, the other end
	Kind    Kind   `json:"kind"`
	StartUS int64  `json:"start_us"` // microseconds since the operation started
	TookUS  int64  `json:"took_us"`  // duration in microseconds; for Wire, the round trip
	Awaited bool   `json:"awaited"`  // whether the stage is on the critical path
}

// Kind is the type of a stage.
type Kind string

// The kinds of stage.
const (
	Sending Kind = "sending" // time in the client, including resent requests
	Wire    Kind = "wire"    // in transit between two processes, including connection queues
	Inbox   Kind = "inbox"   // queued while the OSD was handling earlier events
	// blocked in the PG, waiting for earlier operations on the object, a lease, recovery or free space
	Waiting Kind = "waiting"
	Reading Kind = "reading" // disk read
	Storing Kind = "storing" // disk write, until it is durable
	Busy    Kind = "busy"    // the reply was delayed while the OSD handled other events
)

// asker is the name of the requesting process.
const asker = "client"

func osdName(id osdmap.OSDID) string { return id.String() }

// Timings holds what was measured during an operation. It mirrors client.Traced, so that the simulator can build a
// Trace in a browser, where the client library is not available.
type Timings struct {
	PG      osdmap.PGID
	Epoch   osdmap.Epoch
	Acting  []osdmap.OSDID // the primary first; must not be empty
	Left    []osdmap.OSDID // OSDs that stopped serving the PG during the operation
	Total   time.Duration  // from the call to the reply
	Took    time.Duration  // from sending the last attempt to receiving the reply
	Sends   int            // number of attempts
	Primary *wire.Times    // nil if the primary reported no timings
}

// builder arranges the stages of an operation on a timeline.
type builder struct {
	*Trace
	op string // name of the client's request
}

// FromTimings returns the latency breakdown of a read or write of the named object.
func FromTimings(name string, read bool, c *Timings) *Trace {
	t := &Trace{
		Op: "write", Object: name, PG: c.PG.String(), Epoch: c.Epoch, Acting: c.Acting,
		TotalUS: c.Total.Microseconds(), Sends: c.Sends, Left: c.Left,
	}
	if read {
		t.Op = "read"
	}
	b := builder{t, t.Op}
	b.build(c)
	t.Slowest = b.slowest()
	t.Text = b.sentence()
	return t
}

// build converts the client's timings into stages and messages.
func (b *builder) build(c *Timings) {
	total, took := b.TotalUS, c.Took.Microseconds()
	primary := osdName(c.Acting[0])
	sent := max(0, total-took)
	b.add(Stage{At: asker, Kind: Sending, TookUS: sent, Awaited: true})
	if c.Primary == nil {
		b.Silent = append(b.Silent, c.Acting[0])
		b.add(Stage{At: asker, To: primary, Kind: Wire, StartUS: sent, TookUS: took, Awaited: true})
		b.message(asker, primary, b.op, sent, sent+took/2, sent+took/2, total)
		return
	}
	p := c.Primary
	way := max(0, took-int64(p.Total))
	arrived := sent + way/2
	b.add(Stage{At: asker, To: primary, Kind: Wire, StartUS: sent, TookUS: way, Awaited: true})
	b.message(asker, primary, b.op, sent, arrived, arrived+int64(p.Total), total)
	ordered := b.stages(primary, arrived, true, Stage{Kind: Inbox, TookUS: int64(p.Inbox)}, Stage{Kind: Waiting, TookUS: int64(p.Wait)},
		Stage{Kind: Reading, TookUS: int64(p.Read)})
	end := ordered // time at which all work needed for the reply had finished
	last := last(p)
	if p.Commit > 0 {
		b.add(Stage{At: primary, Kind: Storing, StartUS: ordered, TookUS: int64(p.Commit), Awaited: last < 0})
		end = ordered + int64(p.Commit)
	}
	for i := range p.Copies {
		end = max(end, b.copy(primary, arrived, &p.Copies[i], i == last))
	}
	b.add(Stage{At: primary, Kind: Busy, StartUS: end, TookUS: arrived + int64(p.Total) - end, Awaited: true})
}

// last returns the index of the replica whose reply reached the primary last, or -1 if the primary's own disk write
// finished even later.
func last(p *wire.Times) int {
	end, last := p.Inbox+p.Wait+p.Read+p.Commit, -1
	for i, c := range p.Copies {
		if at := c.Sent + c.Took; at > end {
			end, last = at, i
		}
	}
	return last
}

// copy adds the stages of a replica. It returns the time at which its reply reached the primary.
func (b *builder) copy(primary string, arrived int64, c *wire.CopyTimes, awaited bool) int64 {
	name, sent, took := osdName(c.OSD), arrived+int64(c.Sent), int64(c.Took)
	way := max(0, took-int64(c.Total))
	if c.Total == 0 {
		b.Silent = append(b.Silent, c.OSD)
	}
	b.add(Stage{At: primary, To: name, Kind: Wire, StartUS: sent, TookUS: way, Awaited: awaited})
	there := sent + way/2
	b.message(primary, name, "sub-write", sent, there, there+int64(c.Total), sent+took)
	end := b.stages(name, there, awaited, Stage{Kind: Inbox, TookUS: int64(c.Inbox)}, Stage{Kind: Waiting, TookUS: int64(c.Wait)},
		Stage{Kind: Reading, TookUS: int64(c.Read)}, Stage{Kind: Storing, TookUS: int64(c.Commit)})
	b.add(Stage{At: name, Kind: Busy, StartUS: end, TookUS: there + int64(c.Total) - end, Awaited: awaited})
	return sent + took
}

// stages adds consecutive stages, and returns the time at which the last one finished.
func (b *builder) stages(at string, from int64, awaited bool, list ...Stage) int64 {
	for _, s := range list {
		s.At, s.StartUS, s.Awaited = at, from, awaited
		b.add(s)
		from += s.TookUS
	}
	return from
}

// add appends a stage unless its duration is zero.
func (b *builder) add(s Stage) {
	if s.TookUS > 0 {
		b.Stages = append(b.Stages, s)
	}
}

// message adds a request and its reply.
func (b *builder) message(from, to, typ string, sent, arrived, answered, back int64) {
	n := uint64(len(b.Messages)/2 + 1)
	b.Messages = append(b.Messages,
		view.Message{From: from, To: to, Type: typ, Object: b.Object, Request: n, SentUS: sent, AtUS: arrived},
		view.Message{From: to, To: from, Type: typ, Reply: true, Object: b.Object, Request: n, SentUS: answered, AtUS: back})
}

// slowest returns the longest stage on the critical path.
func (b *builder) slowest() (s Stage) {
	for _, one := range b.Stages {
		if one.Awaited && one.TookUS > s.TookUS {
			s = one
		}
	}
	return s
}

// sentence describes the slowest stage in one sentence.
func (b *builder) sentence() string {
	s := b.Slowest
	took := fmt.Sprintf("%s of %s", Duration(s.TookUS), Duration(b.TotalUS))
	switch s.Kind {
	case Sending:
		if len(b.Left) > 0 {
			return fmt.Sprintf("the client waited for %s, until pg %s was served without %s", took, b.PG, join(b.Left))
		}
		if b.Sends > 1 {
			return fmt.Sprintf("the client sent the request %d times, which cost %s", b.Sends, took)
		}
		return fmt.Sprintf("the client itself took %s", took)
	case Wire:
		if slices.ContainsFunc(b.Silent, func(id osdmap.OSDID) bool { return osdName(id) == s.To }) {
			return fmt.Sprintf("%s took %s; its release does not report a breakdown", s.To, took)
		}
		return fmt.Sprintf("the network between %s and %s took %s", s.At, s.To, took)
	case Inbox, Busy:
		return fmt.Sprintf("%s was busy: the %s waited there for %s", s.At, b.Op, took)
	case Waiting:
		return fmt.Sprintf("the %s waited in pg %s on %s for %s", b.Op, b.PG, s.At, took)
	}
	return fmt.Sprintf("the disk of %s took %s", s.At, took)
}

// join formats a list of OSDs.
func join(osds []osdmap.OSDID) string {
	var names []string
	for _, osd := range osds {
		names = append(names, osdName(osd))
	}
	return strings.Join(names, " and ")
}

// Duration formats a number of microseconds as milliseconds, with about three significant digits.
func Duration(us int64) string {
	ms := float64(us) / 1000
	switch {
	case us < 10_000:
		return fmt.Sprintf("%.2f ms", ms)
	case us < 100_000:
		return fmt.Sprintf("%.1f ms", ms)
	}
	return fmt.Sprintf("%.0f ms", ms)
}
