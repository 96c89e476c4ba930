// Package preview predicts the data movement of a scenario step, for the web UI of a lab or the simulator. It uses the
// same computations as zeph whatif and the balancer.
package preview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/core/balance"
	"zeph/internal/core/shortpool"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
	"zeph/internal/view"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// Cluster is the state that a step would change.
type Cluster struct {
	Map      *osdmap.Map
	PGs      []status.PG           // provides the sizes of the PGs
	Balancer *status.Balancer      // nil if it is unknown
	NextID   int                   // id of the next OSD to be added
	Locate   func(host int) string // CRUSH location of an OSD that is added on a host
	Joining  []string              // CRUSH locations of the OSDs that have been added, but are not in the map yet
}

// Limits on a step entered interactively, so that a typo cannot exhaust the machine's resources.
const (
	maxPGs   = 1024 // per pool
	maxAdded = 16   // OSDs per step
)

// Supports reports whether scenario steps with the given verb can be previewed.
func Supports(verb string) bool {
	return slices.Contains([]string{"add", "balancer", "create", "drain", "in", "out", "pool", "reweight", "weight"}, verb)
}

// Of returns the preview of a valid step. osds names the OSDs that the step selects.
func Of(s *scenario.Step, osds []string, c Cluster) (*view.Preview, error) {
	switch {
	case !Supports(s.Do):
		return nil, fmt.Errorf("%s: this step moves no data, so it has no preview", s.Do)
	case s.PGs > maxPGs:
		return &view.Preview{Obstacle: fmt.Sprintf("the web UI allows at most %d PGs in a pool", maxPGs)}, nil
	case s.Count > maxAdded:
		return &view.Preview{Obstacle: fmt.Sprintf("the web UI adds at most %d OSDs at once", maxAdded)}, nil
	}
	if obstacle := c.newHostObstacle(s); obstacle != "" {
		return &view.Preview{Obstacle: obstacle}, nil
	}
	before, err := placement.NewTable(c.Map)
	if err != nil {
		return nil, err
	}
	if s.Do == "create" {
		return ofNewPool(s, before)
	}
	sizes := sizesOf(c.PGs, (*status.PG).TransferBytes)
	after, err := c.imagine(s, osds, before, sizes)
	if err != nil {
		return nil, err
	}
	if s.Do == "drain" && !canDrain(after, osds) {
		return &view.Preview{Obstacle: "the other hosts cannot hold all replicas: add a host first"}, nil
	}
	after, excluded := c.withBalancer(before, after)
	moves := placement.CompareTables(before, after, sizes)
	p := &view.Preview{Text: "no data moves", Changes: changesOf(moves.Flows), Up: remapped(before, after)}
	if moves.Remapped > 0 {
		p.Text = fmt.Sprintf("%d of %s would be remapped", moves.Remapped, units.CountText(moves.PGs, "PG"))
	}
	if moves.Bytes > 0 {
		p.Text += ", moving " + units.SizeText(moves.Bytes)
	}
	if excluded != nil && moves.Remapped > 0 {
		p.Text += "; the balancer may change that"
	}
	if n := moves.Short.After; n > moves.Short.Before {
		p.Warning = "CRUSH would find too few OSDs for all replicas of " + units.CountText(n, "PG")
	}
	return p, nil
}

// mostPortions bounds the search for the balancer's plan to about a second. The simulator has no wall clock to go by.
const mostPortions = 50

// withBalancer returns the mappings at which the balancer comes to rest after a change, if it is on. If they cannot be
// predicted, it returns CRUSH's mappings and the reason.
func (c Cluster) withBalancer(before, after *placement.Table) (*placement.Table, error) {
	if c.Balancer == nil || !c.Balancer.Active {
		return after, nil
	}
	portions := 0
	givesUp := func() bool {
		portions++
		return portions > mostPortions
	}
	in := balance.Input{Table: after, Bytes: sizesOf(c.PGs, (*status.PG).DiskBytes)}
	planned, err := balance.Predict(balance.ActivityOf(before, c.PGs), in, osdmap.Ratio(c.Balancer.Tolerance), givesUp)
	return cmp.Or(planned, after), err
}

