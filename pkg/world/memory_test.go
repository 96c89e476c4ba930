package world

import (
	"testing"

	"zeph/pkg/core"
)

// TestOnlyUser checks that a buffer is reused only if exactly one reply, and no other effect, refers to it.
func TestOnlyUser(t *testing.T) {
	memory := make([]byte, 100)
	reply, other := core.Reply{Bulk: memory[:50]}, core.Reply{Bulk: make([]byte, 10)}
	for _, tt := range []struct {
		name    string
		effects []core.Effect
		want    int
	}{
		{"one answer", []core.Effect{other, core.Log{}, reply}, 2},
		{"none", []core.Effect{other}, -1},
		{"two answers", []core.Effect{reply, reply}, -1},
		{"also sent to another OSD", []core.Effect{reply, core.Send{Bulk: memory}}, -1},
		{"sent to another OSD", []core.Effect{core.Call{Send: core.Send{Bulk: memory}}}, -1},
	} {
		if got := onlyUser(tt.effects, memory); got != tt.want {
			t.Errorf("%s: %d, want %d", tt.name, got, tt.want)
		}
	}
}
