package sim

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/core/osd"
	"zeph/internal/core/pg"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// settings configure the world, daemons and clients of a run.
type settings struct {
	scenario.Scenario
	World Config
	Log   LogConfig
	Seed  uint64
	Luck  uint64
	PG    pg.Settings

	cores coreConfigs

	logBytes  map[int]uint64 // log budgets that replace the one in cores, by OSD
	openEnded bool           // Seconds is only an estimate; see scenario.Scenario.PlannedSeconds
	keepsOut  bool           // OSDs that are out stay out at the end, if the cluster is clean without them
}

// worldSeed returns the seed for links, disks, clocks and daemons.
func (s *settings) worldSeed() uint64 {
	if s.Luck == 0 {
		return s.Seed
	}
	return core.RandFor(s.Seed, "luck/"+strconv.FormatUint(s.Luck, 10)).Uint64()
}

// Cluster is the system under test: the monitors and OSDs of a run, their pools, and the placement of the workload's
// objects. It knows nothing about the clients, checkers and faults that Running puts around it.
type Cluster struct {
	w           *World
	cfg         settings
	opt         Options
	rescues     []rescue // as proposed by the leaders
	rand        *core.Rand
	began       time.Duration // virtual time at which the workload and the faults started
	faultsEnded bool
	hasLeapt    bool           // a wall clock has been wrong by years
	reached     map[string]int // number of times the daemons hit each rare code path, by name

	fsid    osdmap.UUID
	mons    []*Node
	monList []mon.Mon
	dests   []core.Dest
	log     *Log
	users   []mon.AuthEntity // clients whose keys the monitors know from the start
	lostEpochs

	osds   []*Node
	hosts  []int         // host number of each OSD, indexed by OSD id
	stores []osdmap.UUID // UUID of each OSD's current disk, indexed by OSD id
	gone   []bool        // whether each OSD must stay down, temporarily or permanently
	barred []bool        // whether leaveTooFew is keeping each OSD down to test I/O below min_size
	held   []*Node       // nodes that must stay down until they are released; see hold
	lost   int           // the OSD that was removed permanently, or -1

	real *realMap // nil unless the scenario has a map

	orphans  map[int][]wire.Orphans   // see Live.RestartWithOrphans
	maxPGs   map[int]uint32           // by OSD; see osd.Config
	timeouts map[string]time.Duration // the election timeouts that monitors report, by name
	machines map[int]string           // by OSD id, the host names set by Live.RestartOn

	pools           []createdPool    // the scenario's pools; makePools sets their ids
	laterPools      []string         // names of the pools that steps create; the workload does not use them
	longestSetLease time.Duration    // longest read_lease_interval set on any pool during the run
	atlas           *placement.Atlas // shared by all OSDs, so that each mapping is computed only once
	ring            osd.Ring         // likewise
	placementTable  *placement.Table // mappings in the newest map; nil until computed
	splits          splits

	names       []string       // names of the objects that clients use
	nameIndex   map[string]int // index of each name in names
	keyByObject map[string]store.Key
}

func randomUUID(r *core.Rand) osdmap.UUID {
	var u osdmap.UUID
	for i := range u {
		u[i] = byte(r.Uint64())
	}
	return u
}

// newCluster creates the nodes of the monitors and OSDs without starting them.
func newCluster(cfg settings, o Options) *Cluster {
	cfg.World.Seed, cfg.World.Trace, cfg.World.Detail, cfg.World.NoTrace = cfg.worldSeed(), o.Trace, o.Detail, o.Quiet
	c := &Cluster{w: New(cfg.World), cfg: cfg, opt: o, rand: core.RandFor(cfg.Seed, "cluster"), lost: -1,
		atlas: new(placement.Atlas), keyByObject: make(map[string]store.Key)}
	c.prepareExperiment()
	if cfg.hasSmallLimits() {
		c.w.readerOf = func(s *mem.Store) store.Reader { return smallPages{s, c} }
	}
	c.w.zones = geographyOf(&cfg.Scenario)
	c.names = objectNames(cfg.checkedObjects())
	c.nameIndex = make(map[string]int, len(c.names))
	for i, name := range c.names {
		c.nameIndex[name] = i
	}
	for _, p := range cfg.AllPools() {
		c.pools = append(c.pools, createdPool{Pool: p})
	}
	c.fsid = randomUUID(c.rand)
	c.log = c.w.NewLog(mon.Machine(), cfg.Log)
	for i := range cfg.Mons {
		name := string(rune('a' + i))
		m := mon.Mon{Name: name, Store: randomUUID(c.rand), Control: "sim://mon." + name}
		c.monList = append(c.monList, m)
		e, _ := wire.ParseEntity("mon." + name)
		c.dests = append(c.dests, core.Dest{Peer: core.Peer{Entity: e}, Addrs: []osdmap.Addr{{Name: "control", Addr: m.Control}}})
	}
	for i := range c.monList {
		c.addMon(i)
	}
	for id := range cfg.OSDs {
		c.hosts = append(c.hosts, cfg.HostOf(id))
		c.addOSD(id)
	}
	c.useMap()
	return c
}

// addMon adds the node of a monitor.
func (c *Cluster) addMon(i int) {
	m := c.monList[i]
	c.mons = append(c.mons, c.w.Add(Spec{
		Entity: "mon." + m.Name,
		Log:    c.log,
		Member: mon.MemberID(m.Name, m.Store),
		Hints:  true,
		Make: func(s Start) (core.Core, []core.Event) {
			return mon.New(c.monConfig(m.Name, s)), nil
		},
		Identity: c.cfg.identityOf("mon." + m.Name),
	}))
}