// newHostObstacle returns why the condition of Step.NewHost does not hold, or "".
func (c Cluster) newHostObstacle(s *scenario.Step) string {
	if !s.NewHost {
		return ""
	}
	sizes := c.hostSizes()
	name := fmt.Sprint("h", s.HostOf(c.NextID))
	if _, exists := sizes[name]; exists {
		return fmt.Sprintf("host %s already exists", name)
	}
	if len(sizes) == 0 {
		return ""
	}
	if smallest := slices.Min(slices.Collect(maps.Values(sizes))); s.Count < smallest {
		return fmt.Sprintf("host %s would get only %s, but the smallest host now has %d: try again", name,
			units.CountText(s.Count, "OSD"), smallest)
	}
	return ""
}

// hostSizes returns the number of OSDs on each host, including the ones that are joining.
func (c Cluster) hostSizes() map[string]int {
	sizes := make(map[string]int)
	m := c.Map.Crush()
	for i := range m.Buckets {
		if b := &m.Buckets[i]; m.TypeName(b.Type) == "host" && b.ShadowOf == 0 {
			sizes[b.Name] = len(b.Items)
		}
	}
	for _, bucket := range strings.Fields(strings.Join(c.Joining, " ")) {
		if host, ok := strings.CutPrefix(bucket, "host="); ok {
			sizes[host]++
		}
	}
	return sizes
}

// imagine predicts the PG mappings after a scenario step, including the upmaps that the monitors would add or remove.
func (c Cluster) imagine(s *scenario.Step, osds []string, t *placement.Table, sizes placement.Bytes) (*placement.Table, error) {
	m := c.Map
	for _, words := range c.edits(s, osds) {
		var err error
		if m, err = placement.ImagineEdit(m, words); err != nil {
			return nil, err
		}
	}
	t, err := t.Next(m)
	if err != nil {
		return nil, err
	}
	upmaps := balance.Review(t)
	if s.Do == "balancer" && s.To == "on" {
		upmaps = balance.Optimize(balance.Input{Table: t, Bytes: sizes}, balance.Options{}).Moves
	}
	change := m.Next(m.Modified())
	balance.AddTo(change, upmaps)
	if m, err = m.Apply(change); err != nil {
		return nil, err
	}
	return t.Next(m)
}

// edits translates a scenario step into the map edits that placement.ImagineEdit accepts.
func (c Cluster) edits(s *scenario.Step, osds []string) (all [][]string) {
	switch s.Do {
	case "add":
		for i := range s.Count {
			id := c.NextID + i
			all = append(all, append([]string{"osd", "add", strconv.Itoa(id), "1"}, strings.Fields(c.Locate(s.HostOf(id)))...))
		}
	case "pool":
		set := func(key string, value int) {
			if value > 0 {
				all = append(all, []string{"pool", "set", cmp.Or(s.Pool, FirstPool(c.Map).Name), key, strconv.Itoa(value)})
			}
		}
		set("size", s.Size)
		set("pg_num", s.PGs)
	case "weight":
		for _, osd := range osds {
			all = append(all, []string{"crush", "weight", osd, s.To})
		}
	case "reweight":
		for _, osd := range osds {
			all = append(all, []string{"osd", "reweight", osd, s.To})
		}
	case "out", "in", "drain":
		all = append(all, append([]string{"osd", s.Do}, osds...))
	}
	return all
}

// FirstPool returns the pool with the lowest id, or the zero Pool if there is none.
func FirstPool(m *osdmap.Map) osdmap.Pool {
	for p := range m.Pools() {
		return p
	}
	return osdmap.Pool{}
}

// ofNewPool returns the preview of a create step. Like the monitors, it uses the first rule of the map by default.
func ofNewPool(s *scenario.Step, before *placement.Table) (*view.Preview, error) {
	m := before.Map()
	if _, exists := m.PoolNamed(s.Pool); exists {
		return &view.Preview{Obstacle: fmt.Sprintf("pool %s already exists", s.Pool)}, nil
	}
	if p := s.NewPool(); p.K > 0 {
		return ofErasurePool(&p, m), nil
	}
	pool := osdmap.Pool{
		ID: m.PoolMax() + 1, Name: s.Pool, Type: osdmap.Replicated, Size: uint32(s.Size), MinSize: 1,
		PGNum: uint32(s.PGs), PGPNum: uint32(s.PGs), Flags: osdmap.PoolHashPSPool, ObjectHash: osdmap.HashRJenkins,
	}
	change := m.Next(m.Modified())
	change.Pools = []osdmap.Pool{pool}
	m, err := m.Apply(change)
	if err != nil {
		return nil, err
	}
	after, err := before.Next(m)
	if err != nil {
		return nil, err
	}
	var flows []placement.Flow
	for _, at := range after.Pool(pool.ID) {
		if len(at.Raw) < s.Size {
			return &view.Preview{Obstacle: fmt.Sprintf("there are too few hosts for %d replicas: add a host first", s.Size)}, nil
		}
		for _, id := range at.Raw {
			flows = append(flows, placement.Flow{From: osdmap.NoOSD, To: id, PGs: 1})
		}
	}
	text := units.CountText(s.PGs, "empty PG") + " would be created; no data moves"
	return &view.Preview{Text: text, Changes: changesOf(flows)}, nil
}

