package bucket

import (
	"context"
	"maps"
	"slices"
	"time"

	"zeph/pkg/client"
)

// A Store remembers three things about a bucket: its record, its Index, and that this run has written to it. Any
// gateway may remove the bucket, so each Store compares its memory with the catalogue whenever that has changed.

// maxSpaces limits Store.spaces, whose entries take about 4 KB. Dropping one is safe even while it is in use, because
// two Indexes of one bucket interact like two gateways' Indexes.
const maxSpaces = 4096

// keepSpace caches a space, and evicts an arbitrary one if there are too many. The caller must hold s.mu.
func (s *Store) keepSpace(b *space) {
	for name := range s.spaces {
		if len(s.spaces) < maxSpaces {
			break
		}
		delete(s.spaces, name)
	}
	s.spaces[b.Name] = b
}

// forgetSpace drops the Index of a bucket that has been removed.
func (s *Store) forgetSpace(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.spaces, name)
}

// watchRemovals forgets removed buckets until ctx is done. After an error, it tries again at the next heartbeat.
func (s *Store) watchRemovals(ctx context.Context) {
	var compared client.Version
	for {
		select {
		case <-time.After(s.run.times.beat):
		case <-ctx.Done():
			return
		}
		s.catalogue.dropExpired()
		now, err := s.cfg.Pool.Stat(ctx, catalogueObject)
		if err == nil && now.Version != compared && s.forgetRemoved(ctx) == nil {
			compared = now.Version
		}
	}
}

// dropExpired evicts the records that are too old to be used.
func (c *catalogue) dropExpired() {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.known, func(_ string, k knownBucket) bool { return age(k.asked) >= bucketLifetime })
}

// forgetRemoved forgets the buckets that are not in the catalogue.
func (s *Store) forgetRemoved(ctx context.Context) error {
	s.mu.Lock()
	names := slices.Collect(maps.Keys(s.spaces))
	s.mu.Unlock()
	s.run.mu.Lock()
	names = slices.AppendSeq(names, maps.Keys(s.run.buckets))
	s.run.mu.Unlock()
	if len(names) == 0 {
		return nil
	}
	exists := map[string]bool{}
	for row, err := range s.cfg.Pool.Omap(ctx, catalogueObject, "") {
		if err != nil {
			return err
		}
		exists[row.Key] = true
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return exists[name] }) {
		s.forgetSpace(name)
		if err := s.untouch(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// untouch undoes run.touch, unless the bucket exists. A removed bucket has no garbage for another gateway to take over.
func (s *Store) untouch(ctx context.Context, bucket string) error {
	r := s.run
	r.mu.Lock()
	id, t := r.id, r.buckets[bucket]
	r.mu.Unlock()
	if t == nil {
		return nil
	}
	t.mu.Lock() // makes the first write to a new bucket of this name wait, and then store the entry again
	defer t.mu.Unlock()
	if again, err := s.record(ctx, bucket); again != nil || err != nil {
		return err
	}
	t.noted = false
	if err := r.pool.RemoveOmap(ctx, runsObject, rowWrote+id+"/"+bucket); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.buckets[bucket] == t {
		delete(r.buckets, bucket)
	}
	return nil
}
