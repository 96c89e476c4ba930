package live

import (
	"context"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

// Survey returns, for each scenario, the error with which a run on the user's cluster would reject it, or nil. check
// adds the caller's own conditions. Unlike Open, Survey needs no lock and no healthy cluster.
func Survey(ctx context.Context, o client.OpenOptions, all []*scenario.Scenario,
	check func(targets.Target, *scenario.Scenario) error) ([]error, error) {
	source, file, err := findCluster(ctx, o)
	if err != nil {
		return nil, err
	}
	c := &Cluster{journal: &journal{changes: changes{FSID: file.FSID.String(), Client: source}}}
	defer c.disconnect()
	if err := c.connectFirst(ctx); err != nil {
		return nil, err
	}
	state, err := c.snapshot(ctx)
	if err == nil {
		err = c.findDaemons(ctx, state)
	}
	if err != nil {
		return nil, err
	}
	defer c.Deployment.Close()
	reasons := make([]error, len(all))
	for i, s := range all {
		c.scenario = s
		if reasons[i] = c.fitScenario(state); reasons[i] == nil {
			reasons[i] = check(c, s)
		}
	}
	return reasons, nil
}
