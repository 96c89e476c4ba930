package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"zeph/gateway/s3/internal/clock"
	"zeph/pkg/client"
)

// revision identifies this release's behavior in runRow.Revision. Unlike a Feature, it locks no gateway out.
const revision = 1

// defaultTimes is the heartbeat timing outside of tests.
var defaultTimes = times{beat: 20 * time.Second, dead: 3 * time.Minute}

// Gateway is a gateway that is running, or that crashed less than 3 minutes ago.
type Gateway struct {
	Started    time.Time
	Older      bool     // it runs release 0.2 or 0.3
	MasterKeys []string // see Store.Announce
	Starting   bool     // it has not called Store.Announce yet
}

// Gateways returns the gateways that serve a pool.
func Gateways(ctx context.Context, pool client.Pool) ([]Gateway, error) {
	home, err := homeOf(ctx, pool)
	if err != nil {
		return nil, err
	}
	runs, err := readRuns(ctx, pool)
	all := running(runs, home, time.Now())
	if anyAge := running(runs, home, time.Time{}); len(anyAge) > len(all) {
		// A heartbeat is old only if the monitors' clocks say so too. If they do not respond, this machine's decides.
		c := clock.New(pool.Client(), time.Now)
		c.Sync(ctx)
		all = running(runs, home, c.Now().Earliest())
	}
	return all, err
}

// running returns the gateways whose entries show that they serve the pool home.
func running(runs map[string]runRow, home string, now time.Time) (all []Gateway) {
	for _, id := range slices.Sorted(maps.Keys(runs)) {
		if r := runs[id]; !r.Ended && !r.Dead && !r.isForeign(home) && now.Sub(r.Last) < defaultTimes.dead {
			all = append(all, Gateway{r.Begun, r.Revision < revision, r.MasterKeys, r.Starting})
		}
	}
	return all
}

// homeOf identifies a pool among those of all clusters.
func homeOf(ctx context.Context, pool client.Pool) (string, error) {
	m, err := pool.Client().Map(ctx, client.MapOptions{})
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%v/%d", m.FSID(), pool.ID()), nil
}

// isForeign reports whether the entry was copied here from the pool that its gateway served, as by an import.
func (r *runRow) isForeign(home string) bool { return r.Home != "" && r.Home != home }

// Announce publishes the fingerprints of the master keys that this gateway holds, so that a key rotation can check
// that every gateway has the new key.
func (s *Store) Announce(ctx context.Context, masterKeys []string) error {
	return s.AnnounceIf(ctx, masterKeys, func([]Gateway) error { return nil })
}

// AnnounceIf is like Announce, but fails if check rejects the other gateways. The two steps are atomic, so of two
// gateways that start together, the second sees the keys of the first. It may call check several times.
func (s *Store) AnnounceIf(ctx context.Context, masterKeys []string, check func(others []Gateway) error) error {
	id, _ := s.run.now()
	var rejected error
	err := changeRun(ctx, s.cfg.Pool, id, func(mine *runRow) *runRow {
		var others map[string]runRow
		if others, rejected = s.run.others(ctx); rejected == nil {
			rejected = check(running(others, s.run.home, s.Times().Earliest()))
		}
		if rejected != nil || mine == nil {
			return nil
		}
		mine.MasterKeys, mine.Starting = masterKeys, false
		return mine
	})
	if rejected != nil || (err != nil && !errors.Is(err, errRefused)) {
		return cmp.Or(rejected, err)
	}
	s.run.masterKeys.Store(&masterKeys)
	return s.run.beat(ctx) // registers again if this gateway has been declared dead
}
