package workload

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
)

// maxTraceObjects bounds the memory of a scan. A simulation of so many objects would need about 100 GB.
const maxTraceObjects = 1 << 24

// scan collects what a run needs to know about its trace beforehand.
type scan struct {
	*Plan
	index map[string]int // by chunk: its position in Plan.traced, or notPreloaded; never iterated

	first, last                              time.Duration
	requests, stats, striped, unsized, burst int  // numbers of requests; burst counts those due with the previous one
	isCut                                    bool // the trace is longer than the run
}

// notPreloaded marks a chunk whose earlier size no longer matters, because the trace has replaced or removed it.
const notPreloaded = -1

// scanTrace checks the trace, and finds the objects that it expects to exist. length is the length of the run, or 0.
func (p *Plan) scanTrace(length time.Duration) error {
	s := &scan{Plan: p, index: make(map[string]int)}
	t, err := p.readTrace(func(r *row) bool {
		if s.isCut = length > 0 && r.Due > length; !s.isCut {
			s.count(r)
		} else if r.isPublic || p.w.TraceColumns != (scenario.TraceColumns{}) {
			// A recorded week may have more objects than fit into memory. For a plain CSV file, release 0.4 preloads them all.
			p.traceEnd = length
			return false
		}
		for i := 0; i < r.Chunks() && len(s.index) <= maxTraceObjects; i++ {
			s.addChunk(r, i)
		}
		return len(s.index) <= maxTraceObjects
	})
	switch {
	case err != nil:
		return err
	case len(s.index) > maxTraceObjects:
		return fmt.Errorf("%s: it has more than %d objects and chunks; replay a part of it", p.w.Trace, maxTraceObjects)
	case p.w.Warmup > 0 && s.last < p.w.Warmup:
		return fmt.Errorf("%s: its last request is due at %v, within the warmup of %v", p.w.Trace, s.last, p.w.Warmup)
	}
	p.Objects += len(s.index)
	p.Notes = s.notes(t, length)
	return nil
}

func (s *scan) count(r *row) {
	if s.requests > 0 && r.Due == s.last {
		s.burst++
	}
	if s.requests == 0 {
		s.first = r.Due
	}
	s.requests, s.last = s.requests+1, r.Due
	if r.Op == Stat {
		s.stats++
	} else if r.Offset+r.Size > chunkSize {
		s.striped++
	}
}

// addChunk records the ith chunk of a row. A chunk that must exist gets the size that the row states for its object, or
// else one that covers all requests.
func (s *scan) addChunk(r *row, i int) {
	part := r.Chunk(i)
	if r.Op.Writes() {
		s.TraceWrites++
	}
	if _, isData := s.poolOf(part.Object); isData || (r.isNew && r.Op == Stat) {
		return
	}
	start := (r.Offset/chunkSize + int64(i)) * chunkSize
	size := int(max(min(r.total-start, chunkSize), part.Offset+part.Size))
	at, seen := s.index[part.Object]
	if !seen {
		at = notPreloaded
	}
	if !seen && !r.isNew && r.Op != Replace && (r.Op != Delete || size > 0) {
		at = len(s.traced)
		if r.unsized && size == 0 {
			s.unsized, size = s.unsized+1, defaultSize
		}
		s.traced = append(s.traced, Object{part.Object, r.Pool, cmp.Or(size, 1)})
	} else if at != notPreloaded && r.Op != Replace && r.Op != Delete {
		s.traced[at].Size = max(s.traced[at].Size, size)
	}
	if r.Op == Replace || r.Op == Delete {
		at = notPreloaded
	}
	s.index[part.Object] = at
}

// notableWait is the time before the first request from which it gets a note.
const notableWait = 5 * time.Second

// notes says how the trace was understood, and where the replay differs from it.
func (s *scan) notes(t *reader, length time.Duration) (all []string) {
	note := func(applies bool, format string, args ...any) {
		if applies {
			all = append(all, "trace: "+fmt.Sprintf(format, args...))
		}
	}
	requests := func(n int) string { return units.CountText(n, "request") }
	note(true, "read as %s: %s in %v, after preloading %s that they use", t.format.name, requests(s.requests),
		s.last.Round(time.Millisecond), units.CountText(len(s.traced), "object"))
	note(!t.isPublic() && t.origin > 0, "its clock starts at %v, so its first request starts the run", t.origin)
	note(s.first >= notableWait, "its first request is due after %v, and the wait lowers the throughput", s.first)
	note(t.format.columns[objectColumn] == nil, "it names no objects, so all requests go to one disk")
	for column, factor := range t.format.factors {
		note(factor > 1, "the %s is in units of %d bytes", columnNames[column][0], factor)
	}
	note(s.isCut, "it is longer than the run's %v, so the rest is not replayed; to replay all, leave out seconds", length)
	note(t.format.note != "", "%s", t.format.note)
	note(t.ignored != nil, "ignored columns: %s", strings.Join(t.ignored, ", "))
	note(t.skipped > 0, "not replayed: %s, such as %s", requests(t.skipped), strings.Join(t.reasons, ", "))
	note(t.grouped != "", "the point in a number of bytes such as %s is read as a decimal point; remove any thousands separators", t.grouped)
	note(t.late > 0, "sent late: %s, too far out of order; sort the trace by time", requests(t.late))
	note(t.isPublic() && t.clock.unit >= time.Second, "requests with the same time are spread evenly over %v, which hides shorter bursts", t.clock.unit)
	note(!t.isPublic() && 2*s.burst > s.requests, "most requests have the same time as the one before, and are sent in bursts")
	note(s.stats > 0, "counted as reads, but without data: %s, such as HEADs and misses", requests(s.stats))
	note(s.striped > 0, "beyond the first 4 MiB of an object: %s; only the chunks that requests touch are stored", requests(s.striped))
	note(s.unsized > 0, "assumed to have 4 KiB: %s whose first read has no size", units.CountText(s.unsized, "object"))
	return all
}
