package objecter

import (
	"errors"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

func TestShardPauseGrows(t *testing.T) {
	var p shardPause
	now := time.Duration(0)
	for i, tt := range []struct{ sinceEnd, want time.Duration }{
		{0, 30 * time.Second},
		{-time.Second, 30 * time.Second}, // a read that was in flight when the pause started
		{time.Second, time.Minute},
		{time.Second, 2 * time.Minute},
		{time.Second, 4 * time.Minute},
		{time.Second, 8 * time.Minute},
		{time.Second, 8 * time.Minute},
		{time.Hour, 30 * time.Second},
	} {
		now += tt.sinceEnd
		if p = p.afterFailure(now); p.length != tt.want || !p.covers(now) || p.covers(now+tt.want) {
			t.Fatalf("failure %d: %+v, want a pause of %v", i, p, tt.want)
		}
		now = p.end
	}
}

// TestOutcomesOfShardReads checks which results send a read back to the primary, and which also end the offers.
func TestOutcomesOfShardReads(t *testing.T) {
	t.Parallel()
	whole := Read{Object: Object{Name: "a"}, Steps: []wire.Step{{Op: wire.StepRead}}, PreferShards: true}
	parts, err := whole.ShardReads(&wire.ReadReply{Size: 5, Results: []wire.Result{{}}, Holders: []osdmap.OSDID{3, 1}})
	if err != nil || len(parts) != 1 || parts[0].Holder != 3 {
		t.Fatalf("five bytes are all in the first shard, but got %+v, %v", parts, err)
	}
	for _, tt := range []struct {
		done              Done
		fallsBack, pauses bool
	}{
		{Done{Bulk: make([]byte, 5)}, false, false},
		{Done{Err: ErrCanceled}, false, false},
		{Done{Err: wire.Mismatch.Errorf("replaced")}, true, false},
		{Done{Err: wire.Damaged.Errorf("corrupt")}, true, false},
		{Done{Bulk: make([]byte, 4)}, true, true},
		{Done{Err: ErrTimeout}, true, true},
		{Done{Err: core.ErrDown}, true, true},
	} {
		o := newPlay(t).o
		shard, _ := newOp(parts[0])
		fallsBack := errors.Is(o.endShardRead(shard, tt.done).Err, ErrAskPrimary)
		next, _ := newOp(whole)
		_, errNext := o.beginShardRead(next, time.Second)
		timeout, errShard := o.beginShardRead(shard, time.Second)
		if fallsBack != tt.fallsBack || next.direct == tt.pauses || errNext != nil || (errShard != nil) != tt.pauses {
			t.Errorf("%+v: falls back %v, offers %v, %v, %v", tt, fallsBack, next.direct, errNext, errShard)
		}
		if !tt.pauses && timeout != time.Second/2 {
			t.Errorf("a shard may take %v of the caller's second", timeout)
		}
	}
}
