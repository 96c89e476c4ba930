package workload

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"sort"
	"strings"
	"time"

	"zeph/internal/text/textfile"
)

// reader streams a trace. Each line passes through these stages:
//
//	parser    text to a row, by the trace's format
//	release   for public traces: sorts nearby rows, and spreads rows with equal times over the clock's resolution
//	emit      fills in what earlier rows imply, and applies the speed-up
type reader struct {
	parser
	plan  *Plan
	yield func(*row) bool

	pending []row // rows that later rows may still precede
	flushAt int   // the length of pending at which to release some

	large    map[string]int64 // the size of each object that has several chunks; never iterated
	uploaded map[string]int64 // the bytes so far of each multipart upload; never iterated

	rows, late  int // rows emitted, and how many of them were too far out of order
	origin, due time.Duration
}

// Public traces are not quite sorted. A row is replayed in its place if at most sortWindow later requests precede it.
const (
	sortWindow = 1 << 15
	maxPending = 16 * sortWindow // if that many rows have the same time, the rest count as late
)

// readTrace streams the trace's rows to yield, until it returns false. An error starts with the file and line.
func (p *Plan) readTrace(yield func(*row) bool) (*reader, error) {
	name := p.w.Trace
	if p.open == nil {
		return nil, fmt.Errorf("%s: files cannot be read here; use zeph sim run or zeph experiment", name)
	}
	file, err := p.open(name)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	defer file.Close()
	t := &reader{parser: parser{w: &p.w}, plan: p, yield: yield, flushAt: 2 * sortWindow,
		large: make(map[string]int64), uploaded: make(map[string]int64)}
	lines, number, r := textfile.Lines(file), 0, new(row)
	for goOn := true; lines.Scan(); {
		number++
		switch ok, err := t.parse(lines.Text(), r); {
		case err != nil && !lines.Scan() && lines.Err() != nil: // the line is what remains of a truncated file
			return nil, fmt.Errorf("%s:%d: %w", name, number, lines.Err())
		case err != nil:
			return nil, fmt.Errorf("%s:%d: %w", name, number, err)
		case ok && !t.isPublic():
			if t.rows == 0 && p.startsLate(r.Due) {
				t.origin = r.Due
			}
			r.Due -= t.origin
			goOn = t.emit(r)
		case ok:
			if t.pending = append(t.pending, *r); len(t.pending) == t.flushAt {
				goOn = t.release(sortWindow)
			}
		}
		if !goOn {
			return t, nil
		}
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return nil, fmt.Errorf("%s:%d: the line is too long; expected time, operation, object and size", name, number+1)
	case err != nil:
		return nil, fmt.Errorf("%s:%d: %w", name, number, err)
	}
	t.release(0)
	if t.rows == 0 && t.skipped > 0 {
		return nil, fmt.Errorf("%s: it has no requests that can be replayed, only %s",
			name, strings.Join(t.reasons, ", "))
	}
	if t.rows == 0 {
		return nil, fmt.Errorf("%s: it has no requests for objects; expected rows such as 0.25,read,photo-17,65536", name)
	}
	return t, nil
}

// longestWait is how late a trace may start, by its own clock, if the run has no fixed length and so can wait for it.
const longestWait = time.Hour

// startsLate reports whether the first row of a CSV file, which has the given time, would miss the run. Such a file has
// a clock of its own, such as a machine's uptime, so that row starts the run. Otherwise times count from the start of
// the run, because they may have been matched with its steps, its warm-up or another workload.
func (p *Plan) startsLate(first time.Duration) bool {
	isAwaited := p.length == 0 && first < longestWait
	return p.spedUp(first) >= p.planned && !isAwaited
}

// spedUp converts a time in the trace to a time in the run.
func (p *Plan) spedUp(at time.Duration) time.Duration {
	const one = 1_000_000
	at, _ = scale(at, one, uint64(cmp.Or(p.w.Speedup, one)))
	return at
}

// release emits the pending rows except for about keep of the latest, and reports whether to go on.
func (t *reader) release(keep int) bool {
	rows := t.pending
	before := func(i, j int) bool { return rows[i].Due < rows[j].Due }
	if !sort.SliceIsSorted(rows, before) {
		sort.SliceStable(rows, before)
	}
	if t.rows == 0 && len(rows) > 0 {
		t.origin = rows[0].Due
	}
	start := 0
	for start < len(rows) {
		at, end := rows[start].Due, start
		for end < len(rows) && rows[end].Due == at {
			end++
		}
		if end > len(rows)-keep && len(rows)-start < maxPending {
			break
		}
		step := t.clock.unit / time.Duration(end-start)
		for i := start; i < end; i++ {
			rows[i].Due = at - t.origin + time.Duration(i-start)*step
			if !t.emit(&rows[i]) {
				return false
			}
		}
		start = end
	}
	t.pending = append(rows[:0], rows[start:]...)
	t.flushAt = len(t.pending) + sortWindow
	return true
}

// emit completes a row and passes it on.
func (t *reader) emit(r *row) bool {
	t.rows++
	if r.Due < t.due {
		t.late++
	}
	t.due = max(t.due, r.Due)
	r.Due = t.plan.spedUp(t.due)
	r.Object = t.plan.prefix + r.Object
	r.Pool, _ = t.plan.poolOf(r.Object)

	size := cmp.Or(r.total, t.large[r.Object]) // of the object after the request
	switch {
	case r.upload == uploadPart: // a log has no offsets, so parts follow each other in the order of their upload
		r.Offset, r.Size = t.uploaded[r.Object], max(1, r.Size)
		size = min(r.Offset+r.Size, maxSize)
		t.uploaded[r.Object] = size
	case r.upload == uploadEnd:
		delete(t.uploaded, r.Object)
	case r.Op == Replace && r.unsized:
		r.Size = cmp.Or(size, defaultSize)
	case r.Op == Replace:
		size = r.Size
	case r.Op == Delete:
		r.Size, size = max(size, t.large[r.Object]), 0
	case r.Op == Read && r.unsized:
		r.Size = max(0, size-r.Offset)
	}
	if r.Op == Stat {
		r.Offset, r.Size = 0, 0
	}
	if size > chunkSize {
		t.large[r.Object] = size
	} else {
		delete(t.large, r.Object)
	}
	return t.yield(r)
}
