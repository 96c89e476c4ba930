package journal

import (
	"cmp"
	"errors"
	"fmt"
	"syscall"
	"unsafe"

	"zeph/internal/diskspace"
	"zeph/pkg/blockio"
	"zeph/pkg/durable"
)

// ErrDamaged means that durable batches cannot be read any more.
var ErrDamaged = errors.New("the journal is damaged")

// Config describes a journal. Zero sizes stand for the defaults.
type Config struct {
	ID       uint64 // identifies the journal, so that old files of another one are ignored
	Segment  int64  // size in bytes of the first two segments; each further one is twice as large; default 1 MiB
	Largest  int64  // size in bytes up to which segments grow; default 16 MiB
	ReadOnly bool   // the files do not change, and Append fails
	Recorder blockio.Recorder
	Known    Known // lets Open detect the loss of the newest batches

	// AcceptLoss makes Open succeed with the batches before a loss. The caller must then record that everything up to
	// Last is covered before it calls Append.
	AcceptLoss bool

	// HasSpace reports whether the disk has space for a segment of n bytes that is useful, but not
	// necessary. It may be called by another goroutine. If it is nil, the journal tries.
	HasSpace func(n int64) bool
}

// Journal is an open journal. Only one goroutine may use it at a time.
type Journal struct {
	dir  string
	cfg  Config
	used []*segment // with batches that may be needed, oldest first; the last one is being written
	free []*segment // that may be written again
	next chan made  // receives the segment that is being made; nil: none is

	off    int64  // where the next batch begins in the last segment of used
	last   uint64 // number of the newest batch
	hash   uint64 // its hash; 0: unknown
	name   uint32 // highest name of a segment
	buffer []byte // for the next batch

	torn bool       // see Torn
	loss *LossError // see Loss
}

// made is the result of making a segment.
type made struct {
	segment *segment
	needed  bool // without it, a batch cannot be written
	err     error
}

// Last returns the number of the newest batch.
func (j *Journal) Last() uint64 { return j.last }

// active returns the segment that is being written, or nil.
func (j *Journal) active() *segment {
	if len(j.used) == 0 {
		return nil
	}
	return j.used[len(j.used)-1]
}

// Bytes returns the size of the segments with batches that may be needed.
func (j *Journal) Bytes() int64 { return sizeOf(j.used) }

// Coverable returns the size of the segments that Trim can free: the one that is being written stays.
func (j *Journal) Coverable() int64 { return sizeOf(j.used[:max(0, len(j.used)-1)]) }

// Longest returns the length of the longest batch that fits after Trim, without a further segment.
func (j *Journal) Longest() int64 {
	longest := int64(0)
	for _, segments := range [][]*segment{j.used[:max(0, len(j.used)-1)], j.free} {
		for _, s := range segments {
			longest = max(longest, s.size)
		}
	}
	return longest
}

// Size returns the size of all segments.
func (j *Journal) Size() int64 { return sizeOf(j.used) + sizeOf(j.free) }

func sizeOf(segments []*segment) (sum int64) {
	for _, s := range segments {
		sum += s.size
	}
	return sum
}

// Begin returns a buffer to which a body can be appended, and which then goes to Append. It contains
// space for the header.
func (j *Journal) Begin() []byte {
	if j.buffer == nil {
		j.buffer = blockio.Buffer(256 << 10)
	}
	return j.buffer[:headerBytes]
}

// Append makes a batch durable. b is what Begin has returned, with the body appended. If there is no
// space for a further segment, the error is syscall.ENOSPC or EDQUOT. Then nothing was written, and Append can
// be called again after Trim. After another error the journal must not be used any more.
func (j *Journal) Append(b []byte) error {
	length := aligned(len(b))
	if unsafe.SliceData(b) != unsafe.SliceData(j.buffer) || length > cap(b) { // the body has outgrown the buffer
		b = j.enlarge(b, length)
	}
	if s := j.active(); s == nil || j.off+int64(length) > s.size {
		if err := j.turn(int64(length)); err != nil {
			return err
		}
	}
	s := j.active()
	h := header{number: j.last + 1, id: j.cfg.ID, before: j.hash}
	h.write(b)
	whole := b[:length]
	clear(whole[len(b):])
	if err := s.file.WriteDurable(whole, j.off); err != nil {
		return fmt.Errorf("write batch %d: %w", h.number, err)
	}
	j.off += int64(length)
	j.last, j.hash, s.last, j.torn = h.number, h.hash, h.number, false
	return nil
}

