package faults

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/internal/preview"
	"zeph/pkg/chaos/targets"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/scenario"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/pkg/view"
)

// Preview returns the data movement that a step would cause now.
func (h *Hands) Preview(ctx context.Context, step *scenario.Step, c *client.Client) (*view.Preview, error) {
	if err := step.Validate(); err != nil {
		return nil, err
	}
	now, err := h.growable(ctx, c)
	if err != nil {
		return nil, err
	}
	pgs, err := targets.Query[status.PGList](ctx, c, "pg ls", nil)
	if err != nil {
		return nil, err
	}
	now.PGs = pgs.PGs
	l, err := h.layout(ctx, step, c, "")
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
func (h *Hands) growable(ctx context.Context, c *client.Client) (preview.Cluster, error) {
	m, err := c.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return preview.Cluster{}, err
	}
	now := preview.Cluster{Map: m, Locate: func(host int) string { return locate(m, fmt.Sprint("h", host)) }}
	for id := range m.OSDs() {
		now.NextID = int(id) + 1
	}
	if h.lab == nil {
		return now, nil
	}
	daemons, err := h.lab.List() // includes OSDs that have not booted yet, or have been purged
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
func (h *Hands) addOSDs(ctx context.Context, step *scenario.Step, c *client.Client) error {
	now, err := h.growable(ctx, c)
	if err != nil {
		return err
	}
	ids := make([]int, step.Count)
	for i := range ids {
		ids[i] = now.NextID + i
	}
	return targets.InParallel(ids, func(id int) error {
		_, err := h.lab.AddOSD(ctx, id, now.Locate(step.HostOf(id)))
		return err
	})
}

// rotNamespace is the namespace of the objects that Hands.rot creates and corrupts.
const rotNamespace = "bit-rot"

// rot corrupts one block on an OSD's disk to simulate bit rot. It writes a new object for this purpose, so that no user
// data is put at risk, and so that the block can be located by its unique random content while the OSD is running.
func (h *Hands) rot(ctx context.Context, c *client.Client, osd string) error {
	m, err := c.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return err
	}
	poolName, name := objectOn(m, osd)
	if name == "" {
		return errors.New(osd + " serves no PG, so it has no data to corrupt")
	}
	pool, err := c.Pool(ctx, poolName)
	if err == nil {
		pool, err = pool.Namespace(rotNamespace)
	}
	if err != nil {
		return err
	}
	data := make([]byte, 64<<10) // large enough to bypass the journal, whose replay would repair the block
	_, _ = rand.Read(data)       // never fails
	if _, err := pool.WriteAt(ctx, name, 0, data); err != nil {
		return fmt.Errorf("store an object to corrupt: %w", err)
	}
	return h.target.FlipBit(osd, data[:store.BlockSize])
}

// objectOn returns a pool and a random object name that map to the given OSD, or empty strings if it finds none.
func objectOn(m *osdmap.Map, osd string) (pool, name string) {
	for p := range m.Pools() {
		for range 20 * p.PGNum { // with this many random names, the chance of missing a given PG is below 1e-4
			name := rand.Text()
			if slices.Contains(actingNames(m, placement.Object{Namespace: rotNamespace, Name: name}.PG(&p)), osd) {
				return p.Name, name
			}
		}
	}
	return "", ""
}
