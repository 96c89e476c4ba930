package journal

import (
	"cmp"
	"errors"
	"fmt"
	"syscall"
	"unsafe"

	"zeph/internal/disk/blockio"
	"zeph/internal/disk/diskspace"
	"zeph/internal/disk/durable"
)

// ErrDamaged means that durable batches can no longer be read.
var ErrDamaged = errors.New("the journal is corrupt")

// Config describes a journal. Zero sizes select the defaults.
type Config struct {
	ID       uint64 // identifies the journal, so that stale files from another journal are ignored
	Segment  int64  // size of each of the first two segments; each later one doubles, up to Largest; default 1 MiB
	Largest  int64  // maximum segment size, in bytes; default 16 MiB
	ReadOnly bool   // never modify the files; Append fails
	Recorder blockio.Recorder
	Known    Known // what the caller has recorded about the journal elsewhere; lets Open detect lost batches

	// AcceptLoss makes Open succeed even if batches were lost, keeping the batches that precede the loss. Before
	// calling Append, the caller must then record that every batch up to Last is checkpointed and needs no replay.
	AcceptLoss bool

	// HasSpace reports whether the disk has room for a spare segment of n bytes. It may be called from another
	// goroutine. If it is nil, the journal always tries to create a spare segment.
	HasSpace func(n int64) bool
}

// Journal is an open journal. It is not safe for concurrent use.
type Journal struct {
	dir  string
	cfg  Config
	used []*segment // segments with live batches, oldest first; the last one is active
	free []*segment // segments available for reuse
	next chan made  // delivers the segment being created in the background; nil if there is none

	off    int64  // offset of the next batch in the active segment
	last   uint64 // number of the newest batch
	hash   uint64 // hash of the newest batch; 0 if unknown
	name   uint32 // highest segment file number so far
	buffer []byte // reused to build the next batch

	torn bool       // Open discarded an incomplete last batch
	loss *LossError // the loss that Open accepted, or nil; see Config.AcceptLoss
}

// made is the result of creating a segment.
type made struct {
	segment *segment
	needed  bool // the segment is required for a pending batch, rather than being a spare
	err     error
}

// Last returns the number of the newest batch.
func (j *Journal) Last() uint64 { return j.last }

// StartedSegment reports whether the batch that Append has just written is the first in its segment.
func (j *Journal) StartedSegment() bool { return j.active().first == j.last }

// active returns the segment that is being written, or nil.
func (j *Journal) active() *segment {
	if len(j.used) == 0 {
		return nil
	}
	return j.used[len(j.used)-1]
}

// Bytes returns the total size of the segments that hold batches which may still be needed.
func (j *Journal) Bytes() int64 { return sizeOf(j.used) }

// Coverable returns the size of the segments that Trim can free, which excludes the active one.
func (j *Journal) Coverable() int64 { return sizeOf(j.used[:max(0, len(j.used)-1)]) }

// Longest returns the size of the largest batch that would fit after Trim without creating a segment.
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

// Begin returns a buffer with room reserved for the header. The caller appends a body to it and passes it to Append.
func (j *Journal) Begin() []byte {
	if j.buffer == nil {
		j.buffer = blockio.Buffer(256 << 10)
	}
	return j.buffer[:headerBytes]
}

// Append makes a batch durable. b is the buffer from Begin with the body appended. If there is no space for a new
// segment, the error is syscall.ENOSPC or EDQUOT; nothing has been written, and Append can be retried after Trim. After
// any other error the journal must not be used again.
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

// SetBusy has no effect. It remains for programs that call it.
func (j *Journal) SetBusy(busy bool) {}

// longestBuffer is the size in bytes of the largest buffer that is kept for reuse.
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

// turn switches to a segment that has room for a batch of the given length.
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

// willHave reports whether Trim could free a segment large enough for a batch of the given length.
func (j *Journal) willHave(length int64) bool {
	for i, s := range j.used {
		if i+1 < len(j.used) && s.size >= length {
			return true
		}
	}
	return false
}

// start makes s the active segment, and starts creating a spare segment if no free segment is left.
func (j *Journal) start(s *segment) {
	j.used, j.off, s.first = append(j.used, s), 0, j.last+1
	if len(j.free) == 0 && j.next == nil {
		j.makeNext(0, false)
	}
}

// makeNext creates a segment in the background. If the segment is only a spare (needed is false), it gives up when the
// disk is nearly full.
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
			m.err = fmt.Errorf("create a segment of %d bytes: %w", size, syscall.ENOSPC)
		} else if m.segment, m.err = makeSegment(j.path(name), size, j.cfg.Recorder); m.err == nil {
			m.segment.name, m.err = name, durable.SyncDir(j.dir)
		}
		next <- m
	}(j.next)
}

// Trim releases the batches up to and including upTo. The caller must no longer need them.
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

// aligned returns the space that a batch of n bytes occupies in a segment.
func aligned(n int) int { return (n + blockio.Align - 1) &^ (blockio.Align - 1) }
