package index

import (
	"context"
	"errors"

	"zeph/pkg/client"
)

// attrStamp is the xattr that holds a shard's stamp: the caller's name for the bucket configuration under which the
// shard was last changed. It is missing in a new shard, and empty after Fence.
const attrStamp = "s3.config"

// Stamp returns the stamp of the key's shard, or "" if it has none. The change commits only if no other process has
// changed or fenced the shard since the stamp was read. A change must read at least one row before calling it.
func (r *Rows) Stamp() string { return r.batch.stamp.next }

// SetStamp replaces the stamp of the key's shard. It applies to the whole batch, even if this change fails.
func (r *Rows) SetStamp(stamp string) { r.batch.stamp.next = stamp }

// Fence clears the stamp of every shard. Once it has returned, no change that saw an earlier stamp can commit.
func (x *Index) Fence(ctx context.Context) error {
	return each(x.shards, func(s *shard) error {
		_, err := x.pool.Apply(ctx, s.name, new(client.Write).Exists().SetXattr(attrStamp, nil))
		if errors.Is(err, client.ErrNotFound) {
			return nil // a removed shard accepts no changes
		}
		return err
	})
}
