package faults

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/preview"
	"zeph/internal/sim/scenario"
	"zeph/internal/view"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Preview returns the data movement that a step would cause now.
func (in *Interactive) Preview(ctx context.Context, step *scenario.Step, c *client.Client) (*view.Preview, error) {
	if err := step.Validate(); err != nil {
		return nil, err
	}
	now, err := in.growable(ctx, c)
	if err != nil {
		return nil, err
	}
	pgs, err := targets.Query[status.PGList](ctx, c, "pg ls", nil)
	if err != nil {
		return nil, err
	}
	now.PGs = pgs.PGs
	if now.Balancer, err = targets.Query[status.Balancer](ctx, c, "balancer status", nil); err != nil {
		return nil, err
	}
	l, err := in.layout(ctx, step, c, "")
	if err != nil {
		return nil, err
	}
	osds := l.Select(step.Selectors()...)
	// an "add" step may name a host that does not exist yet
	if len(osds) == 0 && len(step.Selectors()) > 0 && step.Do != "add" {
		return nil, fmt.Errorf("no OSD matches %q", step.Selectors())
	}
	return preview.Of(step, osds, now)
}

// growable returns the newest osdmap, together with the ids and CRUSH locations that new OSDs would be assigned.
func (in *Interactive) growable(ctx context.Context, c *client.Client) (preview.Cluster, error) {
	newest, err := targets.Query[status.Status](ctx, c, "status", nil) // a follower may not have the last step's map yet
	if err != nil {
		return preview.Cluster{}, err
	}
	m, err := c.Map(ctx, client.MapOptions{AtLeast: newest.Epoch})
	if err != nil {
		return preview.Cluster{}, err
	}
	now := preview.Cluster{Map: m, Locate: func(host int) string { return locate(m, fmt.Sprint("h", host)) }}
	for id := range m.OSDs() {
		now.NextID = int(id) + 1
	}
	if in.lab == nil {
		return now, nil
	}
	daemons, err := in.lab.List() // includes OSDs that have not booted yet, or have been purged
	for i := range daemons {
		if t, err := scenario.ParseSelector(daemons[i].Name); err == nil && t.Kind == scenario.OneOSD {
			now.NextID = max(now.NextID, t.N+1)
		}
	}
	return now, err
}

// locate returns a host's CRUSH location. A host that does not exist yet is assigned to the rack with the fewest hosts.
func locate(m *osdmap.Map, host string) string {
	all := preview.Locations(m.Crush())
	if at, ok := all[host]; ok {
		return at
	}
	hosts := make(map[string]int) // number of hosts per rack, keyed by the rack's CRUSH location
	for _, at := range all {
		if self, above, _ := strings.Cut(at, " "); strings.HasPrefix(self, "host=") {
			hosts[above]++
		}
	}
	emptiest := ""
	for _, rack := range slices.Sorted(maps.Keys(hosts)) {
		if emptiest == "" || hosts[rack] < hosts[emptiest] {
			emptiest = rack
		}
	}
	return strings.TrimSpace("host=" + host + " " + emptiest)
}

// addOSDs adds a step's OSDs to the lab in parallel.
func (in *Interactive) addOSDs(ctx context.Context, step *scenario.Step, c *client.Client) error {
	now, err := in.growable(ctx, c)
	if err != nil {
		return err
	}
	ids := make([]int, step.Count)
	for i := range ids {
		ids[i] = now.NextID + i
	}
	return targets.InParallel(ids, func(id int) error {
		_, err := in.lab.AddOSD(ctx, id, now.Locate(step.HostOf(id)))
		return err
	})
}
