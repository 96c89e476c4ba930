package journal

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"zeph/internal/disk/blockio"
)

// Known is information about the journal that the caller has stored outside it. Without this information, a journal
// that has lost its newest batches is indistinguishable from one that never had them.
type Known struct {
	Durable  uint64    // all batches up to this number were durable; later ones may have been too
	Segments []Segment // an earlier result of InUse, or just its newest entries
	Closed   bool      // the journal was closed with Durable as its last batch
}

// Segment describes a file of the journal.
type Segment struct {
	Name  uint32
	Size  int64  // in bytes
	First uint64 // number of its first batch
}

// LossError reports that durable batches are missing, or may be. It wraps ErrDamaged.
type LossError struct {
	File  string // the affected segment file, or the journal directory
	Cause string
	First uint64 // number of the first lost batch
	Last  uint64 // newest batch known to be lost; First-1 if the loss is only suspected
	Tail  bool   // all files exist and no later batch is readable, just as after a torn write
}

// Error describes the loss, naming the affected file and the lost batches.
func (e *LossError) Error() string {
	lost := fmt.Sprintf("batches %d to %d are lost", e.First, e.Last)
	switch {
	case e.Last < e.First:
		lost = fmt.Sprintf("batches from %d on may be lost", e.First)
	case e.Last == e.First:
		lost = fmt.Sprintf("batch %d is lost", e.First)
	}
	return fmt.Sprintf("%v: %s %s: %s", ErrDamaged, e.File, e.Cause, lost)
}

// Unwrap returns ErrDamaged.
func (e *LossError) Unwrap() error { return ErrDamaged }

// InUse returns the segments whose batches may be needed, oldest first. Append writes to the last one.
func (j *Journal) InUse() []Segment {
	inUse := make([]Segment, len(j.used))
	for i, s := range j.used {
		inUse[i] = Segment{s.name, s.size, s.first}
	}
	return inUse
}

// Torn reports whether the journal ends with an incomplete batch, which Open has discarded.
func (j *Journal) Torn() bool { return j.torn }

// Loss returns the loss that Open has accepted, or nil; see Config.AcceptLoss.
func (j *Journal) Loss() *LossError { return j.loss }

func (j *Journal) path(name uint32) string {
	return filepath.Join(j.dir, strconv.FormatUint(uint64(name), 10))
}

// findLoss checks whether replay ended too early, by comparing the last replayed batch with the segment files and
// Config.Known. It returns nil if no batch is missing.
func (j *Journal) findLoss(segments []*segment, covered uint64) (*LossError, error) {
	known := j.cfg.Known
	loss := &LossError{File: j.dir, First: j.last + 1, Last: max(j.last, known.Durable)}
	if len(segments) == 0 {
		if known.Closed && known.Durable <= j.last {
			return nil, nil
		}
		loss.Cause = "is missing or empty"
		return loss, nil
	}
	stranded, newest, err := j.findStranded(segments, covered)
	if err != nil {
		return nil, err
	}
	loss.Last = max(loss.Last, newest)
	isCertain := loss.Last > j.last

	// want is the segment that should hold the next batch, according to Config.Known.
	at := slices.IndexFunc(known.Segments, func(s Segment) bool { return s.First > j.last+1 })
	if at < 0 {
		at = len(known.Segments)
	}
	if at == 0 {
		if !isCertain {
			return nil, nil
		}
		loss.Cause, loss.Tail = "ends too early", stranded == nil && len(known.Segments) == 0
		if stranded != nil {
			loss.File, loss.Cause = stranded.file.Name(), "has intact batches after a corrupt or missing one"
		}
		return loss, nil
	}
	want := known.Segments[at-1]
	if !isCertain && (known.Closed || slices.ContainsFunc(segments, func(s *segment) bool { return s.first > want.First })) {
		// No batch is missing: either the journal was closed after its last batch, or it switched to a newer segment
		// after Config.Known was recorded.
		return nil, nil
	}
	// Find the segment by its first batch number, and fall back to its file name.
	i := slices.IndexFunc(segments, func(s *segment) bool { return s.first == want.First })
	if i < 0 {
		i = slices.IndexFunc(segments, func(s *segment) bool { return s.name == want.Name })
	}
	loss.File = j.path(want.Name)
	switch {
	case i < 0:
		loss.Cause = "is missing"
	case segments[i].size < want.Size && (isCertain || !j.endsWithin(segments[i])):
		loss.Cause = fmt.Sprintf("is truncated from %d to %d bytes", want.Size, segments[i].size)
	case segments[i].first != want.First:
		loss.Cause, loss.Tail = fmt.Sprintf("no longer starts with batch %d", want.First), stranded == nil
	case isCertain:
		loss.Cause, loss.Tail = "is corrupt", stranded == nil
	default:
		return nil, nil
	}
	return loss, nil
}

// endsWithin reports whether the journal ends cleanly inside s, with room left for another batch. In that case, even if
// s was truncated, no batch was cut off.
func (j *Journal) endsWithin(s *segment) bool {
	return s == j.active() && j.off+blockio.Align <= s.size && !j.torn
}

// findStranded looks for intact batches that the replay has not reached. It returns the first segment that contains
// such a batch, and the highest batch number found.
func (j *Journal) findStranded(segments []*segment, covered uint64) (first *segment, newest uint64, err error) {
	newest = j.last
	for i, s := range segments {
		from := int64(0)
		switch {
		case s == j.active():
			from = j.off
		case isSuperseded(segments, i, covered) && s.first > 0, slices.Contains(j.used, s):
			continue
		}
		for {
			off, number, err := s.find(from, j.cfg.ID, func(number uint64) bool { return number > newest })
			if err != nil {
				return nil, 0, fmt.Errorf("%s: %w", s.file.Name(), err)
			}
			if off < 0 {
				break
			}
			if first == nil {
				first = s
			}
			from, newest = off+blockio.Align, number
		}
	}
	return first, newest, nil
}

// findTorn reports whether the last intact batch is followed by a partially written batch.
func (j *Journal) findTorn() (bool, error) {
	if s := j.active(); s != nil {
		if torn, err := s.startsBatch(j.off, j.last+1, j.cfg.ID, j.hash); torn || err != nil {
			return torn, err
		}
	}
	for _, s := range j.free {
		if torn, err := s.startsBatch(0, j.last+1, j.cfg.ID, j.hash); torn || err != nil {
			return torn, err
		}
	}
	return false, nil
}

// skipLost switches the journal to another segment, and continues the batch numbering after the last lost batch. Batch
// numbers are never reused, so a lost batch that is still intact on disk cannot be mistaken for a new one.
func (j *Journal) skipLost(loss *LossError) {
	j.loss, j.last, j.hash, j.torn = loss, loss.Last, 0, false
	j.used, j.free = nil, append(j.free, j.used...)
}
