package helm

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"zeph/internal/cli/app"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// goal is the state that the last hook of an install or upgrade waits for.
type goal struct {
	osds    int
	zones   bool   // the failure domain is the zone instead of the host
	joined  bool   // every OSD is in the map, although it may be down
	healthy bool   // all OSDs are up, and the status is HEALTH_OK
	pool    string // if healthy is set, a pool that must exist; may be empty
}

func (g *goal) reach(ctx context.Context, c app.Commander, log *slog.Logger) error {
	if g.joined {
		if err := await(ctx, log, func() error { return g.checkJoined(ctx, c) }); err != nil {
			return err
		}
	}
	if err := await(ctx, log, func() error { return g.setFailureDomain(ctx, c, log) }); err != nil || !g.healthy {
		return err
	}
	return awaitState(ctx, log, func(ctx context.Context) error { return g.checkHealth(ctx, c) })
}

// checkJoined returns an error if an OSD has never started, for example because no node or volume is left for its pod.
func (g *goal) checkJoined(ctx context.Context, c app.Commander) error {
	m, err := c.Map(ctx)
	if err != nil {
		return err
	}
	for id := range osdmap.OSDID(g.osds) {
		if !m.Exists(id) {
			return fmt.Errorf("%v has not joined the cluster; kubectl describe pod shows why its pod is not running; "+
				"fix that, or go back to the previous osd.replicas", id)
		}
	}
	return nil
}

// setFailureDomain switches the default rule between hosts and zones. It leaves the rule alone if an operator has
// removed it or chosen some other failure domain.
func (g *goal) setFailureDomain(ctx context.Context, c app.Commander, log *slog.Logger) error {
	m, err := c.Map(ctx)
	if err != nil {
		return err
	}
	next := m.Crush().Clone()
	from, _ := next.TypeNamed("zone")
	to, _ := next.TypeNamed("host")
	if g.zones {
		from, to = to, from
	}
	rule, ok := next.RuleNamed("replicated_rule")
	if !ok {
		return nil
	}
	i := slices.Index(rule.Steps, crush.Step{Op: crush.OpChooseleafFirstn, Arg2: int32(from)})
	if i < 0 {
		return nil
	}
	if g.zones {
		need := defaultSize
		for pool := range m.Pools() {
			if pool.Rule == rule.ID {
				need = max(need, int(pool.Size))
			}
		}
		if err := g.checkZones(next, need); err != nil {
			return err
		}
	}
	rule.Steps[i].Arg2 = int32(to)
	return setCrush(ctx, c, log, m.Crush(), next)
}

// defaultSize is the number of replicas in a new pool.
const defaultSize = 3

// checkZones returns an error unless every OSD is in a zone, and the OSDs are in enough different zones.
func (g *goal) checkZones(m *crush.Map, need int) error {
	zones := make(map[string]bool)
	for id := range g.osds {
		zone := above(m, crush.ItemID(id), "zone")
		if zone == "" {
			return fmt.Errorf("osd.%d has not started on a node with the label topology.kubernetes.io/zone", id)
		}
		zones[zone] = true
	}
	if len(zones) < need {
		return fmt.Errorf("failureDomain=zone needs OSDs in %d zones, but they are in %d", need, len(zones))
	}
	return nil
}

func (g *goal) checkHealth(ctx context.Context, c app.Commander) error {
	if err := checkUp(ctx, c, g.osds); err != nil {
		return err
	}
	m, err := c.Map(ctx)
	if err != nil {
		return err
	}
	if _, ok := m.PoolNamed(g.pool); g.pool != "" && !ok {
		return fmt.Errorf("the gateways have not created the pool %s", g.pool)
	}
	h, err := app.Ask[status.Health](ctx, c, "health", nil)
	if err != nil || h.Status == "HEALTH_OK" {
		return err
	}
	text := h.Status
	for _, check := range h.Checks {
		text += "; " + check.Summary
	}
	return errors.New(text)
}

// checkUp returns an error if fewer than want OSDs are up.
func checkUp(ctx context.Context, c app.Commander, want int) error {
	m, err := c.Map(ctx)
	if err != nil {
		return err
	}
	up := 0
	for _, o := range m.OSDs() {
		if o.Up {
			up++
		}
	}
	if up < want {
		return fmt.Errorf("%d of %d OSDs are up; kubectl describe pod shows why a pod is not running", up, want)
	}
	return nil
}
