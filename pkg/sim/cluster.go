package sim

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/history"
	"zeph/pkg/mon"
	"zeph/pkg/osd"
	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
	"zeph/pkg/placement"
	"zeph/pkg/scenario"
	"zeph/pkg/store"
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

	openEnded bool // Seconds is only an estimate; see scenario.Scenario.PlannedSeconds
	keepsOut  bool // OSDs that are out stay out at the end, if the cluster is clean without them
}

// worldSeed returns the seed for links, disks, clocks and daemons.
func (s *settings) worldSeed() uint64 {
	if s.Luck == 0 {
		return s.Seed
	}
	return core.RandFor(s.Seed, "luck/"+strconv.FormatUint(s.Luck, 10)).Uint64()
}

// Cluster is a simulated cluster of monitors, OSDs and clients, together with the state of its checkers.
type Cluster struct {
	limits

	w              *World
	cfg            settings
	opt            Options
	began          time.Duration // virtual time at which the workload and the faults started
	fsid           osdmap.UUID
	dests          []core.Dest
	monList        []mon.Mon
	log            *Log
	mons           []*Node
	osds           []*Node
	clients        []*client
	operator       *client
	writes         writeLog
	lister         *lister    // client that lists the pools; nil until some pool's pg_num is raised
	snaps          *snapshots // nil unless the run has the fault "snap"
	tenants        []*tenant
	capsDelay      time.Duration // how long OSDs may keep honoring old caps after a change
	rand           *core.Rand
	pool           osdmap.PoolID
	atlas          *placement.Atlas // shared by all OSDs, so that each mapping is computed only once
	placementTable *placement.Table // mappings in the newest map; nil until computed

	stores          []osdmap.UUID // UUID of each OSD's current disk, indexed by OSD id
	gone            []bool        // whether each OSD must stay down, temporarily or permanently
	barred          []bool        // whether leaveTooFew is keeping each OSD down to test I/O below min_size
	held            []*Node       // nodes stopped by a scenario step; only a step may restart them
	hosts           []int         // host number of each OSD, indexed by OSD id
	story           narrator
	meter           *phaseMeter   // nil if the scenario has no zones
	gauge           *gauge        // nil unless the run is measured
	load            *load         // nil if the clients run the usual workload
	timeline        *timeline     // nil if the scenario has no steps
	pools           []createdPool // the scenario's pools; makePools sets their ids
	laterPools      []string      // names of the pools that steps create; the workload does not use them
	partitions      []*partition  // link faults injected by scenario steps, oldest first
	idle            bool          // a step has turned the workload off
	setback         string        // why the latest step had no effect; see Live.Try
	longestSetLease time.Duration // longest read_lease_interval set on any pool during the run
	lost            int           // the OSD that was removed permanently, or -1
	budget          budget
	onCall          onCall
	declaredLost    map[*Node]time.Duration // when each OSD's old disk was last declared lost; never iterated
	lostWrites      []LostWrite
	faults          int

	useOmap        bool       // whether clients also store values in omaps
	useLarge       bool       // whether half of all values span several blocks
	recreating     bool       // whether the recreate fault is in progress
	strikeRun      *strikeRun // state of the random faults; nil until they start
	begunOps       []Op       // operations that clients started during the fault phase
	healing        time.Duration
	history        []history.Operation
	names          []string       // names of the objects that clients use
	nameIndex      map[string]int // index of each name in names
	keyByObject    map[string]store.Key
	acked          map[string]ackedWrite    // newest acknowledged write of each object
	lastRemove     map[string]time.Duration // start time of the last remove of each object
	unknownRemoves map[string]time.Duration // start time of each object's last remove whose outcome is unknown
	damaged        []damagedObject          // corrupted objects that may not have been repaired yet
	counts         Counts
	violations     []Violation
	observed       observations
	copies         copies
	calm           calm
	commands       commands
	splits         splits
	upmaps         upmaps
	watching       watching
	reached        map[string]int // number of times the daemons hit each rare code path, by name
	coded
}

// ackedWrite is the newest acknowledged write of an object.
type ackedWrite struct {
	version  wire.PGVersion
	removed  bool
	begun    time.Duration // when the client issued the write
	interval osdmap.Epoch  // first epoch of the interval in which the write was acknowledged
}

// damagedObject is an object that was corrupted on one disk.
type damagedObject struct {
	n      *Node
	key    store.Key
	object string // the name that clients use, which differs from key.Name if the key is corrupt
}

// Counts holds the number of operations with each outcome.
type Counts struct {
	Done    int `json:"done"`    // reads and writes that succeeded
	Refused int `json:"refused"` // rejected because the object does not exist or a comparison failed
	Unknown int `json:"unknown"` // may or may not have taken effect
	Failed  int `json:"failed"`  // did not take effect
}

