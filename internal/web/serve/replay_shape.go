package serve

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/sim/preview"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// shape is what a scenario can express of a cluster at one moment.
type shape struct {
	Mons     []string          `json:"mons"` // their names, sorted
	OSDs     []placedOSD       `json:"osds"`
	Pools    []shapePool       `json:"pools"`
	Settings map[string]string `json:"settings"` // except the ones for single daemons and for authentication
}

type placedOSD struct {
	Name string `json:"name"`
	Host string `json:"host"` // the OSD's own name if it is in no host
	Rack string `json:"rack,omitempty"`
}

type shapePool struct {
	ID      osdmap.PoolID `json:"id"`
	Name    string        `json:"name"`
	PGs     int           `json:"pg_num"`
	Size    int           `json:"size"`
	MinSize int           `json:"min_size"`
	K       int           `json:"k,omitempty"`
	Domain  string        `json:"failure_domain"`
	Lease   time.Duration `json:"lease_ns"`
}

func shapeOf(ctx context.Context, cluster *client.Client) (*shape, error) {
	var now *status.Status
	var config *status.Config
	if err := together(
		func() error { return query(ctx, cluster, "status", nil, &now) },
		func() error { return query(ctx, cluster, "config ls", nil, &config) },
	); err != nil {
		return nil, err
	}
	m, err := cluster.Map(ctx, client.MapOptions{AtLeast: now.Epoch})
	if err != nil {
		return nil, err
	}
	return newShape(m, monNames(now), config.Settings), nil
}

func newShape(m *osdmap.Map, mons []string, settings []status.Setting) *shape {
	sh := &shape{Mons: mons, Settings: map[string]string{}}
	locations := preview.Locations(m.Crush())
	for id := range m.OSDs() {
		above := make(map[string]string)
		for _, bucket := range strings.Fields(locations[id.String()]) {
			kind, name, _ := strings.Cut(bucket, "=")
			above[kind] = name
		}
		sh.OSDs = append(sh.OSDs, placedOSD{id.String(), cmp.Or(above["host"], id.String()), above["rack"]})
	}
	for p := range m.Pools() {
		sh.Pools = append(sh.Pools, shapePool{
			ID: p.ID, Name: p.Name, PGs: int(p.PGNum), Size: int(p.Size), MinSize: int(p.MinSize), K: int(p.K),
			Domain: domainOf(m.Crush(), p.Rule), Lease: time.Duration(p.LeaseMS()) * time.Millisecond,
		})
	}
	for _, set := range settings { // a value for a daemon type is listed after the global one, and replaces it
		hasOtherDefault := set.Who == "default" && set.Name == "mon_osd_down_out_interval"
		forAllDaemons := slices.Contains([]string{"global", "mon", "osd"}, set.Who)
		if hasOtherDefault || (forAllDaemons && !strings.HasPrefix(set.Name, "auth_")) {
			sh.Settings[set.Name] = set.Value
		}
	}
	return sh
}

// export returns the replay as a scenario file. latest is the cluster's shape after the steps, which tells where added
// OSDs went.
func (r *replay) export(latest *shape) ([]byte, error) {
	sh := cmp.Or(r.initial, latest)
	s, err := sh.withSettings()
	if err != nil {
		return nil, err
	}
	s.Name, s.About, s.Mons = "from-the-page", "steps recorded in a cluster's web UI", len(sh.Mons)
	n := numbering{mons: slices.Clone(sh.Mons)}
	n.add(sh)
	s.OSDs, s.Hosts = len(n.osds), len(n.hosts)
	s.OSDHosts = slices.Clone(n.osdHosts)
	for _, p := range sh.Pools {
		s.Pools = append(s.Pools, scenario.Pool{Name: p.Name, PGs: p.PGs, Size: p.Size, MinSize: p.MinSize, K: p.K, Domain: p.Domain})
		s.Lease = cmp.Or(s.Lease, p.Lease)
	}
	n.add(latest)
	if !slices.Equal(n.racks, []string{""}) {
		s.HostRacks = n.hostRacks
	}
	next := s.OSDs
	for _, step := range r.steps {
		step.On, step.From = n.translate(step.Selectors()), n.translate(step.From)
		step.OSD, step.Mon, step.Host, step.Rack = nil, nil, nil, nil
		if step.Do == "add" && step.On == nil && next+step.Count <= len(n.osds) { // each OSD got a host of its own
			for _, host := range n.osdHosts[next : next+step.Count] {
				s.Steps = append(s.Steps, scenario.Step{At: step.At, Do: "add", Count: 1, Host: []string{host}})
			}
		} else {
			s.Steps = append(s.Steps, step)
		}
		next += step.Count
	}
	s.Fill()
	note := "# A scenario numbers hosts and racks from 0.\n"
	for _, f := range r.leftOut {
		note += "# Left out, because no step stands for it: " + f + "\n"
	}
	if err := s.Validate(); err != nil { // for example, a pool has more replicas than the cluster has hosts
		note += "# Edit this file before you run it: " + strings.ReplaceAll(err.Error(), "\n", "; ") + "\n"
	}
	return append([]byte(note), s.Format()...), nil
}

