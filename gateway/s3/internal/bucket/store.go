package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"zeph/gateway/s3/internal/clock"
	"zeph/gateway/s3/internal/index"
	"zeph/pkg/client"
)

// Config configures a Store.
type Config struct {
	Pool   client.Pool   // holds the catalogue in its default namespace, and each bucket in its own namespace
	Log    *slog.Logger  // nil disables logging
	Shards int           // number of index shards for new buckets; default 16
	Grace  time.Duration // how long replaced data is kept so that reads in progress can finish; default 5 min

	DataPool string // pool for the data of new buckets; default Pool
	Memory   int64  // process memory limit in bytes, or 0 for none; a low limit shrinks the buffers

	// Clock is the gateway's clock, which is compared with the monitors'. The default is the machine's. It is an
	// interface so that Config stays comparable.
	Clock interface{ Now() time.Time }
}

// Store provides access to all buckets in a pool.
type Store struct {
	cfg       Config
	catalogue catalogue
	clock     *clock.Clock
	run       *run
	cleaner   *cleaner
	stop      context.CancelFunc
	work      sync.WaitGroup // background goroutines
	ahead     chan struct{}  // semaphore for the readers' shared prefetch limit
	small     chan struct{}  // semaphore for the small chunks that readers get beyond that limit
	readers   readers
	lists     partLists
	minPart   int64 // minPartSize, except in tests
	uploads   *uploadBudget

	shardInline int64                     // defaults to the constant shardInline; tests override it
	retryInline atomic.Pointer[time.Time] // when to check again whether the pool allows inline objects

	compareFor time.Duration // limits checkSwitch if its caller is in a hurry; tests override it
	outOfTime  atomic.Bool   // checkSwitch has run out of time; see settleLarge

	links    sync.Map    // the link of each label; see Store.link
	features sync.Map    // the set of Features for which Require has succeeded
	guarded  atomic.Bool // Require has succeeded at least once; see guardText

	mu     sync.Mutex
	spaces map[string]*space // by bucket name; see maxSpaces
}

// Open opens the buckets of a pool and starts background garbage collection.
func Open(ctx context.Context, cfg Config) (*Store, error) {
	return open(ctx, cfg, defaultTimes)
}

// newStore returns a Store that is not registered as a gateway, and does no background work.
func newStore(cfg Config, t times) *Store {
	cfg.Grace = cmp.Or(cfg.Grace, 5*time.Minute)
	cfg.Shards = cmp.Or(cfg.Shards, 16)
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Clock == nil {
		cfg.Clock = clock.Func(time.Now)
	}
	s := &Store{cfg: cfg, spaces: map[string]*space{}, readers: readers{byData: map[string]int{}}, minPart: minPartSize}
	s.clock = clock.New(cfg.Pool.Client(), cfg.Clock.Now)
	s.run = newRun(cfg.Pool, s.clock, t)
	s.cleaner, s.shardInline = newCleaner(s), shardInline
	memory := cmp.Or(cfg.Memory, math.MaxInt64)
	s.ahead = make(chan struct{}, min(memory/4/chunkSize, sharedChunks))
	s.small = make(chan struct{}, min(memory/16/smallChunk, smallChunks))
	s.uploads = newUploadBudget(min(memory/4, uploadMemory), cfg.Log)
	s.compareFor = settleTimeout / 2
	return s
}

func open(ctx context.Context, cfg Config, t times) (*Store, error) {
	s := newStore(cfg, t)
	cfg = s.cfg
	err := Enable(ctx, cfg.Pool)
	if err == nil {
		s.run.home, err = homeOf(ctx, cfg.Pool)
	}
	if err == nil {
		s.clock.Sync(ctx) // reads do not need the time, so the gateway starts even if this fails
		err = s.run.beat(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("open the buckets: %w", err)
	}
	s.checkLinks(ctx)
	names := s.warnOfSwaps(ctx)
	ctx, s.stop = context.WithCancel(context.WithoutCancel(ctx))
	s.work.Go(func() {
		if err := s.finish(ctx); err != nil && ctx.Err() == nil {
			cfg.Log.Warn("cannot complete the interrupted creation or removal of a bucket; repeat the request, or restart the gateway", "err", err)
		}
		s.cleaner.run(ctx)
	})
	s.work.Go(func() { s.clock.Run(ctx, cfg.Log) })
	s.work.Go(func() { s.watchOlder(ctx) })
	s.work.Go(func() { s.watchSwaps(ctx, names) })
	s.work.Go(func() { s.watchRemovals(ctx) })
	s.work.Go(func() {
		for wait := t.beat; ; wait = min(2*wait, warnBeats*t.beat) {
			s.settleLarge(ctx)
			select {
			case <-time.After(wait):
				s.checkLinks(ctx)
			case <-ctx.Done():
				return
			}
		}
	})
	s.work.Go(func() {
		for ticks := time.NewTicker(t.beat); ctx.Err() == nil; {
			select {
			case <-ticks.C:
				if err := s.run.beat(ctx); err != nil && ctx.Err() == nil {
					cfg.Log.Warn("cannot reach the pool; it is tried again", "err", err)
				}
			case <-ctx.Done():
				ticks.Stop()
			}
		}
	})
	return s, nil
}

// closeTimeout limits how long Close takes.
const closeTimeout = 10 * time.Second

// Close stops the background work. Any unfinished work is taken over by another Store, whether it is already open or
// opened later.
func (s *Store) Close() error {
	s.stop()
	s.work.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	return s.run.end(ctx, s.cleaner.due)
}

// space is a bucket's storage in the cluster: its namespace and its index.
type space struct {
	Bucket
	store *Store
	pool  client.Pool // the namespace of the index; see also dataPool
	index *index.Index
}

// space returns a bucket with its namespace and its index, or ErrNoBucket.
func (s *Store) space(ctx context.Context, name string) (*space, error) {
	b, err := s.Bucket(ctx, name)
	if err != nil {
		return nil, err
	}
	return s.spaceOf(b)
}

// AwaitIndex waits until the index shard of a key replies, or all of a bucket's shards if the key is empty. It fails only
// if one of them is unavailable, and leaves other errors to the operation that follows.
func (s *Store) AwaitIndex(ctx context.Context, bucket, key string) error {
	b, err := s.space(ctx, bucket)
	if err == nil {
		err = b.index.Await(ctx, key)
	}
	if errors.Is(err, client.ErrTimeout) {
		return err
	}
	return nil
}

// spaceOf returns a bucket's namespace and index. All callers share one Index, so that their changes can be batched.
func (s *Store) spaceOf(b *Bucket) (*space, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.spaces[b.Name]; old != nil && old.Shards == b.Shards && old.Created.Equal(b.Created) {
		return &space{*b, s, old.pool, old.index}, nil
	}
	pool, err := s.cfg.Pool.Namespace(b.Name)
	if err != nil {
		return nil, err
	}
	now := &space{*b, s, pool, index.New(pool, b.Shards)}
	s.keepSpace(now)
	return now, nil
}
