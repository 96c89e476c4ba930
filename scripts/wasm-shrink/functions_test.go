package main

import (
	"bytes"
	"errors"
	"testing"
)

func section(id byte, content string) string { return string(appendSized([]byte{id}, []byte(content))) }

// program returns a module that imports function 0, and defines two more. The arguments are the parts that depend on
// their order.
func program(types, exported, table, first, second string) []byte {
	code := appendSized(appendSized([]byte{2}, []byte(first)), []byte(second))
	return []byte(header +
		section(importSection, "\x01\x02go\x01f\x00\x00") +
		section(functionSection, "\x02"+types) +
		section(exportSection, "\x02\x03run\x00"+exported+"\x03mem\x02\x01") +
		section(elementSection, "\x01\x00\x41\x10\x0b\x02"+table) +
		section(codeSection, string(code)))
}

// likeCalls are instructions whose operands look like a call of function 1.
const likeCalls = "\x28\x10\x01" + "\x0e\x01\x10\x01" + "\x43\x10\x01\x10\x01" + "\x41\x10\x01" +
	"\x42\x80\x80\x80\x80\x80\x80\x80\x80\x80\x7f" + "\xfc\x0a\x10\x01"

var unsorted = program("\x05\x06", "\x01", "\x01\x02",
	"\x01\x10\x7e"+likeCalls+"\x10\x02\x0b", "\x00\x10\x00\x10\x01\x0b")

func TestSortFunctions(t *testing.T) {
	got, err := sortFunctions(unsorted)
	want := program("\x06\x05", "\x02", "\x02\x01", "\x00\x10\x00\x10\x02\x0b", "\x01\x10\x7e"+likeCalls+"\x10\x01\x0b")
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestSortFunctionsRejects(t *testing.T) {
	withCode := func(code string) []byte { return program("\x00\x00", "\x01", "\x01\x02", "\x00\x0b", "\x00"+code) }
	for name, module := range map[string][]byte{
		"tail call":             withCode("\x12\x01\x0b"),
		"table instruction":     withCode("\xfc\x0c\x00\x00\x0b"),
		"unknown function":      withCode("\x10\x03\x0b"),
		"truncated operand":     withCode("\x41\x80"),
		"names of functions":    []byte(string(unsorted) + section(customSection, "\x04name")),
		"start function":        []byte(string(unsorted) + section(startSection, "\x01")),
		"imported memory":       []byte(header + section(importSection, "\x01\x02go\x01m\x02\x00")),
		"type without a body":   []byte(header + section(functionSection, "\x01\x00")),
		"more than it can hold": []byte(header + section(functionSection, "\xff\xff\xff\xff\x7f")),
	} {
		if _, err := sortFunctions(module); !errors.Is(err, errFormat) {
			t.Errorf("%s: got %v, want %v", name, err, errFormat)
		}
	}
}

func FuzzSortFunctions(f *testing.F) {
	f.Add(unsorted)
	f.Fuzz(func(t *testing.T, module []byte) {
		sorted, err := sortFunctions(module)
		if err != nil {
			return
		}
		if _, err := sortFunctions(sorted); err != nil {
			t.Errorf("the result is rejected: %v", err)
		}
	})
}
