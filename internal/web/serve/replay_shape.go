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
	m        *osdmap.Map
	mons     []string // their names, sorted
	settings []status.Setting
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
	return &shape{m, monNames(now), config.Settings}, nil
}

// export returns a scenario file that takes the steps on a cluster of this shape. latest is the cluster's map after the
// steps, which tells where added OSDs went.
func (sh *shape) export(steps []scenario.Step, latest *osdmap.Map) ([]byte, error) {
	s, err := sh.withSettings()
	if err != nil {
		return nil, err
	}
	s.Name, s.About, s.Mons = "from-the-page", "steps recorded in a cluster's web UI", len(sh.mons)
	n := numbering{mons: slices.Clone(sh.mons)}
	n.add(sh.m)
	s.OSDs, s.Hosts = len(n.osds), len(n.hosts)
	s.OSDHosts = slices.Clone(n.osdHosts)
	for p := range sh.m.Pools() {
		s.Pools = append(s.Pools, scenario.Pool{
			Name: p.Name, PGs: int(p.PGNum), Size: int(p.Size), MinSize: int(p.MinSize), K: int(p.K),
			Domain: domainOf(sh.m.Crush(), p.Rule),
		})
		s.Lease = cmp.Or(s.Lease, time.Duration(p.LeaseMS())*time.Millisecond)
	}
	n.add(latest)
	if !slices.Equal(n.racks, []string{""}) {
		s.HostRacks = n.hostRacks
	}
	next := s.OSDs
	for _, step := range withCauses(steps) {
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
	if err := s.Validate(); err != nil { // for example, a pool has more replicas than the cluster has hosts
		note += "# Edit this file before you run it: " + strings.ReplaceAll(err.Error(), "\n", "; ") + "\n"
	}
	return append([]byte(note), s.Format()...), nil
}

// withCauses omits the steps that end a fault from outside the web UI, such as a partition by zeph chaos cut. A replay
// does not have that fault, so they would fail it.
func withCauses(steps []scenario.Step) []scenario.Step {
	var kept []scenario.Step
	for _, step := range steps {
		causes := scenario.VerbNamed(step.Do).After
		if causes == nil || slices.ContainsFunc(kept, func(s scenario.Step) bool { return slices.Contains(causes, s.Do) }) {
			kept = append(kept, step)
		}
	}
	return kept
}

// withSettings returns an unfilled scenario that has the cluster's settings, except those for single daemons and for
// authentication.
func (sh *shape) withSettings() (*scenario.Scenario, error) {
	values := make(map[string]string)
	for _, set := range sh.settings { // a value for a daemon type is listed after the global one, and replaces it
		hasOtherDefault := set.Who == "default" && set.Name == "mon_osd_down_out_interval"
		forAllDaemons := slices.Contains([]string{"global", "mon", "osd"}, set.Who)
		if hasOtherDefault || (forAllDaemons && !strings.HasPrefix(set.Name, "auth_")) {
			values[set.Name] = set.Value
		}
	}
	text := "swarm: true\nsettings:\n" // Parse does not fill a swarm scenario
	for _, name := range slices.Sorted(maps.Keys(values)) {
		text += fmt.Sprintf("  %s: %q\n", name, values[name])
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

// add numbers everything in a map that has no number yet.
func (n *numbering) add(m *osdmap.Map) {
	locations := preview.Locations(m.Crush())
	for id := range m.OSDs() {
		osd := id.String()
		if slices.Contains(n.osds, osd) {
			continue
		}
		above := make(map[string]string)
		for _, bucket := range strings.Fields(locations[osd]) {
			kind, name, _ := strings.Cut(bucket, "=")
			above[kind] = name
		}
		host := cmp.Or(above["host"], osd)
		if !slices.Contains(n.hosts, host) {
			n.hostRacks = append(n.hostRacks, fmt.Sprint("r", number(&n.racks, above["rack"])))
		}
		n.osds, n.osdHosts = append(n.osds, osd), append(n.osdHosts, fmt.Sprint("h", number(&n.hosts, host)))
	}
	for p := range m.Pools() {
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
