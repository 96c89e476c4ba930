package client

import (
	"context"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/net/buffers"
	"zeph/internal/net/messenger"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

func init() { buffers.Poison.Store(true) }

// SetPiece sets the chunk size, so that tests can use small striped objects.
func (c *Client) SetPiece(size int) { c.chunk = size }

// ForgetKind removes an object's kind attribute, to mimic an object written by a client that does not know the
// library's attributes.
func (p Pool) ForgetKind(ctx context.Context, name string) error {
	_, _, err := p.write(ctx, name, withName(wire.StepRemoveXattr, attrKind, nil))
	return err
}

// NoteOfPut adds an in-progress marker (a note) to an object, as a large put does.
func (p Pool) NoteOfPut(ctx context.Context, name string) error {
	_, _, err := p.write(ctx, name, setXattr(attrNote+"0123456789abcdef0123456789abcdef", nil))
	return err
}

// SetTransport replaces the transport that Open uses, so that examples can connect to an in-process cluster.
func SetTransport(t messenger.Transport) {
	newTransport = func() (messenger.Transport, error) { return t, nil }
}

// IsChunkUnverified is like IsUnverified, but asks for as many bytes as a chunk has.
func (p Pool) IsChunkUnverified(ctx context.Context, name string) (bool, error) {
	_, a, err := p.verifying(true).read(ctx, name, readRange(0, uint64(p.c.chunk)))
	return a.unverified, err
}

// IsUnverified reads a plain object with client-side verification, and reports whether the OSD sent it unverified.
func (p Pool) IsUnverified(ctx context.Context, name string) (bool, error) {
	_, a, err := p.verifying(true).read(ctx, name, readRange(0, 0))
	return a.unverified, err
}

// SetMap replaces the cached osdmap, to mimic a client that has not yet heard of the newer ones.
func (c *Client) SetMap(m *osdmap.Map) { c.now.Store(m) }

// Referral returns the primary's reply to a read of a whole object by a client that can fetch shards.
func (p Pool) Referral(ctx context.Context, name string) (*wire.ReadReply, error) {
	d, err := p.c.do(ctx, func(tok core.Token, _ time.Duration) core.Event {
		return objecter.Read{Token: tok, Object: p.object(name), Steps: readRange(0, 0).steps, Direct: true}
	})
	reply, _ := d.Body.(*wire.ReadReply)
	return reply, err
}

// ReadShard fetches one shard of the version that a referral names.
func (p Pool) ReadShard(ctx context.Context, name string, referral *wire.ReadReply, i int) error {
	parts, err := objecter.Read{Object: p.object(name), Steps: readRange(0, 0).steps}.ShardReads(referral)
	if err != nil {
		return err
	}
	p.c.ReadsShards()
	return p.readShard(ctx, &parts[i], len(referral.Holders), make([]byte, referral.Size), 0)
}

// ReadsShards reports whether the client offers to fetch shards, and makes it do so from now on.
func (c *Client) ReadsShards() bool {
	d, _ := c.do(context.Background(), func(tok core.Token, _ time.Duration) core.Event {
		return objecter.ResumeShards{Token: tok}
	})
	return d.Body == false
}

// ReadUnverified returns an object's data from an offset as the client received it, or nil if the OSD has verified it.
func (p Pool) ReadUnverified(ctx context.Context, name string, off uint64) ([]byte, error) {
	_, a, err := p.verifying(true).read(ctx, name, readRange(off, 0))
	if !a.unverified {
		return nil, err
	}
	return a.last(), err
}

// ShardTimeout is the longest wait for a shard.
const ShardTimeout = time.Second
