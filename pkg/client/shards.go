package client

import (
	"context"
	"errors"
	"time"

	"zeph/pkg/buffers"
	"zeph/pkg/core"
	"zeph/pkg/objecter"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// For a large read from an erasure-coded pool, the primary may reply with only the object's version and the OSDs that
// hold its data shards. The client fetches that version from them, so the data does not pass through the primary
// (protocol 23.14). The result is unverified; see verify.go. If anything fails, the client asks the primary for the
// data, because only the primary decodes and repairs.

// errNoShards means that a read must be repeated through the primary.
var errNoShards = errors.New("a shard could not be fetched")

const (
	// shardTimeout limits the wait for a shard. It expires before the objecter would probe and report the OSD.
	shardTimeout = time.Second
	// minShardPause and maxShardPause limit the length of a shardPause.
	minShardPause, maxShardPause = 30 * time.Second, 8 * time.Minute
	// maxShardReads limits the reads that fetch shards concurrently, because each allocates its result in advance.
	maxShardReads = 16
	maxShards     = 255 // the highest shard number that a request can carry
)

// shardPause is a period after a failure in which reads go through the primaries, so that an OSD that is hung,
// unreachable or of an older release does not delay every read. It is nil before the first failure.
type shardPause struct {
	end    time.Time
	length time.Duration
}

func (p *shardPause) covers(now time.Time) bool { return p != nil && now.Before(p.end) }

// afterFailure returns the pause that replaces p. Pauses grow while failures recur, because on a slow link every
// attempt times out, and its shards still use up the bandwidth.
func (p *shardPause) afterFailure(now time.Time) *shardPause {
	if p.covers(now) {
		return p
	}
	length := minShardPause
	if p != nil && now.Sub(p.end) < p.length {
		length = min(2*p.length, maxShardPause)
	}
	return &shardPause{now.Add(length), length}
}

// mayReadShards reports whether the client offers to fetch shards.
func (c *Client) mayReadShards() bool { return !c.shardPause.Load().covers(time.Now()) }

// appendShards returns bulk followed by the data of the last step, which it fetches from the holders that the reply
// names. It completes the reply's results, and takes ownership of bulk.
func (p Pool) appendShards(ctx context.Context, bulk []byte, name string, steps []wire.Step,
	reply *wire.ReadReply) ([]byte, error) {
	defer buffers.Put(bulk)
	last := len(steps) - 1
	from := steps[last].Offset
	n := reply.Size - min(from, reply.Size)
	matchesSteps := steps[last].Op == wire.StepRead && len(reply.Results) == len(steps)
	tooLong := n > store.MaxWrite || (steps[last].Length > 0 && n > steps[last].Length)
	if !matchesSteps || len(reply.Holders) > maxShards || tooLong {
		return nil, wire.Malformed.Errorf("the reply refers to shards that do not match the request")
	}
	select {
	case p.c.shardReads <- struct{}{}:
		defer func() { <-p.c.shardReads }()
	case <-ctx.Done():
		return nil, errNoShards
	}
	if !p.c.mayReadShards() { // another read has failed in the meantime
		return nil, errNoShards
	}
	all := buffers.Get(len(bulk) + int(n))
	data := all[copy(all, bulk):]
	t := newTeam(ctx, len(reply.Holders))
	for i := range reply.Holders {
		t.start(func(ctx context.Context) error { return p.readShard(ctx, name, reply, i, data, from) })
	}
	if err := t.wait(); err != nil {
		buffers.Put(all)
		if ctx.Err() == nil && !errors.Is(err, ErrMismatch) && !errors.Is(err, ErrDamaged) {
			p.c.shardPause.Store(p.c.shardPause.Load().afterFailure(time.Now()))
		}
		return nil, errNoShards
	}
	reply.Results[last].Length, reply.Unverified = n, true
	return all, nil
}

// readShard fetches the data shard of reply.Holders[i], and copies its blocks to their places in data, which covers the
// object from the given offset to its end. It repeats the layout of internal/erasure, which would link a codec into
// every client.
func (p Pool) readShard(ctx context.Context, name string, reply *wire.ReadReply, i int, data []byte,
	from uint64) error {
	const block = store.BlockSize
	stripe, skip := uint64(len(reply.Holders))*block, uint64(i)*block
	column := func(off uint64) uint64 { return off/stripe*block + min(block, off%stripe-min(off%stripe, skip)) }
	at, end := column(from), column(reply.Size)
	if at >= end {
		return nil
	}
	d, err := p.c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
		return objecter.Read{
			Token: tok, Object: p.object(name), Steps: all(isVersion(reply.Version), readRange(at, end-at)).steps,
			Verifies: true, Shard: uint8(i + 1), Holder: reply.Holders[i],
			Timeout: min(timeout/2, shardTimeout), // leave time to ask the primary
		}
	})
	if err != nil {
		return err
	}
	defer buffers.Put(d.Bulk)
	if uint64(len(d.Bulk)) != end-at {
		return wire.Malformed.Errorf("shard %d has %d bytes instead of %d", i+1, len(d.Bulk), end-at)
	}
	for rest := d.Bulk; at < end; {
		n := min(block-at%block, end-at)
		copy(data[at/block*stripe+skip+at%block-from:], rest[:n])
		rest, at = rest[n:], at+n
	}
	return nil
}
