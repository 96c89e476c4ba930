package pg

import (
	"reflect"
	"testing"

	"zeph/pkg/wire"
)

func TestUnloggedKeepsOnlyRecentResults(t *testing.T) {
	t.Parallel()
	var u Unlogged
	want := &wire.WriteReply{Version: wire.PGVersion{Epoch: 3, Seq: 7}, Results: []wire.Result{{}, {Code: wire.Mismatch}}}
	const newest = 10 * minUnlogged
	for id := range uint64(newest + 1) {
		u.add(wire.Asker{Request: id}, want)
	}
	if got := u.replyTo(wire.Asker{Request: newest - minUnlogged}); !reflect.DeepEqual(got, want) {
		t.Errorf("a recent result is %+v, want %+v", got, want)
	}
	if n := len(u.newer) + len(u.older); n > 2*minUnlogged {
		t.Errorf("%d results are kept", n)
	}
}
