package zephtest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/core/osd"
	"zeph/internal/run/consensus"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/disk"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// daemon is a monitor or an OSD, running or not.
type daemon struct {
	name string
	// make creates the runtime (world) and the state machine (core) each time the daemon starts. It also returns a
	// function that closes the daemon's store.
	make func() (*realtime.World, core.Core, func() error, error)
	// discard releases resources shared across the daemon's incarnations, such as an in-memory store.
	discard func()

	world  *realtime.World // nil while the daemon is not running
	cancel context.CancelFunc
	ended  chan struct{} // closed when the current incarnation has exited
	err    error         // error with which the last incarnation exited, if any
}

func (d *daemon) start() error {
	if d.world != nil {
		return fmt.Errorf("%s is already running", d.name)
	}
	w, c, closeIt, err := d.make()
	if err != nil {
		return fmt.Errorf("start %s: %w", d.name, err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	d.world, d.cancel, d.ended = w, cancel, make(chan struct{})
	go func() {
		defer close(d.ended)
		d.err = w.Run(ctx, c)
		if err := closeIt(); d.err == nil {
			d.err = err
		}
	}()
	return nil
}

func (d *daemon) runs() bool { return d.world != nil }

func (d *daemon) kill() {
	if d.runs() {
		d.world.Kill()
		d.stop()
	}
}

func (d *daemon) stop() {
	if d.runs() {
		d.cancel()
		<-d.ended
		d.world = nil
	}
}

func closeNothing() error { return nil }

// planMon allocates a name, a store id and addresses for a new monitor, without starting it.
func (c *Cluster) planMon() realtime.ClusterMon {
	name := string(rune('a' + c.planned))
	c.planned++
	at := func(endpoint string) string { return "inproc://mon." + name + "." + endpoint }
	return realtime.ClusterMon{
		Name: name, Store: realtime.NewUUID(), Control: at("control"), Bulk: at("bulk"), Hints: at("hints"),
	}
}

// AddMon adds a monitor to the cluster, and returns its name. Daemons and clients get its address from the other
// monitors.
func (c *Cluster) AddMon() string {
	c.t.Helper()
	m := c.planMon()
	c.add(c.createMon(m, nil, nil))
	c.Command(nil, "mon add", client.Args{"name": m.Name, "store": m.Store.String(), "control": m.Control, "bulk": m.Bulk, "hints": m.Hints})
	return "mon." + m.Name
}

// RemoveMon removes a monitor from the cluster, and stops it.
func (c *Cluster) RemoveMon(name string) {
	c.t.Helper()
	c.Command(nil, "mon rm", client.Args{"name": name, "yes": "true"})
	c.Kill(name)
	c.daemons = slices.DeleteFunc(c.daemons, func(d *daemon) bool { return d.name == name })
}

// newMon creates one of the cluster's initial monitors, which are in the cluster file.
func (c *Cluster) newMon(m realtime.ClusterMon) *daemon {
	var first []core.Member
	var mons []mon.Mon
	for _, m := range c.file.Mons {
		first = append(first, core.Member{Name: m.Name, ID: consensus.MemberID(m.Name, m.Store.String()), Addr: m.Control, Voter: true})
		mons = append(mons, mon.Mon{Name: m.Name, Store: m.Store, Control: m.Control, Bulk: m.Bulk, Hints: m.Hints})
	}
	return c.createMon(m, first, mons)
}

// createMon creates a monitor. For a new cluster, the arguments "first" and "mons" describe the initial monitors. If
// they are empty, the monitor waits until it is added to the running cluster. The monitor's Raft log skips fsync,
// because tests do not need to survive a machine crash.
func (c *Cluster) createMon(m realtime.ClusterMon, first []core.Member, mons []mon.Mon) *daemon {
	c.t.Helper()
	dir := filepath.Join(c.dir, "mon."+m.Name)
	c.check(os.Mkdir(dir, 0o755))
	c.check(consensus.Make(dir, m.Name, m.Store.String(), first))
	d := &daemon{name: "mon." + m.Name, discard: func() {}}
	d.make = func() (*realtime.World, core.Core, func() error, error) {
		coreKeys, worldKeys := c.keys.monAuth()
		reports := m.Control + ".reports"
		w, err := realtime.New(realtime.Config{
			Entity: m.Dest().Entity, Auth: worldKeys, FSID: c.file.FSID, Transport: c.network.of(d.name), Poison: !c.opts.fast,
			Listen:   map[string]string{"control": m.Control, "bulk": m.Bulk, "hints": m.Hints, "reports": reports},
			Monitors: c.file.Dests(), Logger: c.log.With("mon", m.Name),
			Log: func(env realtime.LogEnv) (realtime.LogMember, error) {
				return consensus.Open(consensus.Config{
					Dir: dir, Name: m.Name, Store: m.Store.String(), Addr: m.Control, Machine: mon.Machine(), NoSync: true,
					Call: env.Call, Deliver: env.Deliver, Log: env.Logger,
				})
			},
			LogDests: func(s core.State) []core.Dest { return s.(*mon.State).Dests() },
		})
		cfg := mon.ShippedConfig()
		cfg.TunePlacement, cfg.Archive, cfg.Logins = false, false, false
		cfg.Name, cfg.FSID, cfg.Seed = m.Name, c.file.FSID, realtime.NewSeed()
		cfg.Mons, cfg.Reports = mons, reports
		cfg.Auth, cfg.Settings = coreKeys, c.opts.demands()
		cfg.Software = "zephtest"
		return w, mon.New(cfg), closeNothing, err
	}
	return d
}

// endpoints lists the names of an OSD's listeners.
var endpoints = []string{"public.control", "public.data", "cluster.control", "cluster.data", "cluster.bulk", "cluster.heartbeat"}

// AddOSD starts another OSD, and returns its name. It does not wait until the OSD is up.
func (c *Cluster) AddOSD() string {
	c.t.Helper()
	return c.startOSD(osdmap.OSDID(len(c.names(wire.OSD))))
}

// startOSD starts an OSD with an empty store, and returns its name.
func (c *Cluster) startOSD(id osdmap.OSDID) string {
	c.t.Helper()
	d := &daemon{name: id.String()}
	mons, known := c.file.Dests(), uint64(0) // the newest monitor list that the OSD has received, and its version
	c.enroll(id)
	open, discard, err := c.newStore(id)
	c.check(err)
	d.discard = discard
	d.make = func() (*realtime.World, core.Core, func() error, error) {
		st, closeIt, err := open()
		if err != nil {
			return nil, nil, nil, err
		}
		if c.opts.watch != nil {
			st = c.opts.watch(st)
		}
		listen := make(map[string]string)
		for _, name := range endpoints {
			listen[name] = "inproc://*"
		}
		w, err := realtime.New(realtime.Config{
			Backlogs: true,
			Entity:   osd.Entity(id), Auth: c.keys.osdAuth(id), FSID: c.file.FSID, Transport: c.network.of(d.name), Listen: listen, Poison: !c.opts.fast,
			Monitors: mons, Hear: []wire.Type{wire.TypeMapHint},
			Monmap: func(m *wire.Monmap) { mons, known = core.MonDests(m), m.Version },
			Store:  st, Memory: c.opts.memory, Logger: c.log.With("osd", int32(id)),
		})
		if err != nil {
			closeIt()
			return nil, nil, nil, err
		}
		cfg := osd.ShippedConfig(0)
		cfg.ID, cfg.FSID, cfg.Seed = id, c.file.FSID, realtime.NewSeed()
		cfg.Mons, cfg.MonmapVersion = mons, known
		cfg.Addrs, cfg.HasKey = w.Addrs(), true
		cfg.Location, cfg.Weight = []string{fmt.Sprintf("host=h%d", int(id)%c.opts.hosts), "root=default"}, 0x10000
		cfg.Software = "zephtest"
		cfg.Settings.PG.MinLog, cfg.Settings.PG.DegradedLog = c.opts.log, c.opts.log
		return w, osd.New(cfg), closeIt, cfg.Validate()
	}
	c.add(d)
	return d.name
}

// storeSize is the capacity of an OSD's in-memory store, in bytes.
const storeSize = 1 << 30

// newStore creates an OSD's store, which all incarnations of the OSD share. It returns two functions: open opens the
// store for one incarnation, and discard releases it at the end of the test.
func (c *Cluster) newStore(id osdmap.OSDID) (open func() (store.Store, func() error, error), discard func(), err error) {
	if !c.opts.disk {
		st := lock(mem.New(mem.Config{Size: storeSize}))
		c.stores[id] = st
		err := submit(st, osd.Mkfs(c.file.FSID, id, realtime.NewUUID()))
		return func() (store.Store, func() error, error) { return st, closeNothing, nil }, func() { st.Close() }, err
	}
	dir := filepath.Join(c.dir, id.String())
	who, err := disk.Mkfs(dir, disk.Identity{FSID: c.file.FSID, OSD: id})
	if err != nil {
		return nil, nil, err
	}
	open = func() (store.Store, func() error, error) {
		st, err := disk.Open(dir, disk.Config{Want: &who, Strict: true})
		if err != nil {
			return nil, nil, err
		}
		return st, st.Close, nil
	}
	st, closeIt, err := open()
	if err != nil {
		return nil, nil, err
	}
	if err := submit(st, osd.Mkfs(who.FSID, id, who.Store)); err != nil {
		return nil, nil, err
	}
	return open, func() {}, closeIt()
}

func submit(st store.Store, t *store.Txn) error {
	done := make(chan error, 1)
	if err := st.Submit(t, func(err error) { done <- err }); err != nil {
		return err
	}
	return <-done
}
