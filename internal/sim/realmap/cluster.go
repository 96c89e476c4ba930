package realmap

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core/balance"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/sim/measure"
	"zeph/internal/text/units"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Cluster is a real cluster with the changes that a scenario makes to it. It is immutable, so runs may share it.
type Cluster struct {
	// Stages has the placement before the first plan, and after each one.
	Stages []*placement.Table
	// WhatIf is the movement between the first stage and the last.
	WhatIf *placement.Moves
	// Notes names what the run does not reproduce.
	Notes []string
	// Space checks whether the data fits at full size, given the map that a run ended with. It may be nil.
	Space func(last *osdmap.Map) *measure.Space

	Pools     []osdmap.Pool // as the simulator creates them
	OSDs      []OSD         // by id, including unused ids
	Hosts     []Host
	Racks     []string // nil if no OSD is in a rack
	DataBytes uint64   // before replication

	start *osdmap.Map // the first stage without its invalid upmaps
	data  Data
}

// Data describes what the pools hold.
type Data struct {
	Bytes      placement.Bytes       // of one replica or shard
	Shards     map[osdmap.PoolID]int // the k of each erasure pool
	ObjectSize map[osdmap.PoolID]int // in bytes; every pool has one
}

// OSD is the machine that has an id.
type OSD struct {
	Runs  bool // it is up in the source, or a plan adds it
	Class string
	Host  int // index in Hosts
}

// Host is a machine.
type Host struct {
	Name string
	Rack int // index in Racks
}

// New plans a run that starts from m.
func New(m *osdmap.Map, data Data, plans []string) (*Cluster, error) {
	m, misplacing, err := Baseline(m)
	if err != nil {
		return nil, err
	}
	source := m
	if m, data, err = withoutPoolZero(m, data); err != nil {
		return nil, err
	}
	first, err := placement.NewTable(m)
	if err != nil {
		return nil, err
	}
	c := &Cluster{Stages: []*placement.Table{first}, data: data}
	if c.start, err = Reviewed(m); err != nil {
		return nil, err
	}
	for pool := range m.Pools() {
		c.Pools = append(c.Pools, translate(pool, data.Shards[pool.ID]))
	}
	if err := c.sumData(); err != nil {
		return nil, err
	}
	c.addOSDs(m)
	for _, plan := range plans {
		if err := c.addStage(plan); err != nil {
			return nil, fmt.Errorf("change: %w", err)
		}
	}
	c.WhatIf = placement.CompareTables(first, c.Final(), data.Bytes)
	c.placeOSDs()
	if _, err := c.installAlone(); err != nil {
		return nil, fmt.Errorf("the simulator's monitors do not accept the map: %w", err)
	}
	c.addNotes(source, misplacing)
	return c, nil
}

// Final returns the placement after all plans.
func (c *Cluster) Final() *placement.Table { return c.Stages[len(c.Stages)-1] }

// Reviewed returns a map without the upmaps that break their rule or have no effect, which monitors remove.
func Reviewed(m *osdmap.Map) (*osdmap.Map, error) {
	if !balance.HasUpmaps(m) {
		return m, nil
	}
	t, err := placement.NewTable(m)
	if err != nil {
		return nil, err
	}
	change := m.Next(m.Modified())
	balance.AddTo(change, balance.Review(t))
	return m.Apply(change)
}

// Baseline returns a map without the invalid upmaps whose removal moves a PG, and their number. Otherwise, that
// movement would count as the effect of any plan.
func Baseline(m *osdmap.Map) (*osdmap.Map, int, error) {
	if !balance.HasUpmaps(m) {
		return m, 0, nil
	}
	before, err := placement.NewTable(m)
	if err != nil {
		return nil, 0, err
	}
	without := func(moves []balance.Move) (*osdmap.Map, error) {
		change := m.Next(m.Modified())
		balance.AddTo(change, moves)
		return m.Apply(change)
	}
	moves := balance.Review(before)
	reviewed, err := without(moves)
	if err != nil {
		return nil, 0, err
	}
	after, err := before.Next(reviewed)
	if err != nil {
		return nil, 0, err
	}
	moves = slices.DeleteFunc(moves, func(move balance.Move) bool {
		old, _ := before.PG(move.PG)
		now, _ := after.PG(move.PG)
		return slices.Equal(old.Up, now.Up)
	})
	if len(moves) == 0 {
		return m, 0, nil
	}
	baseline, err := without(moves)
	return baseline, len(moves), err
}

