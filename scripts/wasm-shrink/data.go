package main

import (
	"bytes"
	"encoding/binary"
)

// These surround the address of a data segment that is copied into memory 0.
const (
	addressStart = "\x00\x41"
	addressEnd   = "\x0b"
)

// maxAddress is the highest address at which a segment may start.
const maxAddress = 64 << 20

// merge returns an equivalent module that has a single data segment.
//
// To leave out runs of zeros, the linker splits a program's data into as many as 100,000 segments. Zeros compress far
// better than the segments' addresses do.
func merge(module []byte) ([]byte, error) {
	return mapSections(module, func(id byte, section []byte) ([]byte, bool) {
		if id != dataSection {
			return section, id != dataCountSection
		}
		memory, ok := initialMemory(section)
		const oneSegmentAtZero = "\x01" + addressStart + "\x00" + addressEnd
		return appendSized([]byte(oneSegmentAtZero), memory), ok
	})
}

// initialMemory returns the contents of memory that a data section describes.
func initialMemory(section []byte) (memory []byte, ok bool) {
	count, n := binary.Uvarint(section)
	if n <= 0 {
		return nil, false
	}
	rest := section[n:]
	for range count {
		var address int
		if address, rest, ok = cutAddress(rest); !ok {
			return nil, false
		}
		var data []byte
		if data, rest, ok = cutSized(rest); !ok {
			return nil, false
		}
		if missing := address + len(data) - len(memory); missing > 0 {
			memory = append(memory, make([]byte, missing)...)
		}
		copy(memory[address:], data)
	}
	return memory, len(rest) == 0
}

// cutAddress decodes the start of a segment.
func cutAddress(b []byte) (address int, rest []byte, ok bool) {
	const signBit = 0x40
	b, ok = bytes.CutPrefix(b, []byte(addressStart))
	value, n := binary.Uvarint(b)
	if !ok || n <= 0 || b[n-1]&signBit != 0 || value > maxAddress {
		return 0, nil, false
	}
	rest, ok = bytes.CutPrefix(b[n:], []byte(addressEnd))
	return int(value), rest, ok
}
