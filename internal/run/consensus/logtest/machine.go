package logtest

import (
	"encoding/binary"
	"fmt"

	"zeph/internal/core"
)

// Machine is a state machine that stores every command. A command consists of a unique eight-byte id followed by
// padding.
type Machine struct{}

// State is a linked list of all commands so far, newest first.
type State struct {
	Count  uint64 // number of commands
	Index  uint64 // index of the last command
	ID     uint64 // id of the last command
	Hash   uint64 // running hash of all commands
	Before *State // previous state; nil in the state that New returns
}

// Command returns the command with the given id, padded to size bytes.
func Command(id uint64, size int) []byte {
	return append(binary.BigEndian.AppendUint64(nil, id), make([]byte, max(0, size-8))...)
}

// New returns the empty state.
func (Machine) New() core.State { return new(State) }

// Apply adds a command. The result is the number of commands.
func (Machine) Apply(s core.State, index uint64, command []byte) (core.State, any) {
	n := s.(*State).next(index, binary.BigEndian.Uint64(command))
	return n, n.Count
}

func (s *State) next(index, id uint64) *State {
	h := s.Hash ^ 14695981039346656037 // FNV-1a, one word at a time
	for _, w := range [2]uint64{index, id} {
		h = (h ^ w) * 1099511628211
		h ^= h >> 29
	}
	return &State{Count: s.Count + 1, Index: index, ID: id, Hash: h, Before: s}
}

// Encode returns the index and id of each command, newest first.
func (Machine) Encode(s core.State) ([]byte, error) {
	var b []byte
	for s := s.(*State); s.Before != nil; s = s.Before {
		b = binary.BigEndian.AppendUint64(b, s.Index)
		b = binary.BigEndian.AppendUint64(b, s.ID)
	}
	return b, nil
}

// Decode reverses Encode.
func (Machine) Decode(b []byte) (core.State, error) {
	if len(b)%16 != 0 {
		return nil, fmt.Errorf("state of %d bytes", len(b))
	}
	s := new(State)
	for at := len(b) - 16; at >= 0; at -= 16 {
		s = s.next(binary.BigEndian.Uint64(b[at:]), binary.BigEndian.Uint64(b[at+8:]))
	}
	return s, nil
}
