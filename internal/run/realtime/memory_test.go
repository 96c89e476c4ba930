package realtime

import (
	"testing"

	"zeph/internal/core"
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
		if got := onlyUser(tt.effects, memory, false); got != tt.want {
			t.Errorf("%s: %d, want %d", tt.name, got, tt.want)
		}
	}
	push := core.Send{Bulk: memory}
	if onlyUser([]core.Effect{push}, memory, true) != 0 || onlyUser([]core.Effect{push, push}, memory, true) != -1 {
		t.Error("after ReadOnce, a message must own the buffer exactly if it is the only user")
	}
}