// translate returns a pool with only the properties that decide about placement and availability.
func translate(p osdmap.Pool, dataShards int) osdmap.Pool {
	own := osdmap.Pool{
		ID: p.ID, Name: p.Name, Type: p.Type, Size: p.Size, PGNum: p.PGNum, PGPNum: p.PGPNum, Rule: p.Rule,
		Flags: p.Flags & osdmap.PoolHashPSPool, ObjectHash: p.ObjectHash,
	}
	if p.Type == osdmap.Erasure {
		own.K = uint32(dataShards)
	}
	own.MinSize = max(p.MinSize, own.ReadsNeed())
	return own
}

// addOSDs records the OSDs of a map.
func (c *Cluster) addOSDs(m *osdmap.Map) {
	for id, o := range m.OSDs() {
		for len(c.OSDs) <= int(id) {
			c.OSDs = append(c.OSDs, OSD{})
		}
		c.OSDs[id].Runs = c.OSDs[id].Runs || o.Up
	}
}

// addStage computes the placement after a plan.
func (c *Cluster) addStage(plan string) error {
	before := c.Final()
	m, err := Imagine(before.Map(), plan)
	if err != nil {
		return err
	}
	if err := c.checkNewOSDs(before.Map(), plan); err != nil {
		return err
	}
	after, err := before.Next(m)
	if err != nil {
		return err
	}
	for i := range c.Pools {
		if err := checkSplit(before.Map(), after, c.Pools[i].ID); err != nil {
			return err
		}
	}
	c.Stages = append(c.Stages, after)
	return nil
}

// Imagine returns the map that "zeph whatif" computes for a plan.
func Imagine(m *osdmap.Map, plan string) (*osdmap.Map, error) {
	m, err := placement.Imagine(m, plan)
	if err != nil {
		return nil, err
	}
	return Reviewed(m)
}

// checkNewOSDs records the OSDs that a valid plan adds. It rejects an id that has been in use, because the simulated
// OSD would keep its data.
func (c *Cluster) checkNewOSDs(m *osdmap.Map, plan string) error {
	for edit := range strings.SplitSeq(plan, ";") {
		words := strings.Fields(edit)
		if len(words) == 0 {
			continue
		}
		next, err := placement.ImagineEdit(m, words)
		if err != nil {
			return err
		}
		for id := range next.OSDs() {
			wasUsed := c.start.Exists(id) || (int(id) < len(c.OSDs) && c.OSDs[id].Runs)
			if !m.Exists(id) && wasUsed {
				return fmt.Errorf("%v is removed and added again: give the new OSD an id of its own", id)
			}
		}
		c.addOSDs(next)
		m = next
	}
	return nil
}

// checkSplit returns an error if a cluster cannot give a pool the pg_num and pgp_num that it has in the next placement.
func checkSplit(before *osdmap.Map, after *placement.Table, id osdmap.PoolID) error {
	old, _ := before.Pool(id)
	now, _ := after.Map().Pool(id)
	if now.PGNum < old.PGNum {
		return fmt.Errorf("pool %s: pg_num %d: it is %d, and Zeph does not merge PGs", now.Name, now.PGNum, old.PGNum)
	}
	isResized := now.PGNum != old.PGNum || now.PGPNum != old.PGPNum
	if short := countBelow(after, id, now.Size); isResized && short > 0 {
		return fmt.Errorf("pool %s would have %s with fewer than %d OSDs, and only a clean pool changes its pg_num "+
			"or pgp_num; resize it in an earlier change", now.Name, units.CountText(short, "PG"), now.Size)
	}
	return nil
}

// countBelow returns how many PGs of a pool have fewer than n OSDs in their up set.
func countBelow(t *placement.Table, pool osdmap.PoolID, n uint32) (pgs int) {
	for _, pg := range t.Pool(pool) {
		if len(pg.UpMembers()) < int(n) {
			pgs++
		}
	}
	return pgs
}

// noRack is the name of the rack of the hosts that have none, if others do.
const noRack = "no-rack"