// Violation is a broken invariant or an unmet expectation.
type Violation struct {
	At   time.Duration `json:"at"` // virtual time
	What string        `json:"what"`
	Text string        `json:"text"`

	PG     string `json:"pg,omitempty"` // the affected placement group, if any
	Object string `json:"object,omitempty"`
}

// violation records a violation and, optionally, the affected placement group or object.
func (c *Cluster) violation(what, text string, about ...subject) {
	var on subject
	if len(about) > 0 {
		on = about[0]
	}
	if c.followsFromExcess(what, on) {
		if on.object != "" && (what == unreadable || cites(what, "I1", "I2", "I12")) {
			c.noteLoss(on.object, c.w.now)
		}
		return
	}
	c.w.Note("judge", "VIOLATION", what+": "+text)
	c.violations = append(c.violations, newViolation(c.w.now, what, text, about...))
}

func newViolation(at time.Duration, what, text string, about ...subject) Violation {
	v := Violation{At: at, What: what, Text: text}
	for _, a := range about {
		v.PG, v.Object = a.pg.String(), a.object
	}
	return v
}

// objectSubject returns an object, with its placement group, as the subject of a violation.
func (c *Cluster) objectSubject(name string) subject {
	return subject{c.pgOf(name), name}
}

// count adds the outcome of an operation to the counts.
func (c *Cluster) count(op *history.Operation) {
	switch op.Outcome {
	case history.Done:
		c.counts.Done++
	case history.Missing, history.Differs:
		c.counts.Refused++
	case history.Unknown:
		c.counts.Unknown++
		if op.Kind == history.Remove {
			c.unknownRemoves[op.Object] = op.Begin
		}
	default:
		c.counts.Failed++
	}
}

func drawUUID(r *core.Rand) osdmap.UUID {
	var u osdmap.UUID
	for i := range u {
		u[i] = byte(r.Uint64())
	}
	return u
}

// newCluster creates the nodes without starting them.
func newCluster(cfg settings, trace io.Writer) *Cluster {
	cfg.World.Seed, cfg.World.Trace = cfg.worldSeed(), trace
	c := &Cluster{w: New(cfg.World), cfg: cfg, atlas: new(placement.Atlas), rand: core.RandFor(cfg.Seed, "cluster"), lost: -1, capsDelay: capsDelayFaulty,
		keyByObject: make(map[string]store.Key), acked: make(map[string]ackedWrite), lastRemove: make(map[string]time.Duration), unknownRemoves: make(map[string]time.Duration), declaredLost: make(map[*Node]time.Duration)}
	c.prepareExperiment()
	c.w.zones = geographyOf(&cfg.Scenario)
	c.names = objectNames(cfg.checkedObjects())
	c.nameIndex = make(map[string]int, len(c.names))
	for i, name := range c.names {
		c.nameIndex[name] = i
	}
	for _, p := range cfg.AllPools() {
		c.pools = append(c.pools, createdPool{Pool: p})
	}
	c.budget.objects, c.budget.exposed = make([]objectBudget, len(c.names)), make(map[string]*exposure)
	c.fsid = drawUUID(c.rand)
	c.useLarge = cfg.hasFault("maim")
	c.useOmap = cfg.hasFault("omap", "backlog") || cfg.hasFault("snap", "maim") && cfg.Seed%2 == 0 || c.hasErasurePool()
	c.coded = coded{make(map[string][]byte), make(map[string]ackedWrite), make(map[checkedShard]bool)}
	c.log = c.w.NewLog(mon.Machine(), cfg.Log)
	for i := range cfg.Mons {
		name := string(rune('a' + i))
		m := mon.Mon{Name: name, Store: drawUUID(c.rand), Control: "sim://mon." + name}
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
	for i := range cfg.Workload.Writers {
		cl := c.addClient(fmt.Sprint("w", i), true)
		cl.readsPerMillion = 300_000
		c.clients = append(c.clients, cl)
	}
	for i := range cfg.Workload.Readers {
		cl := c.addClient(fmt.Sprint("r", i), false)
		cl.readsPerMillion = 950_000
		c.clients = append(c.clients, cl)
	}
	for _, cl := range c.clients {
		cl.longestPause = cfg.Workload.Think
		if !cfg.IsIdle() {
			cl.lanes = cfg.Workload.Lanes
		}
	}
	if len(c.clients) == 0 { // the final checks need a client
		c.clients = append(c.clients, c.addClient("w0", true))
	}
	c.operator = c.addClient("operator", true)
	c.addTenants()
	c.addWatchers()
	if cfg.Zones > 0 {
		c.placeInZones()
	}
	c.w.onExit, c.w.onReply = c.daemonExited, c.noteReply
	c.watchLimits()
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
			return mon.New(mon.Config{Name: m.Name, FSID: c.fsid, Seed: s.Seed, Mons: c.monList, Settings: c.monSettings(), Auth: c.monAuth()}), nil
		},
		Identity: c.identityOf("mon." + m.Name),
	}))
}

