package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/disk/blockio"
)

// segment is one file of the journal.
type segment struct {
	file  *blockio.File
	name  uint32
	size  int64
	first uint64 // number of the first batch; 0 if none was found
	last  uint64 // number of the last batch that may be needed
}

// makeSegment creates a zero-filled segment, so that writing batches later needs no file system metadata updates.
func makeSegment(name string, size int64, r blockio.Recorder) (*segment, error) {
	f, err := blockio.Open(name, r)
	if err != nil {
		return nil, err
	}
	zeros := blockio.Buffer(int(min(size, 1<<20)))
	for off := int64(0); off < size && err == nil; off += int64(len(zeros)) {
		err = f.WriteDirect(zeros[:min(size-off, int64(len(zeros)))], off)
	}
	if err == nil {
		err = f.Sync()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create a segment: %w", err), f.Close(), os.Remove(name))
	}
	return &segment{file: f, size: size}, nil
}

const (
	magic       = 0x314c4a5a // ZJL1
	headerBytes = 40
	hashedBytes = 32 // header bytes covered by the hash
)

// header is the header of a batch.
type header struct {
	length int // body length in bytes
	number uint64
	id     uint64 // journal id
	before uint64 // hash of the previous batch; 0 if unknown
	hash   uint64
}

// write writes the header in front of the body in b, and sets the hash.
func (h *header) write(b []byte) {
	binary.LittleEndian.PutUint32(b, magic)
	binary.LittleEndian.PutUint32(b[4:], uint32(len(b)-headerBytes))
	binary.LittleEndian.PutUint64(b[8:], h.number)
	binary.LittleEndian.PutUint64(b[16:], h.id)
	binary.LittleEndian.PutUint64(b[24:], h.before)
	h.hash = hashOf(b)
	binary.LittleEndian.PutUint64(b[hashedBytes:], h.hash)
}

func hashOf(batch []byte) uint64 {
	var d xxhash.Digest
	d.Reset()
	_, _ = d.Write(batch[:hashedBytes])
	_, _ = d.Write(batch[headerBytes:])
	return d.Sum64()
}

// parseHeader parses the header at the start of b. It returns false if b cannot be the start of a batch of this
// journal.
func parseHeader(b []byte, id uint64) (h header, ok bool) {
	if binary.LittleEndian.Uint32(b) != magic || binary.LittleEndian.Uint64(b[16:]) != id {
		return h, false
	}
	return header{
		length: int(binary.LittleEndian.Uint32(b[4:])),
		number: binary.LittleEndian.Uint64(b[8:]),
		id:     id,
		before: binary.LittleEndian.Uint64(b[24:]),
		hash:   binary.LittleEndian.Uint64(b[hashedBytes:]),
	}, true
}

// read returns the batch at an offset. If there is no complete one, it returns a nil body.
func (s *segment) read(off int64, id uint64) (h header, body []byte, err error) {
	if off+blockio.Align > s.size {
		return h, nil, nil
	}
	var first [headerBytes]byte
	if _, err := s.file.ReadLong(first[:], off); err != nil {
		return h, nil, err
	}
	h, ok := parseHeader(first[:], id)
	if !ok || int64(headerBytes+h.length) > s.size-off {
		return h, nil, nil
	}
	batch := make([]byte, headerBytes+h.length)
	if _, err := s.file.ReadLong(batch, off); err != nil {
		return h, nil, err
	}
	if hashOf(batch) != h.hash {
		return h, nil, nil
	}
	return h, batch[headerBytes:], nil
}

// startsBatch reports whether the header at off belongs to the batch with the given number, tolerating one corrupt
// field. before is the preceding batch's hash, or 0.
func (s *segment) startsBatch(off int64, number, id, before uint64) (bool, error) {
	if off+blockio.Align > s.size {
		return false, nil
	}
	var b [headerBytes]byte
	if _, err := s.file.ReadLong(b[:], off); err != nil {
		return false, fmt.Errorf("%s: %w", s.file.Name(), err)
	}
	field := func(at int) uint64 { return binary.LittleEndian.Uint64(b[at:]) }
	isOurs := binary.LittleEndian.Uint32(b[:]) == magic || field(16) == id
	follows := before != 0 && field(24) == before
	return isOurs && (field(8) == number || follows), nil
}

// find returns the offset of the first complete batch at or after from whose number satisfies want, or -1. It examines
// every aligned offset.
func (s *segment) find(from int64, id uint64, want func(number uint64) bool) (off int64, number uint64, err error) {
	buffer := make([]byte, min(1<<20, s.size))
	for ; from < s.size; from += int64(len(buffer)) {
		part := buffer[:min(int64(len(buffer)), s.size-from)]
		if _, err := s.file.ReadLong(part, from); err != nil {
			return -1, 0, err
		}
		for at := 0; at+headerBytes <= len(part); at += blockio.Align {
			if h, ok := parseHeader(part[at:], id); !ok || !want(h.number) {
				continue
			}
			if h, body, err := s.read(from+int64(at), id); err != nil || body != nil {
				return from + int64(at), h.number, err
			}
		}
	}
	return -1, 0, nil
}