// longestBuffer is the size in bytes up to which a buffer is kept for later batches.
const longestBuffer = 8 << 20

// enlarge copies a batch to a larger buffer.
func (j *Journal) enlarge(b []byte, length int) []byte {
	larger := blockio.Buffer(length)
	if length <= longestBuffer {
		larger = blockio.Buffer(min(longestBuffer, aligned(length+length/2)))
		j.buffer = larger
	}
	return larger[:copy(larger, b)]
}

// turn continues in the next segment, which must have space for a batch.
func (j *Journal) turn(length int64) error {
	for i, s := range j.free {
		if s.size >= length {
			j.free = append(j.free[:i:i], j.free[i+1:]...)
			j.start(s)
			return nil
		}
	}
	needed := !j.willHave(length)
	if j.next == nil {
		j.makeNext(length, needed)
	}
	m := <-j.next
	j.next = nil
	if diskspace.IsFull(m.err) && needed && !m.needed {
		return j.turn(length)
	}
	if m.err != nil {
		return m.err
	}
	if m.segment.size < length {
		j.free = append(j.free, m.segment)
		return j.turn(length)
	}
	j.start(m.segment)
	return nil
}

// willHave reports whether Trim can free a segment with space for a batch.
func (j *Journal) willHave(length int64) bool {
	for i, s := range j.used {
		if i+1 < len(j.used) && s.size >= length {
			return true
		}
	}
	return false
}

// start writes further batches to a segment. It has another one made if none would be left.
func (j *Journal) start(s *segment) {
	j.used, j.off, s.first = append(j.used, s), 0, j.last+1
	if len(j.free) == 0 && j.next == nil {
		j.makeNext(0, false)
	}
}

// makeNext makes a segment in the background. If it is not needed, it leaves the last space of the disk
// to others.
func (j *Journal) makeNext(length int64, needed bool) {
	j.name++
	name := j.name
	size := j.cfg.Segment
	if n := len(j.used) + len(j.free); n >= 2 {
		size = min(j.cfg.Largest, j.cfg.Segment<<min(n-1, 20))
	}
	size = max(size, length)
	j.next = make(chan made, 1)
	go func(next chan made) {
		m := made{needed: needed}
		if !needed && j.cfg.HasSpace != nil && !j.cfg.HasSpace(size) {
			m.err = fmt.Errorf("make a segment of %d bytes: %w", size, syscall.ENOSPC)
		} else if m.segment, m.err = makeSegment(j.path(name), size, j.cfg.Recorder); m.err == nil {
			m.segment.name, m.err = name, durable.SyncDir(j.dir)
		}
		next <- m
	}(j.next)
}

// Trim tells that the batches up to a number are not needed any more.
func (j *Journal) Trim(upTo uint64) {
	for len(j.used) > 1 && j.used[0].last <= upTo {
		j.free = append(j.free, j.used[0])
		j.used = j.used[1:]
	}
}

// Close closes the files.
func (j *Journal) Close() error {
	var errs []error
	if j.next != nil {
		if m := <-j.next; m.err == nil {
			j.free = append(j.free, m.segment)
		}
	}
	for _, s := range append(j.used, j.free...) {
		errs = append(errs, s.file.Close())
	}
	return errors.Join(errs...)
}

// open opens the file of a segment.
func (c Config) open(name string) (*blockio.File, error) {
	if c.ReadOnly {
		return blockio.OpenReadOnly(name)
	}
	return blockio.Open(name, c.Recorder)
}

func (c Config) withDefaults() Config {
	c.Segment = cmp.Or(c.Segment, 1<<20)
	c.Largest = max(c.Segment, cmp.Or(c.Largest, 16<<20))
	return c
}

// aligned returns the length that a batch takes in its segment.
func aligned(n int) int { return (n + blockio.Align - 1) &^ (blockio.Align - 1) }
