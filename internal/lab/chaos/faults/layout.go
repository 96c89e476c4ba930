package faults

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
)

// layout returns the current cluster layout, against which a step's selectors are resolved. It omits clients, which the
// target does not manage. r picks the OSD for the `any osd` selector. On error, the layout is still returned, but
// without daemons.
func (c *cluster) layout(r *rand.Rand) (*scenario.Layout, error) {
	daemons, err := c.target.Daemons(context.Background())
	l := newLayout(daemons, c.watch.NewestMap(), c.watch.PGs(), c.watch.LastSample().Leader, r)
	l.FirstPool = c.scenario.AllPools()[0].Name
	return l, err
}

// newLayout returns the layout of a cluster. m may be nil. leader is the name of the leader monitor, such as "a", or
// empty if unknown.
func newLayout(daemons []deployment.Daemon, m *osdmap.Map, pgs []osdmap.PGID, leader string, r *rand.Rand) *scenario.Layout {
	l := &scenario.Layout{Rand: r, Acting: func(pg string) []string {
		id, err := osdmap.ParsePGID(pg)
		if err != nil {
			return nil
		}
		return actingNames(m, id)
	}}
	for i := range daemons {
		if d := &daemons[i]; d.IsOSD() {
			l.OSDs = append(l.OSDs, scenario.OSD{Name: d.Name, Location: d.Location})
		} else {
			l.Mons = append(l.Mons, d.Name)
		}
	}
	for _, id := range pgs {
		l.PGs = append(l.PGs, id.String())
	}
	if leader != "" {
		l.Leader = "mon." + strings.TrimPrefix(leader, "mon.")
	}
	return l
}

// actingNames returns the names of a PG's acting OSDs, primary first. The list is empty if m is nil.
func actingNames(m *osdmap.Map, pg osdmap.PGID) []string {
	if m == nil {
		return nil
	}
	var names []string
	for _, id := range targets.Acting(m, pg) {
		names = append(names, id.String())
	}
	return names
}

var errNoMatch = errors.New("no daemon matched")

// awaitVictims returns a layout in which each of a step's selectors matches a daemon. A selector may briefly match
// nothing, for example while there is no leader, or the target may fail to list its daemons. In either case
// awaitVictims retries for up to targets.OpTimeout, the same timeout that clients use.
func awaitVictims(ctx context.Context, s *scenario.Step, layout func() (*scenario.Layout, error)) (*scenario.Layout, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, targets.OpTimeout, fmt.Errorf("for %v", targets.OpTimeout))
	defer cancel()
	all := slices.Concat(s.Selectors(), s.From)
	for {
		l, err := layout()
		if err != nil {
			err = cause.Errorf(record.NotInjected, "the daemons could not be listed (%w)", err)
		} else if i := slices.IndexFunc(all, func(t scenario.Selector) bool {
			return !slices.Contains(nonDaemonSelectors, t.Kind) && len(l.Select(t)) == 0
		}); i >= 0 && s.Do != "add" { // an "add" step may name a host that does not exist yet
			err = fmt.Errorf("%w %q", errNoMatch, all[i])
			if !slices.Contains(roleSelectors, all[i].Kind) {
				err = cause.Errorf(record.Unmet, "%w", err)
			}
		}
		if err == nil {
			return l, nil
		}
		if lab.Sleep(ctx, 100*time.Millisecond) != nil {
			return nil, fmt.Errorf("nothing was done: %w %w", err, context.Cause(ctx))
		}
	}
}

// nonDaemonSelectors lists the selector kinds that do not directly name any monitor or OSD.
var nonDaemonSelectors = []scenario.SelectorKind{scenario.Others, scenario.Clients, scenario.PG, scenario.AllPGs}

// roleSelectors lists the selector kinds that match nothing if the cluster has failed to fill a role.
var roleSelectors = []scenario.SelectorKind{scenario.Leader, scenario.Primary, scenario.Replicas, scenario.Members}
