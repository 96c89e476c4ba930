package bucket

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// A gateway uses its pools by id. An operator who has copied one and swapped the names expects it to use the copy, and
// may go on to remove the original, so the gateway warns. See docs/design/s3.md.

const (
	swapPoll    = time.Second     // how often the cached osdmap is checked for new pool names
	swapTimeout = 5 * time.Second // limits one check, so that an unavailable pool does not delay the start for long
	swapSamples = 8               // the number of buckets in which hasCopy looks for data
)

// poolNames returns the pools by name, according to the cached osdmap.
func (s *Store) poolNames(ctx context.Context) map[string]osdmap.PoolID {
	names := map[string]osdmap.PoolID{}
	if m, err := s.cfg.Pool.Client().Map(ctx, client.MapOptions{}); err == nil {
		for p := range m.Pools() {
			names[p.Name] = p.ID
		}
	}
	return names
}

// watchSwaps repeats warnOfSwaps periodically, and whenever the pools no longer have the names that it has checked.
func (s *Store) watchSwaps(ctx context.Context, checked map[string]osdmap.PoolID) {
	for last := time.Now(); ; {
		select {
		case <-time.After(min(swapPoll, s.run.times.beat)):
		case <-ctx.Done():
			return
		}
		if !maps.Equal(s.poolNames(ctx), checked) || time.Since(last) >= warnBeats*s.run.times.beat {
			checked, last = s.warnOfSwaps(ctx), time.Now()
		}
	}
}

// warnOfSwaps logs the result of swaps. It returns the names that it has checked.
func (s *Store) warnOfSwaps(ctx context.Context) map[string]osdmap.PoolID {
	ctx, cancel := context.WithTimeout(ctx, swapTimeout)
	defer cancel()
	names := s.poolNames(ctx)
	for _, err := range s.swaps(ctx, names) {
		s.cfg.Log.Warn("buckets still use a pool that another seems to have replaced; do not remove it", "err", err)
	}
	return names
}

// swaps returns a warning for each pool that is in use although another seems meant to replace it. It skips what it
// cannot read, because the heartbeat reports an unavailable pool.
func (s *Store) swaps(ctx context.Context, names map[string]osdmap.PoolID) (warnings []error) {
	home := s.cfg.Pool
	for name, id := range names {
		if other := names[home.Name()]; id == home.ID() && other != 0 && other != id {
			warnings = append(warnings, fmt.Errorf("the name %s now means another pool, but this gateway still writes "+
				"to the pool %s; stop the gateways, and either restart them with --pool %s, or copy that pool "+
				"into an empty one named %[1]s", home.Name(), name, shell.Quote(name)))
		}
	}
	links, _ := readLinks(ctx, home)
	for _, l := range links {
		if l.tenure != owned || l.pool.Name() == s.cfg.DataPool {
			continue
		}
		other := s.heirOf(ctx, l, names)
		if other == "" && s.cfg.DataPool == "" {
			continue
		}
		buckets, _ := allBuckets(ctx, home)
		buckets = slices.DeleteFunc(buckets, func(b Bucket) bool { return b.DataPool != l.label })
		bind := fmt.Sprintf("zeph-s3 data-pools bind --pool %s %s=", shell.Quote(home.Name()), shell.Quote(l.label))
		var cause, keep string
		switch {
		case other != "" && len(buckets) > 0:
			cause, keep = fmt.Sprintf("the name %s now means another pool", other), bind+shell.Quote(l.pool.Name())
		case s.hasCopy(ctx, buckets):
			other = s.cfg.DataPool
			cause = fmt.Sprintf("--data-pool %s has a copy of their data", other)
			keep = "pass --data-pool " + shell.Quote(l.pool.Name())
		default:
			continue
		}
		warnings = append(warnings, fmt.Errorf("existing buckets still write to the pool %s, although %s; "+
			"to move them, stop the gateways and run: zeph pool copy %[6]s %[3]s && %[4]s%[3]s; "+
			"to keep that pool: %[5]s", l.pool.Name(), cause, shell.Quote(other), bind, keep, shell.Quote(l.pool.Name())))
	}
	return warnings
}

// heirOf returns the name that a label's pool had when it was bound, if another pool has that name now.
func (s *Store) heirOf(ctx context.Context, l link, names map[string]osdmap.PoolID) string {
	first, _, _ := strings.Cut(l.label, "/")
	name := l.binding.PoolName
	if name == "" {
		name = first
	}
	heir := names[name]
	if heir == 0 || heir == l.pool.ID() || l.pool.Name() == first {
		return ""
	}
	// Release 0.5 recorded no name. If it has bound a label to a copy, the original is older and has not taken the name.
	if l.binding.PoolName == "" && heir < l.pool.ID() {
		if f, err := ReadFormat(ctx, s.cfg.Pool); err != nil || slices.Contains(f.Used, FeatureBoundPools) {
			return ""
		}
	}
	return name
}

// hasCopy reports whether the pool that Config.DataPool names is known to have data of the given buckets.
func (s *Store) hasCopy(ctx context.Context, buckets []Bucket) bool {
	pool, err := s.configuredPool(ctx)
	if err != nil || pool.ID() == s.cfg.Pool.ID() {
		return false
	}
	for i, samples := 0, 0; i < len(buckets) && samples < swapSamples; i++ {
		var e evidence
		if err := s.sample(ctx, &buckets[i], pool, &e); err != nil || e.found {
			return e.found
		}
		if e.sampled {
			samples++
		}
	}
	return false
}