// placeOSDs gives each OSD the class, host and rack that it has when it first appears in a bucket. An OSD that is in no
// host gets one of its own.
func (c *Cluster) placeOSDs() {
	var trees []*softstate.Tree
	for _, stage := range c.Stages {
		trees = append(trees, new(softstate.Tree).Of(stage.Map().Crush()))
	}
	hosts := make(map[string]int) // never iterated
	for i := range c.OSDs {
		id, o := osdmap.OSDID(i), &c.OSDs[i]
		if !o.Runs {
			continue
		}
		stage := max(0, slices.IndexFunc(trees, func(t *softstate.Tree) bool { return t.Contains(id) }))
		if device, ok := c.Stages[stage].Map().Crush().Device(crush.ItemID(id)); ok {
			o.Class = device.Class
		}
		name := cmp.Or(trees[stage].Name(id, "host"), id.String())
		if _, known := hosts[name]; !known {
			rack := cmp.Or(trees[stage].Name(id, "rack"), noRack)
			if !slices.Contains(c.Racks, rack) {
				c.Racks = append(c.Racks, rack)
			}
			hosts[name] = len(c.Hosts)
			c.Hosts = append(c.Hosts, Host{name, slices.Index(c.Racks, rack)})
		}
		o.Host = hosts[name]
	}
	if slices.Equal(c.Racks, []string{noRack}) {
		c.Racks = nil
	}
}

// installAlone installs the cluster in an empty map.
func (c *Cluster) installAlone() (*osdmap.Map, error) {
	if len(c.Pools) == 0 {
		return nil, errors.New("it has no pools")
	}
	empty := osdmap.New(osdmap.UUID{}, 0)
	return empty.Apply(c.Install(empty, 0))
}

// addNotes names the parts of the osdmap that a run leaves out. Baseline has removed some upmaps already.
func (c *Cluster) addNotes(m *osdmap.Map, removed int) {
	note := func(applies bool, format string, args ...any) {
		if applies {
			c.Notes = append(c.Notes, fmt.Sprintf(format, args...))
		}
	}
	note(m.Flags() != 0, "the map's flags (%v) are not set; the step flag sets one", m.Flags())
	temps := 0
	for range m.AllPGTemps() {
		temps++
	}
	for range m.AllPrimaryTemps() {
		temps++
	}
	note(temps > 0, "the map has temporary mappings (%d), so data was moving; the run starts as if it had arrived",
		temps)
	items, primaries := balance.CountUpmaps(m)
	keptItems, keptPrimaries := balance.CountUpmaps(c.start)
	invalid := removed + items + primaries - keptItems - keptPrimaries
	note(invalid > 0, "the run starts without the upmaps that break their rule or have no effect (%d)", invalid)
	var limited, erasure []string
	for pool := range m.Pools() {
		const full = osdmap.PoolFull | osdmap.PoolFullQuota | osdmap.PoolNearFull | osdmap.PoolBackfillFull
		if pool.Quota != (osdmap.Quota{}) || pool.Flags&full != 0 {
			limited = append(limited, pool.Name)
		}
		const kept = osdmap.PoolHashPSPool | osdmap.PoolECOverwrites // Zeph's erasure pools always allow overwrites
		others := pool.Flags &^ (kept | full)
		note(others != 0, "the flags of pool %s (%v) are not set", pool.Name, others)
		if pool.ShardsByPosition() {
			erasure = append(erasure, pool.Name)
		}
		note(pool.Resizing(), "pool %s keeps its current pg_num and pgp_num instead of reaching their targets",
			pool.Name)
		note(len(m.Snaps(pool.ID)) > 0, "the snapshots of pool %s are left out", pool.Name)
	}
	for _, pool := range c.Pools {
		note(pool.ID == poolZero, "pool %s has the id %d in steps, traces and policies, because Zeph's stores "+
			"reserve 0; its placement is the same", pool.Name, pool.ID)
		unreadable := countBelow(c.Stages[0], pool.ID, pool.ReadsNeed())
		note(unreadable > 0, "pool %s has %s with too few OSDs to be read, whose data the run leaves out", pool.Name,
			units.CountText(unreadable, "PG"))
	}
	note(limited != nil, "the quotas and full flags of these pools are left out: %s", strings.Join(limited, ", "))
	note(erasure != nil,
		"these pools use Zeph's erasure code, which copies no shard whose OSD only changes its position: %s",
		strings.Join(erasure, ", "))
}
