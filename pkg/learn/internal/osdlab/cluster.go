package osdlab

import (
	"fmt"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/mon"
	"zeph/pkg/osd"
	"zeph/pkg/osdmap"
	"zeph/pkg/sim"
	"zeph/pkg/wire"
)

// Failure detection is faster than in a real cluster, which keeps runs and their diagrams short.
const (
	heartbeat = 100 * ms
	grace     = 400 * ms
)

var fsid = osdmap.UUID{1}

// interval is an epoch of the PG. Students see only the osdmaps that change the acting set, numbered from 1.
type interval struct {
	Epoch  int   `json:"epoch"`
	Acting []int `json:"acting"`

	first osdmap.Epoch // the osdmap that started it
}

// observed is a core that calls a function after each of its events.
type observed struct {
	core.Core
	after func()
}

func (o observed) Step(now core.Time, ev core.Event) []core.Effect {
	defer o.after()
	return o.Core.Step(now, ev)
}

// startMonitors adds and starts three monitors.
func (r *run) startMonitors() {
	settings := []wire.Setting{
		{Name: "osd_heartbeat_interval", Value: heartbeat.String()},
		{Name: "osd_heartbeat_grace", Value: grace.String()},
		{Name: "mon_osd_adjust_heartbeat_grace", Value: "false"},
		{Name: "mon_osd_min_down_reporters", Value: "1"}, // without pools, an OSD has only two heartbeat peers
	}
	var all []mon.Mon
	for i, name := range []string{"a", "b", "c"} {
		all = append(all, mon.Mon{Name: name, Store: osdmap.UUID{2, byte(i)}, Control: "sim://mon." + name})
	}
	r.log = r.w.NewLog(mon.Machine(), sim.LogConfig{})
	for _, m := range all {
		entity, _ := wire.ParseEntity("mon." + m.Name)
		r.monDests = append(r.monDests, core.Dest{Peer: core.Peer{Entity: entity}, Addrs: []osdmap.Addr{{Name: "control", Addr: m.Control}}})
		r.mons = append(r.mons, r.w.Add(sim.Spec{
			Entity: "mon." + m.Name, Log: r.log, Member: mon.MemberID(m.Name, m.Store), Hints: true,
			Make: func(s sim.Start) (core.Core, []core.Event) {
				return observed{mon.New(mon.Config{Name: m.Name, FSID: fsid, Seed: s.Seed, Mons: all, Settings: settings}), r.noteOSDMap}, nil
			},
		}))
	}
	for _, n := range r.mons {
		n.Start()
	}
}

// addHost adds and starts an OSD with an empty disk.
func (r *run) addHost() *host {
	id := len(r.hosts)
	h := &host{run: r, id: id, name: osdName(id), durable: changes{}, rand: core.RandFor(r.Seed, "osdlab/"+osdName(id))}
	h.syncTime = pick(h.rand, 2*ms, 8*ms, 25*ms)
	var addrs []osdmap.Addr
	for _, endpoint := range []string{"public.control", "public.data", "cluster.control", "cluster.data", "cluster.bulk", "cluster.heartbeat"} {
		addrs = append(addrs, osdmap.Addr{Name: endpoint, Addr: "sim://" + h.name + "/" + endpoint})
	}
	h.node = r.w.Add(sim.Spec{Entity: h.name, Disk: true, Hints: true, Make: func(s sim.Start) (core.Core, []core.Event) {
		h.core = osd.New(osd.Config{
			ID: osdmap.OSDID(id), FSID: fsid, Seed: s.Seed, Mons: r.monDests, Addrs: addrs, Weight: 1 << 16,
			Location: []string{fmt.Sprint("host=h", id), "root=default"},
			Settings: osd.Settings{HeartbeatInterval: heartbeat, HeartbeatGrace: grace},
		})
		return observed{h.core, h.followMap}, nil
	}})
	if err := h.node.Store().Submit(osd.Mkfs(fsid, osdmap.OSDID(id), osdmap.UUID{3, byte(id)}), func(error) {}); err != nil {
		panic("osdlab: mkfs: " + err.Error())
	}
	h.node.Store().Commit(1)
	r.hosts = append(r.hosts, h)
	h.node.Start()
	return h
}

func osdName(id int) string { return fmt.Sprint("osd.", id) }

func (r *run) osdmap() *osdmap.Map { return r.log.State().(*mon.State).Map() }

// current returns the newest epoch.
func (r *run) current() interval { return r.intervals[len(r.intervals)-1] }

// noteOSDMap starts a new epoch if the monitors' newest osdmap changes the acting set.
func (r *run) noteOSDMap() {
	m := r.osdmap()
	if len(r.intervals) == 0 || m == r.lastMap {
		return
	}
	r.lastMap = m
	if acting := r.actingIn(m); !slices.Equal(acting, r.current().Acting) {
		r.startInterval(acting)
	}
}

func (r *run) startInterval(acting []int) {
	r.intervals = append(r.intervals, interval{len(r.intervals) + 1, acting, r.osdmap().Epoch()})
	r.note(essential, fmt.Sprintf("epoch %d: the acting set is %v", len(r.intervals), acting), "")
}

// actingIn returns the acting set according to an osdmap.
func (r *run) actingIn(m *osdmap.Map) []int {
	isDown := func(id int) bool { return !m.IsUp(osdmap.OSDID(id)) }
	if !r.rejoins {
		// An OSD that is marked down by mistake stays, so that the faults of a plan can never empty the set.
		return slices.DeleteFunc(slices.Clone(r.current().Acting), func(id int) bool { return r.hosts[id].struck && isDown(id) })
	}
	up := slices.DeleteFunc(slices.Clone(r.ranking), isDown)
	return up[:min(len(up), poolSize)]
}

// drawRanking returns the order in which the PG prefers OSDs, which stands in for CRUSH. The first acting set is always
// [0 1 2], to keep diagrams easy to follow, but a new OSD may displace any member.
func drawRanking(r *core.Rand) []int {
	var ranking []int
	for id := range mostOSDs {
		at := id
		if id >= poolSize {
			at = r.IntN(id + 1)
		}
		ranking = slices.Insert(ranking, at, id)
	}
	return ranking
}

// isSettled reports whether the monitors know which OSDs are running, and those have the newest osdmap.
func (r *run) isSettled() bool {
	m := r.osdmap()
	return m != nil && !slices.ContainsFunc(r.hosts, func(h *host) bool {
		if !h.node.Up() || h.isolations > 0 {
			return m.IsUp(osdmap.OSDID(h.id))
		}
		return !h.core.IsUp() || h.core.Epoch() != m.Epoch()
	})
}

// runUntil advances virtual time until the condition holds or the run is over, for at most the given duration. It
// reports whether the condition holds.
func (r *run) runUntil(limit time.Duration, condition func() bool) bool {
	for end := r.w.Now() + limit; !r.isOver() && !condition() && r.w.Now() < end; {
		r.w.Run(r.w.Now() + 10*ms)
	}
	return !r.isOver() && condition()
}
