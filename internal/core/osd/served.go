package osd

import (
	"slices"
	"time"

	"zeph/internal/core"
)

// served counts the client operations that this OSD has served since startup. Counting is cheap: a few additions per
// operation.
type served struct {
	read    uint64 // bytes of data in replies
	written uint64 // bytes of data in acknowledged writes
	// latency histogram; the last bucket counts latencies above the highest bound
	durations [len(durationBounds) + 1]uint64
	sum       time.Duration // total latency of all completed operations
}

var durationBounds = [...]time.Duration{
	100 * time.Microsecond, 200 * time.Microsecond, 500 * time.Microsecond,
	1 * time.Millisecond, 2 * time.Millisecond, 5 * time.Millisecond,
	10 * time.Millisecond, 20 * time.Millisecond, 50 * time.Millisecond,
	100 * time.Millisecond, 200 * time.Millisecond, 500 * time.Millisecond,
	1 * time.Second, 2 * time.Second, 5 * time.Second, 10 * time.Second,
}

// ended records the latency of a completed operation.
func (s *served) ended(took time.Duration) {
	i := 0
	for i < len(durationBounds) && took > durationBounds[i] {
		i++
	}
	s.durations[i]++
	s.sum += took
}

// answered adds a successful operation's bytes to the totals.
func (s *served) answered(op op, answer core.Reply) {
	if op.client {
		s.read += uint64(len(answer.Bulk))
		for _, section := range answer.Sections {
			s.read += uint64(section.Size())
		}
		s.written += op.bytes
	}
}

// Served describes the client operations that an OSD has served since startup.
type Served struct {
	Read    uint64 `json:"read_bytes"`    // bytes that clients have read
	Written uint64 `json:"written_bytes"` // bytes that clients have written

	// A latency histogram of completed operations.
	UpTo  []uint64 `json:"up_to_us"`   // bucket upper bounds in microseconds, ascending
	Ops   []uint64 `json:"ops"`        // count per bucket, plus a final overflow bucket
	SumUS uint64   `json:"ops_sum_us"` // total latency in microseconds
}

func (s *served) numbers() *Served {
	n := &Served{Read: s.read, Written: s.written, Ops: slices.Clone(s.durations[:]), SumUS: uint64(s.sum.Microseconds())}
	for _, bound := range durationBounds {
		n.UpTo = append(n.UpTo, uint64(bound.Microseconds()))
	}
	return n
}
