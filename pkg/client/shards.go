package client

import (
	"cmp"
	"context"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/net/buffers"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// For a large read from an erasure-coded pool, the primary may reply with only the object's version and the OSDs that
// hold its data shards. The client fetches that version from them, so the data does not pass through the primary
// (protocol 23.14). The objecter decides what to fetch, and when to ask the primary instead. This file assembles the
// result, which is unverified; see verify.go.

// appendShards returns bulk followed by the data of the read's last step, which it fetches from the holders that the
// reply names. It completes the reply's results, and takes ownership of bulk.
func (p Pool) appendShards(ctx context.Context, bulk []byte, read objecter.Read,
	reply *wire.ReadReply) ([]byte, error) {
	defer buffers.Put(bulk)
	parts, err := read.ShardReads(reply)
	if err != nil {
		return nil, err
	}
	select {
	case p.c.shardReads <- struct{}{}:
		defer func() { <-p.c.shardReads }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	last := len(read.Steps) - 1
	from := read.Steps[last].Offset
	n := reply.Size - min(from, reply.Size)
	all := buffers.Get(len(bulk) + int(n))
	data := all[copy(all, bulk):]
	t := newTeam(ctx, len(parts))
	for i := range parts {
		t.start(func(ctx context.Context) error { return p.readShard(ctx, &parts[i], len(reply.Holders), data, from) })
	}
	if err := t.wait(); err != nil {
		buffers.Put(all)
		return nil, cmp.Or(ctx.Err(), err)
	}
	reply.Results[last].Length, reply.Unverified = n, true
	return all, nil
}

// readShard fetches a part of one of k data shards, and copies its blocks to their places in data, which covers the
// object from the given offset to its end.
func (p Pool) readShard(ctx context.Context, part *objecter.Read, k int, data []byte, from uint64) error {
	d, err := p.c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
		part.Token, part.Timeout = tok, timeout
		return *part
	})
	defer buffers.Put(d.Bulk)
	if err != nil {
		return err
	}
	const block = store.BlockSize
	stripe, skip := uint64(k)*block, uint64(part.Shard-1)*block
	for rest, at := d.Bulk, part.Steps[1].Offset; len(rest) > 0; {
		n := min(block-at%block, uint64(len(rest)))
		copy(data[at/block*stripe+skip+at%block-from:], rest[:n])
		rest, at = rest[n:], at+n
	}
	return nil
}
