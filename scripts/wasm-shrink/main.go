// Command wasm-shrink rewrites a WebAssembly file from Go's linker so that it compresses better:
//
//	go run ./scripts/wasm-shrink dist/page/play.wasm
//
// It merges the data segments, and puts similar functions next to each other. Link the file with -ldflags=-s.
package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
)

const header = "\x00asm\x01\x00\x00\x00"

// These are the sections that need attention.
const (
	customSection    = 0
	importSection    = 2
	functionSection  = 3 // the type of each function
	exportSection    = 7
	startSection     = 8
	elementSection   = 9 // the table for indirect calls
	codeSection      = 10
	dataSection      = 11
	dataCountSection = 12 // present if the code refers to segments by number
)

var errFormat = errors.New("not a WebAssembly file as Go's linker writes it with -s")

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: wasm-shrink FILE")
		os.Exit(2)
	}
	if err := rewrite(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "wasm-shrink:", err)
		os.Exit(1)
	}
}

func rewrite(path string) error {
	module, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	for _, step := range []func([]byte) ([]byte, error){merge, sortFunctions} {
		if module, err = step(module); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return os.WriteFile(path, module, 0o644)
}

// mapSections returns a module with the sections that change returns. It fails if change rejects one.
func mapSections(module []byte, change func(id byte, section []byte) ([]byte, bool)) ([]byte, error) {
	rest, ok := bytes.CutPrefix(module, []byte(header))
	if !ok {
		return nil, errFormat
	}
	changed := []byte(header)
	for len(rest) > 0 {
		id := rest[0]
		var section []byte
		if section, rest, ok = cutSized(rest[1:]); !ok {
			return nil, errFormat
		}
		if section, ok = change(id, section); !ok {
			return nil, fmt.Errorf("section %d: %w", id, errFormat)
		}
		changed = appendSized(append(changed, id), section)
	}
	return changed, nil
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
