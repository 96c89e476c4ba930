package fallback

import (
	"fmt"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

func at(e osdmap.Epoch) wire.PGVersion { return wire.PGVersion{Epoch: e, Seq: uint64(e)} }

// TestDecide covers the evidence that the model does not produce. Version 15 is unfound, and osd.0 has it corrupt.
func TestDecide(t *testing.T) {
	older, none := Testimony{Kind: Has, Version: at(5)}, Testimony{Kind: Absent}
	tests := []struct {
		name          string
		guessed       bool
		clean         osdmap.Epoch
		member, stray Testimony
		want          string
	}{
		{"an interrupted write", false, 1, older, none, "restore [5'5]"},
		{"an interrupted creation", false, 1, none, older, "remove [nothing]"},
		{"a member that does not say what it has", false, 1, Testimony{Kind: Unknown}, older, "ask [5'5]"},
		{"a member whose release kept no tombstones", false, 1, Testimony{Kind: Absent, Forgotten: at(99)}, older, "ask [5'5]"},
		{"a made-up version", true, 1, older, Testimony{Kind: Has, Version: at(16)}, "ask [16'16 5'5]"},
		{"a version from before the PG was clean", false, 16, older, none, "ask [5'5]"},
	}
	for _, tt := range tests {
		d := Decide(&Case{
			History: History{Writes: []Write{{Version: at(15)}}, Guessed: tt.guessed},
			Clean:   tt.clean, Intervals: []Interval{{10, 20, []int{0, 1}}},
			OSDs: []Testimony{{Kind: Unknown, Faulty: true}, tt.member, tt.stray},
		})
		if got := fmt.Sprint(d.Action, d.Fallbacks); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestSurvivor(t *testing.T) {
	copies := []Testimony{{Kind: Has, Version: at(5)}, {Kind: Has, Version: at(7)}}
	for other, want := range map[Testimony]bool{
		{Kind: Absent, Whole: at(6)}:               true, // it may have missed a new creation
		{Kind: Absent, Whole: at(7)}:               false,
		{Kind: Absent, Whole: at(7), Faulty: true}: true,
		{Kind: Absent, Version: at(6)}:             true,
		{Kind: Absent, Version: at(8)}:             false,
	} {
		if f, ok := Survivor(append(copies, other)); f.Version != at(7) || ok != want {
			t.Errorf("with %+v: %v, %v", other, f, ok)
		}
	}
	for forgotten, want := range map[wire.PGVersion]bool{at(6): true, at(8): false} {
		if f, ok := Survivor(append(copies, Testimony{Kind: Absent, Forgotten: forgotten})); !ok || f.Safe != want {
			t.Errorf("with tombstones dropped up to %v: safe %v, %v", forgotten, f.Safe, ok)
		}
	}
}
