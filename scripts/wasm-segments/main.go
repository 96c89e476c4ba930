// Command wasm-segments rewrites a WebAssembly file from Go's linker so that it compresses better:
//
//	go run ./scripts/wasm-segments dist/page/play.wasm
//
// To leave out runs of zeros, the linker splits a program's data into as many as 100,000 segments. Zeros compress far
// better than the segments' addresses do, so this command merges the segments into one.
package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
)

// These are parts of WebAssembly's binary format.
const (
	header       = "\x00asm\x01\x00\x00\x00"
	addressStart = "\x00\x41" // the segment is copied into memory 0, at a constant address
	addressEnd   = "\x0b"

	dataSection      = 11
	dataCountSection = 12 // present if the code refers to segments by number
)

// maxAddress is the highest address at which a segment may start.
const maxAddress = 64 << 20

var errFormat = errors.New("not a WebAssembly file as Go's linker writes it")

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: wasm-segments FILE")
		os.Exit(2)
	}
	if err := rewrite(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "wasm-segments:", err)
		os.Exit(1)
	}
}

func rewrite(path string) error {
	module, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	merged, err := merge(module)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return os.WriteFile(path, merged, 0o644)
}

// merge returns an equivalent module that has a single data segment.
func merge(module []byte) ([]byte, error) {
	rest, ok := bytes.CutPrefix(module, []byte(header))
	if !ok {
		return nil, errFormat
	}
	merged := []byte(header)
	for len(rest) > 0 {
		id := rest[0]
		var section []byte
		if section, rest, ok = cutSized(rest[1:]); !ok || id == dataCountSection {
			return nil, errFormat
		}
		if id == dataSection {
			memory, ok := initialMemory(section)
			if !ok {
				return nil, errFormat
			}
			const oneSegmentAtZero = "\x01" + addressStart + "\x00" + addressEnd
			section = appendSized([]byte(oneSegmentAtZero), memory)
		}
		merged = appendSized(append(merged, id), section)
	}
	return merged, nil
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

// cutSized decodes bytes that are preceded by their length.
func cutSized(b []byte) (data, rest []byte, ok bool) {
	size, n := binary.Uvarint(b)
	if n <= 0 || size > uint64(len(b)-n) {
		return nil, nil, false
	}
	b = b[n:]
	return b[:size], b[size:], true
}

func appendSized(b, data []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(data))), data...)
}
