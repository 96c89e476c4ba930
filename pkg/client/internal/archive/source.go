package archive

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
)

// source is the input of a Reader. It tracks its position, and can go back once rewindable has succeeded.
type source struct {
	*bufio.Reader
	medium medium
	offset int64
	spool  *os.File // holds the rest of an input that cannot seek; usually nil
}

// medium is the unbuffered input. Its errors are sticky.
type medium struct {
	io.Reader
	seeker io.Seeker // nil for a pipe
	base   int64     // the seeker's position at the start of the archive
	offset int64
	err    error // includes io.EOF
}

// sector is the unit in which disks lose data.
const sector = 4096

// Read returns zeros for a sector that the disk cannot read, so that the archive's checksums find out what is lost.
func (m *medium) Read(b []byte) (n int, err error) {
	if m.err != nil {
		return 0, m.err
	}
	n, err = m.Reader.Read(b)
	if errors.Is(err, syscall.EIO) && m.seeker != nil {
		at := m.base + m.offset
		if n > 0 {
			err = nil
		} else if end, seekErr := m.seeker.Seek(0, io.SeekEnd); seekErr == nil && at < end {
			n = int(min(int64(len(b)), sector-at%sector, end-at))
			clear(b[:n])
			_, err = m.seeker.Seek(at+int64(n), io.SeekStart)
		}
	}
	m.offset, m.err = m.offset+int64(n), err
	return n, err
}

func newSource(in io.Reader) *source {
	s := &source{medium: medium{Reader: in}}
	if seeker, ok := in.(io.Seeker); ok {
		if at, err := seeker.Seek(0, io.SeekCurrent); err == nil {
			s.medium.seeker, s.medium.base = seeker, at
		}
	}
	s.Reader = bufio.NewReaderSize(&s.medium, bufferBytes)
	return s
}

func (s *source) Read(b []byte) (int, error) {
	n, err := s.Reader.Read(b)
	s.offset += int64(n)
	return n, err
}

// peek returns the next n bytes, or fewer if the input ends or fails before that.
func (s *source) peek(n int) []byte {
	if n > s.Size() { // only unusually long headers need a larger buffer
		s.Reader = bufio.NewReaderSize(io.MultiReader(bytes.NewReader(s.peek(s.Buffered())), &s.medium), max(n, maxPAX+2*block))
	}
	b, _ := s.Peek(n)
	return b
}

// drop consumes bytes that peek has returned.
func (s *source) drop(n int) {
	n, _ = s.Discard(n)
	s.offset += int64(n)
}

// ended returns the error for an input that has ended too early.
func (s *source) ended() error {
	if s.medium.err != io.EOF {
		return s.medium.err
	}
	return fmt.Errorf("the archive is truncated: it ends after %d bytes, before its closing record is complete", s.medium.offset)
}

// moveTo continues at another offset. Going back requires rewindable.
func (s *source) moveTo(offset int64) error {
	m := &s.medium
	if ahead := offset - s.offset; ahead >= 0 && (m.seeker == nil || ahead <= int64(s.Buffered())) {
		io.CopyN(io.Discard, s, ahead) // the next read repeats any error
		return nil
	}
	if m.err != nil && m.err != io.EOF {
		return m.err
	}
	_, m.err = m.seeker.Seek(m.base+offset, io.SeekStart)
	s.offset, m.offset = offset, offset
	s.Reset(m)
	return m.err
}

// rewindable makes it possible to return to the current offset.
func (s *source) rewindable() (err error) {
	if s.medium.seeker != nil {
		return nil
	}
	if s.spool, err = os.CreateTemp("", "zeph-archive-"); err == nil {
		os.Remove(s.spool.Name()) // as in Omap.spill
		_, err = io.Copy(s.spool, s.Reader)
	}
	if err == nil {
		_, err = s.spool.Seek(0, io.SeekStart)
	}
	if err != nil {
		return fmt.Errorf("%w at byte %d, and the rest must be read twice; import it from a file, or set TMPDIR to a "+
			"directory with free space: %w", ErrCorrupt, s.offset, err)
	}
	s.medium = medium{Reader: s.spool, seeker: s.spool, base: -s.offset, offset: s.offset}
	s.Reset(&s.medium)
	return nil
}

// onlyZeros consumes the rest of the input, and reports whether it is all zeros.
func (s *source) onlyZeros() bool {
	for b := s.peek(len(zeros)); len(b) > 0; b = s.peek(len(zeros)) {
		if string(b) != string(zeros[:len(b)]) {
			return false
		}
		s.drop(len(b))
	}
	return true
}
