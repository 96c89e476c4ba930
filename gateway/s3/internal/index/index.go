// Package index stores a bucket's index as entries (rows) sorted by key. The rows are spread over the omaps of several
// Zeph objects, the shards, so that many clients can write at once.
//
// Each row belongs to an S3 key, whose hash selects the shard, so all rows of one key can be updated atomically.
//
// # Changes
//
// Changes to a shard are batched while an earlier write is in flight. One request reads the rows that the batch needs,
// and a second writes all its changes, on the condition that the shard's version is unchanged. If another gateway has
// modified the shard, the batch is retried. Gateways therefore need no locks and no coordination.
//
// # Removal
//
// An index may be removed only if it is empty, but other gateways can add rows at any time, and no request can update
// two shards atomically. Removal therefore marks every shard first and then commits with a write to shard 0. If a
// change finds the mark of an uncommitted removal, the change wins and the removal is canceled.
//
// # Files
//
//	index.go    Index: creation, and reading a row
//	key.go      the keys of rows in the omaps, and positions between them
//	long.go     keys that do not fit into an omap key
//	change.go   Change: collects the changes to a shard
//	batch.go    reads what a group of changes needs, and writes their results
//	rows.go     Rows: what a change sees of the index
//	payload.go  object data that the caller keeps in rows
//	fence.go    makes changes conditional on the bucket's configuration
//	remove.go   removal
//	await.go    waits until shards reply
//	scan.go     Scan: merges the rows of all shards
package index

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"golang.org/x/sync/errgroup"

	"zeph/pkg/client"
)

// Sentinel errors returned by this package.
var (
	ErrNotEmpty = errors.New("the index has rows")
	ErrRemoved  = errors.New("the index does not exist")
)

// Index is the index of one bucket. It is safe for concurrent use.
type Index struct {
	pool   pool   // the namespace of the bucket
	writer string // name of the shard xattr that records this Index's last write; see batch.resolve
	shards []*shard
}

// shardName returns a shard's object name. The name includes the shard count, which determines which rows the shard
// holds.
func shardName(i, shards int) string { return fmt.Sprintf("index.%dof%d", i, shards) }

// IsShard reports whether a name belongs to a shard.
func IsShard(name string) bool {
	var i, shards int
	_, err := fmt.Sscanf(name, "index.%dof%d", &i, &shards)
	return err == nil && name == shardName(i, shards)
}

// pool is the subset of client.Pool that an Index uses, so that tests can inject faults.
type pool interface {
	Apply(ctx context.Context, name string, w *client.Write) (client.Version, error)
	GetOmap(ctx context.Context, name, key string) ([]byte, error)
	State(ctx context.Context, name string, ranges ...client.OmapRange) (*client.State, error)
	IsFull() bool
}

// New returns a handle for the index that has the given number of shards in pool's namespace. It does not contact the
// cluster.
func New(pool client.Pool, shards int) *Index {
	x := &Index{pool: pool, writer: fmt.Sprintf("%s%016x", attrWriter, rand.Uint64())}
	for i := range shards {
		x.shards = append(x.shards, &shard{x: x, name: shardName(i, shards)})
	}
	return x
}

// Row is a row of an index. Kind separates rows that serve different purposes: a scan returns only one kind.
type Row struct {
	Kind  byte   // a printable ASCII character
	Key   string // the S3 object's key
	Sub   string // distinguishes rows of the same kind and key, such as versions; may be empty
	Value []byte
}

// shard returns the shard that holds a key's rows.
func (x *Index) shard(key string) *shard { return x.shards[shardOf(key, len(x.shards))] }

// each calls f for all elements concurrently and returns the first error.
func each[T any](list []T, f func(T) error) error {
	var team errgroup.Group
	for _, one := range list {
		team.Go(func() error { return f(one) })
	}
	return team.Wait()
}

// Create creates the shards that are missing.
func (x *Index) Create(ctx context.Context) error {
	return each(x.shards, func(s *shard) error {
		_, err := x.pool.Apply(ctx, s.name, new(client.Write).Create())
		return err
	})
}

// Get returns a row's value, or nil if the row does not exist.
func (x *Index) Get(ctx context.Context, kind byte, key, sub string) ([]byte, error) {
	if err := CheckKey(key); err != nil {
		return nil, err
	}
	s := x.shard(key)
	value, err := x.pool.GetOmap(ctx, s.name, storedKey(kind, key, sub))
	s.replies.note(err)
	if errors.Is(err, client.ErrNotFound) {
		_, err = s.state(ctx) // distinguish a missing row from a missing shard
		return nil, err
	}
	return value, err
}
