package objecter

import (
	"errors"
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// For a large read from an erasure-coded pool, the primary may reply with a referral: the object's version and the OSDs
// that hold its data shards (protocol 23.14). The core decides when to offer that, what to fetch, how long to wait, and
// when to fall back and pause. The caller owns the buffers, so it starts the reads, and assembles the data.

// ErrAskPrimary is the failure of one of the ShardReads. The caller should cancel the others, and repeat the original
// read without PreferShards, because only the primary decodes and repairs.
var ErrAskPrimary = errors.New("a shard could not be fetched")

var errShardsPaused = errors.New("reads of shards are paused after a failure")

// MaxReferrals is how many referrals a caller should follow at once. More would need too much memory, and their shards
// would time out behind each other.
const MaxReferrals = 16

const (
	// shardTimeout limits the wait for a shard. It expires before the client would probe and report the OSD.
	shardTimeout = time.Second
	// minShardPause and maxShardPause limit the length of a shardPause.
	minShardPause, maxShardPause = 30 * time.Second, 8 * time.Minute
	maxShards                    = 255 // the highest shard number that a request can carry
)

// ResumeShards ends the pause that follows the failure of a shard, and forgets earlier ones. The Body of Done is a
// bool that reports whether there was a pause.
type ResumeShards struct {
	Token core.Token
}

// ShardReads returns the reads that fetch the data of r's last step, given a reply that has Holders. The second step of
// each has the range of its shard. The caller sets their Token, and their Timeout to the time that it has left.
func (r Read) ShardReads(reply *wire.ReadReply) ([]Read, error) {
	if len(r.Steps) == 0 {
		return nil, wire.Malformed.Errorf("a read without steps has no shards")
	}
	last := r.Steps[len(r.Steps)-1]
	n := reply.Size - min(last.Offset, reply.Size)
	matchesSteps := last.Op == wire.StepRead && len(reply.Results) == len(r.Steps)
	tooLong := n > store.MaxWrite || (last.Length > 0 && n > last.Length)
	if !matchesSteps || len(reply.Holders) > maxShards || tooLong {
		return nil, wire.Malformed.Errorf("the reply refers to shards that do not match the request")
	}
	// This repeats the layout of internal/core/erasure, which would link a codec into every client.
	const block = store.BlockSize
	stripe := uint64(len(reply.Holders)) * block
	reads := make([]Read, 0, len(reply.Holders))
	for i, holder := range reply.Holders {
		skip := uint64(i) * block
		column := func(off uint64) uint64 { return off/stripe*block + min(block, off%stripe-min(off%stripe, skip)) }
		from, to := column(last.Offset), column(reply.Size)
		if from >= to {
			continue
		}
		steps := []wire.Step{
			{Op: wire.StepIsVersion, Version: reply.Version},
			{Op: wire.StepRead, Offset: from, Length: to - from},
		}
		reads = append(reads, Read{
			Object: r.Object, Steps: steps, Verifies: true, Shard: uint8(i + 1), Holder: holder, isReferred: true,
		})
	}
	return reads, nil
}

// shardPause is a period after a failure in which reads go through the primaries, so that an OSD that is hung or
// unreachable does not delay every read. It is zero before the first failure.
type shardPause struct {
	end, length time.Duration
}

func (p shardPause) covers(now time.Duration) bool { return p.length > 0 && now < p.end }

// afterFailure returns the pause that replaces p. Pauses grow while failures recur, because the shards of
// a failed attempt still use up bandwidth.
func (p shardPause) afterFailure(now time.Duration) shardPause {
	if p.covers(now) {
		return p
	}
	length := minShardPause
	if p.length > 0 && now-p.end < p.length {
		length = min(2*p.length, maxShardPause)
	}
	return shardPause{now + length, length}
}

// beginShardRead applies the pause to an operation that starts. It returns the operation's timeout, or an error if it
// must not start.
func (o *Objecter) beginShardRead(op *op, timeout time.Duration) (time.Duration, error) {
	isPaused := o.shardPause.covers(o.now.Mono)
	if op.prefersShards && !isPaused {
		op.direct = true
	}
	switch {
	case !op.isReferred:
		return timeout, nil
	case isPaused: // another read has failed since the offer
		return 0, errShardsPaused
	}
	return min(timeout/2, shardTimeout), nil // leave time to ask the primary
}

// endShardRead decides what follows from the result of an operation, if it is one of the ShardReads.
func (o *Objecter) endShardRead(op *op, d Done) Done {
	if !op.isReferred {
		return d
	}
	if want := op.steps[1].Length; d.Err == nil && uint64(len(d.Bulk)) != want {
		d.Err = wire.Malformed.Errorf("shard %d has %d bytes instead of %d", op.shard, len(d.Bulk), want)
	}
	if d.Err == nil || errors.Is(d.Err, ErrCanceled) {
		return d
	}
	// A concurrent write or a corrupt block says nothing about the next read.
	affectsOneObject := errors.Is(d.Err, wire.Mismatch) || errors.Is(d.Err, wire.Damaged)
	if !affectsOneObject {
		o.shardPause = o.shardPause.afterFailure(o.now.Mono)
	}
	d.Err = fmt.Errorf("%w: %w", ErrAskPrimary, d.Err)
	return d
}

func (o *Objecter) resumeShards(ev ResumeShards) {
	o.emit(Done{Token: ev.Token, Body: o.shardPause.covers(o.now.Mono), Epoch: o.epoch()})
	o.shardPause = shardPause{}
}