// monSettings returns the cluster's initial settings: those of the scenario, and those that its features need.
func (c *Cluster) monSettings() (list []wire.Setting) {
	for _, s := range c.cfg.ClusterSettings() {
		list = append(list, wire.Setting{Name: s[0], Value: s[1]})
	}
	var more []wire.Setting
	if c.cfg.Workload.Tenants > 0 {
		more = []wire.Setting{{Name: "auth_cluster_required", Value: "cephx"}, {Name: "auth_service_required", Value: "cephx"}}
	}
	if c.cfg.hasFault("balance") {
		more = append(more, c.balancerSettings()...)
	}
	for _, s := range more {
		if !slices.ContainsFunc(list, func(given wire.Setting) bool { return given.Name == s.Name }) {
			list = append(list, s)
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
			cfg := osd.Config{
				ID: osdmap.OSDID(id), FSID: c.fsid, Seed: s.Seed, Mons: c.dests, Addrs: addrs,
				Location: strings.Fields(c.location(id)), Weight: 1 << 16,
				Settings: osd.Settings{HeartbeatInterval: c.cfg.Heartbeat, HeartbeatGrace: c.cfg.Grace, PG: c.cfg.PG},
				Atlas:    c.atlas,
				Rare:     c.countRareState,
				Moved:    s.Moved,
				HasKey:   c.hasKeys(),
			}
			if c.cfg.Hardware != nil {
				cfg.ShardBytes, cfg.Buffer = shardMemory, c.osds[id].shardBuffer
			}
			return osd.New(cfg), nil
		},
		Identity: c.identityOf(name),
	}
}

// mkfs formats the empty disk of an OSD.
func (c *Cluster) mkfs(id int) {
	c.stores[id] = drawUUID(c.rand)
	s := c.osds[id].Store()
	if err := s.Submit(osd.Mkfs(c.fsid, osdmap.OSDID(id), c.stores[id]), func(error) {}); err != nil {
		panic("sim: mkfs: " + err.Error())
	}
	s.Commit(1)
}

// daemonExited handles a daemon that exited on its own.
func (c *Cluster) daemonExited(n *Node, err error) {
	if err != nil {
		expected, repair := c.expectedExit(n, err)
		if !expected {
			c.violation("a daemon gave up", n.name+": "+err.Error())
		}
		if repair != nil {
			repair()
		}
	}
	if n.isTwin {
		return
	}
	if n.entity.Kind() != wire.Client {
		c.w.After(time.Second, func() { c.restart(n) })
	}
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

// state returns the monitors' newest committed state.
func (c *Cluster) state() *mon.State { return c.log.State().(*mon.State) }

// osdCore returns the core of an OSD, or nil if the OSD is down.
func (c *Cluster) osdCore(id osdmap.OSDID) *osd.Core {
	if id < 0 || int(id) >= len(c.osds) {
		return nil
	}
	core, _ := c.osds[id].Core().(*osd.Core)
	return core
}

// runUntil advances virtual time until the condition holds or the timeout given by patience expires. It reports whether
// the condition holds.
func (c *Cluster) runUntil(patience time.Duration, condition func() bool) bool {
	for end := c.w.now + patience; c.w.now < end; {
		if condition() {
			return true
		}
		c.w.Run(c.w.now + 50*time.Millisecond)
	}
	return condition()
}

// startCluster starts all nodes, creates the pools, and waits until they are clean.
func (c *Cluster) startCluster() bool {
	// Creating an erasure-coded pool requires a feature report from every monitor. Drop no leader announcements during
	// startup, because a monitor that misses the first one would not report until the next election.
	if c.hasErasurePool() {
		defer func(skip int) { c.log.cfg.Skip = skip }(c.log.cfg.Skip)
		c.log.cfg.Skip = 0
	}
	for _, n := range c.w.nodes {
		n.Start()
	}
	allUp := func() bool {
		m := c.state().Map()
		if m == nil {
			return false
		}
		up := 0
		for _, o := range m.OSDs() {
			if o.Up {
				up++
			}
		}
		return up == len(c.osds)
	}
	if !c.runUntil(60*time.Second, allUp) {
		c.violation("the cluster does not start", "not all osds are up after a minute")
		return false
	}
	for zone, grace := range c.cfg.ZoneGraces {
		c.commandUntilDone("config set", "who", scenario.ZoneName(zone),
			"name", "osd_heartbeat_grace", "value", scenario.Millis(grace))
	}
	if !c.makePools() || !c.runUntil(60*time.Second, c.allClean) {
		c.violation("the cluster does not start", "its pools are not clean after a minute: "+c.uncleanPGs())
		return false
	}
	return true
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