// withSettings returns an unfilled scenario that has the cluster's settings.
func (sh *shape) withSettings() (*scenario.Scenario, error) {
	text := "swarm: true\nsettings:\n" // Parse does not fill a swarm scenario
	for _, name := range slices.Sorted(maps.Keys(sh.Settings)) {
		text += fmt.Sprintf("  %s: %q\n", name, sh.Settings[name])
	}
	s, err := scenario.Parse("the cluster's settings", []byte(text))
	if err != nil {
		return nil, err
	}
	s.Swarm = false
	return s, nil
}

// domainOf returns the bucket type across which a rule spreads replicas.
func domainOf(m *crush.Map, id crush.RuleID) string {
	if rule, ok := m.Rule(id); ok {
		if i := slices.IndexFunc(rule.Steps, func(s crush.Step) bool { return s.Op.IsChoose() }); i >= 0 {
			return m.TypeName(crush.TypeID(rule.Steps[i].Arg2))
		}
	}
	return ""
}

// numbering translates a cluster's names to those of a scenario, which numbers daemons, hosts, racks and pools in
// order and without gaps. The position in each list is the number.
type numbering struct {
	mons, osds, hosts, racks, pools []string
	osdHosts, hostRacks             []string // as in scenario.Scenario
}

// add numbers everything in a shape that has no number yet.
func (n *numbering) add(sh *shape) {
	for _, osd := range sh.OSDs {
		if slices.Contains(n.osds, osd.Name) {
			continue
		}
		if !slices.Contains(n.hosts, osd.Host) {
			n.hostRacks = append(n.hostRacks, fmt.Sprint("r", number(&n.racks, osd.Rack)))
		}
		n.osds, n.osdHosts = append(n.osds, osd.Name), append(n.osdHosts, fmt.Sprint("h", number(&n.hosts, osd.Host)))
	}
	for _, p := range sh.Pools {
		number(&n.pools, fmt.Sprint(int64(p.ID)))
	}
}

// number returns the position of a name in a list, to which it adds the name if necessary.
func number(list *[]string, name string) int {
	if !slices.Contains(*list, name) {
		*list = append(*list, name)
	}
	return slices.Index(*list, name)
}

// translate returns the selectors that mean the same in the scenario.
func (n *numbering) translate(all scenario.Selectors) scenario.Selectors {
	all = slices.Clone(all)
	for i := range all {
		switch t := &all[i]; t.Kind {
		case scenario.OneOSD:
			t.N = number(&n.osds, t.String())
		case scenario.OneMon:
			t.Name = string(rune('a' + number(&n.mons, t.Name)))
		case scenario.Host:
			t.N = number(&n.hosts, fmt.Sprint("h", t.N))
		case scenario.Rack:
			t.N = number(&n.racks, fmt.Sprint("r", t.N))
		case scenario.PG:
			pool, seed, _ := strings.Cut(t.Name, ".")
			t.Name = strconv.Itoa(1+number(&n.pools, pool)) + "." + seed
		}
	}
	return all
}