// ofErasurePool is like ofNewPool for an erasure pool. It does not predict the OSDs, because the rule does not exist yet.
func ofErasurePool(p *scenario.Pool, m *osdmap.Map) *view.Preview {
	domains, locations := make(map[string]bool), Locations(m.Crush())
	for id := range m.OSDs() {
		for _, bucket := range strings.Fields("osd=" + id.String() + " " + locations[id.String()]) {
			if strings.HasPrefix(bucket, p.Domain+"=") {
				domains[bucket] = true
			}
		}
	}
	if len(domains) < p.Size {
		short := shortpool.Shortage{Pool: p.Name, Domain: p.Domain, Needs: p.Size, Has: len(domains)}
		return &view.Preview{Obstacle: short.String()}
	}
	return &view.Preview{Text: units.CountText(p.PGs, "empty PG") + " would be created; no data moves"}
}

// canDrain reports whether every PG has all of its replicas on OSDs other than the drained ones. A weight of 0 does not
// guarantee that, because CRUSH still picks from a bucket in which every item has weight 0.
func canDrain(after *placement.Table, drained []string) bool {
	unusable := func(id osdmap.OSDID) bool { return id == osdmap.NoOSD || slices.Contains(drained, id.String()) }
	for pool := range after.Map().Pools() {
		for _, at := range after.Pool(pool.ID) {
			if len(at.Raw) < int(pool.Size) || slices.ContainsFunc(at.Raw, unusable) {
				return false
			}
		}
	}
	return true
}

func sizesOf(pgs []status.PG, size func(*status.PG) uint64) placement.Bytes {
	sizes := make(map[string]uint64, len(pgs))
	for i := range pgs {
		sizes[pgs[i].PG] = size(&pgs[i])
	}
	return func(id osdmap.PGID) uint64 { return sizes[id.String()] }
}

// changesOf totals the incoming and outgoing data flows of each OSD.
func changesOf(flows []placement.Flow) []view.Change {
	var all []view.Change
	add := func(id osdmap.OSDID, gains, loses int) {
		if id == osdmap.NoOSD {
			return
		}
		i, found := slices.BinarySearchFunc(all, id, func(c view.Change, id osdmap.OSDID) int { return cmp.Compare(c.OSD, id) })
		if !found {
			all = slices.Insert(all, i, view.Change{OSD: id})
		}
		all[i].Gains, all[i].Loses = all[i].Gains+gains, all[i].Loses+loses
	}
	for _, f := range flows {
		add(f.To, f.PGs, 0)
		add(f.From, 0, f.PGs)
	}
	return all
}

// remapped returns the new up set of each PG that moves. It skips pools whose PGs are being split.
func remapped(before, after *placement.Table) map[string][]osdmap.OSDID {
	up := make(map[string][]osdmap.OSDID)
	for pool := range before.Map().Pools() {
		was, is := before.Pool(pool.ID), after.Pool(pool.ID)
		for seed := range was {
			if len(was) == len(is) && !slices.Equal(was[seed].Up, is[seed].Up) {
				up[osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}.String()] = append([]osdmap.OSDID{}, is[seed].Up...)
			}
		}
	}
	return up
}

// Locations returns the CRUSH location of each OSD and bucket, by name, such as "host=h1 rack=r1 root=default". A
// bucket's location starts with the bucket itself.
func Locations(m *crush.Map) map[string]string {
	all := make(map[string]string)
	var descend func(id crush.ItemID, above string)
	descend = func(id crush.ItemID, above string) {
		b, ok := m.Bucket(id)
		if !ok {
			all[m.ItemName(id)] = above
			return
		}
		if b.ShadowOf != 0 {
			return
		}
		all[b.Name] = strings.TrimSpace(m.TypeName(b.Type) + "=" + b.Name + " " + above)
		for _, item := range b.Items {
			descend(item.ID, all[b.Name])
		}
	}
	for _, root := range m.Roots() {
		descend(root, "")
	}
	return all
}
