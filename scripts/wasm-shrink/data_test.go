package main

import (
	"bytes"
	"errors"
	"testing"
)

// moduleWith returns a module that has the given data section between two custom sections.
func moduleWith(data string) []byte {
	const custom = "\x00\x02\x01x"
	return append(appendSized([]byte(header+custom+"\x0b"), []byte(data)), custom...)
}

// twoSegments has "cd" at address 5, and then "ab" at address 1.
const twoSegments = "\x02" + "\x00\x41\x05\x0b\x02cd" + "\x00\x41\x01\x0b\x02ab"

func TestMerge(t *testing.T) {
	got, err := merge(moduleWith(twoSegments))
	want := moduleWith("\x01" + "\x00\x41\x00\x0b\x07" + "\x00ab\x00\x00cd")
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestMergeRejects(t *testing.T) {
	for name, module := range map[string][]byte{
		"another kind of file": []byte("\x7fELF"),
		"truncated section":    []byte(header + "\x0b\x09\x01"),
		"numbered segments":    []byte(header + "\x0c\x01\x02"),
		"truncated segment":    moduleWith(twoSegments[:len(twoSegments)-1]),
		"trailing bytes":       moduleWith(twoSegments + "x"),
		"passive segment":      moduleWith("\x01\x01\x02ab"),
		"negative address":     moduleWith("\x01\x00\x41\x7f\x0b\x02ab"),
		"huge address":         moduleWith("\x01\x00\x41\x80\x80\x80\x80\x04\x0b\x02ab"),
	} {
		if _, err := merge(module); !errors.Is(err, errFormat) {
			t.Errorf("%s: got %v, want %v", name, err, errFormat)
		}
	}
}

func FuzzMerge(f *testing.F) {
	f.Add(moduleWith(twoSegments))
	f.Fuzz(func(t *testing.T, module []byte) {
		once, err := merge(module)
		if err != nil {
			return
		}
		if twice, err := merge(once); err != nil || !bytes.Equal(once, twice) {
			t.Errorf("merging again changes the module: %v", err)
		}
	})
}
