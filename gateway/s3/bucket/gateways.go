package bucket

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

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
}

// Gateways returns the gateways that serve a pool.
func Gateways(ctx context.Context, pool client.Pool) ([]Gateway, error) {
	home, err := homeOf(ctx, pool)
	if err != nil {
		return nil, err
	}
	runs, err := readRuns(ctx, pool)
	var all []Gateway
	for _, id := range slices.Sorted(maps.Keys(runs)) {
		if r := runs[id]; !r.Ended && !r.Dead && !r.isForeign(home) && time.Since(r.Last) < defaultTimes.dead {
			all = append(all, Gateway{r.Begun, r.Revision < revision, r.MasterKeys})
		}
	}
	return all, err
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
	s.run.masterKeys.Store(&masterKeys)
	return s.run.beat(ctx)
}