// monSettings returns the cluster's initial settings: those of the scenario, and those that its features need.
func (s *settings) monSettings() (list []wire.Setting) {
	for _, one := range s.ClusterSettings() {
		list = append(list, wire.Setting{Name: one[0], Value: one[1]})
	}
	var more []wire.Setting
	if s.Workload.Tenants > 0 {
		more = []wire.Setting{{Name: "auth_cluster_required", Value: "cephx"}, {Name: "auth_service_required", Value: "cephx"}}
	}
	if s.hasFault("balance") {
		more = append(more, s.balancerSettings()...)
	}
	for _, one := range more {
		if !slices.ContainsFunc(list, func(given wire.Setting) bool { return given.Name == one.Name }) {
			list = append(list, one)
		}
	}
	return list
}

// addOSD adds the node of an OSD, with a formatted disk.
func (c *Cluster) addOSD(id int) {
	c.stores = append(c.stores, osdmap.UUID{})
	c.gone, c.barred = append(c.gone, false), append(c.barred, false)
	n := c.w.Add(c.osdSpec(id))
	if c.cfg.Zones > 0 {
		n.zone = c.hostOf(id) % c.cfg.Zones
	}
	c.osds = append(c.osds, n)
	c.mkfs(id)
}

// osdSpec describes the node of an OSD.
func (c *Cluster) osdSpec(id int) Spec {
	name := fmt.Sprint("osd.", id)
	var addrs []osdmap.Addr
	for _, endpoint := range []string{"public.control", "public.data", "cluster.control", "cluster.data", "cluster.bulk", "cluster.heartbeat"} {
		addrs = append(addrs, osdmap.Addr{Name: endpoint, Addr: "sim://" + name + "/" + endpoint})
	}
	return Spec{
		Entity: name,
		Disk:   true,
		Hints:  true,
		Make: func(s Start) (core.Core, []core.Event) {
			return osd.New(c.osdConfig(id, addrs, s)), nil
		},
		Identity: c.cfg.identityOf(name),
	}
}

// mkfs formats the empty disk of an OSD.
func (c *Cluster) mkfs(id int) {
	c.stores[id] = randomUUID(c.rand)
	s := c.osds[id].Store()
	if err := s.Submit(osd.Mkfs(c.fsid, osdmap.OSDID(id), c.stores[id]), func(error) {}); err != nil {
		panic("sim: mkfs: " + err.Error())
	}
	s.Commit(1)
}

// restart starts a node that is down, unless it must stay down.
func (c *Cluster) restart(n *Node) {
	for id, o := range c.osds {
		if o == n && (c.gone[id] || c.barred[id]) {
			return
		}
	}
	if slices.Contains(c.held, n) {
		return
	}
	n.Start()
}

// state returns the newest committed state of the history that the OSDs follow; see lostEpochs.
func (c *Cluster) state() *mon.State {
	all := c.states()
	return all[len(all)-1].(*mon.State)
}

// osdCore returns the core of an OSD, or nil if the OSD is down.
func (c *Cluster) osdCore(id osdmap.OSDID) *osd.Core {
	if id < 0 || int(id) >= len(c.osds) {
		return nil
	}
	core, _ := c.osds[id].Core().(*osd.Core)
	return core
}

// runUntil advances virtual time until the condition holds or the timeout expires. It reports whether the condition
// holds.
func (c *Cluster) runUntil(timeout time.Duration, condition func() bool) bool {
	for end := c.w.now + timeout; c.w.now < end; {
		if condition() {
			return true
		}
		c.w.Run(c.w.now + 50*time.Millisecond)
	}
	return condition()
}

// mapping returns a PG's mapping in the newest map. Its up and acting sets have no holes.
func (c *Cluster) mapping(id osdmap.PGID) placement.Mapping {
	mapping, _ := c.table().PG(id)
	mapping.Up, mapping.Acting = mapping.UpMembers(), mapping.ActingMembers()
	return mapping
}

// table returns the mappings of all PGs in the newest map.
func (c *Cluster) table() *placement.Table {
	m := c.state().Map()
	if c.placementTable == nil || c.placementTable.Map() != m {
		var err error
		if c.placementTable == nil {
			c.placementTable, err = placement.NewTable(m)
		} else {
			c.placementTable, err = c.placementTable.Next(m)
		}
		if err != nil {
			panic("sim: " + err.Error())
		}
	}
	return c.placementTable
}

// hostOf returns the number of an OSD's host.
func (c *Cluster) hostOf(id int) int { return c.hosts[id] }

// location returns the location of an OSD in the CRUSH map.
func (c *Cluster) location(id int) string { return c.cfg.HostLocation(c.hostOf(id)) }

// addOSDs adds empty OSDs.
func (c *Cluster) addOSDs(s *scenario.Step) {
	for range s.Count {
		id := len(c.osds)
		c.hosts = append(c.hosts, s.HostOf(id))
		c.addOSD(id)
		c.osds[id].Start()
	}
}

// hold keeps a node down until release is called, even if a fault would restart it.
func (c *Cluster) hold(o *Node) {
	if !slices.Contains(c.held, o) {
		c.held = append(c.held, o)
	}
}

// release restarts a node that hold has kept down.
func (c *Cluster) release(o *Node) {
	c.held = slices.DeleteFunc(c.held, func(h *Node) bool { return h == o })
	c.restart(o)
}

// allExcept returns all OSDs and monitors except the given ones.
func (c *Cluster) allExcept(some ...*Node) []*Node {
	return slices.DeleteFunc(slices.Concat(c.osds, c.mons), func(o *Node) bool { return slices.Contains(some, o) })
}
