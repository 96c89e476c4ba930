package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/core/objecter"
	"zeph/internal/core/osd"
	"zeph/internal/sim"
	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
	"zeph/internal/view/sequence"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// The pool has one PG, and the clients use one object.
const (
	pool   = "lesson"
	object = "doc"
)

var thePG = osdmap.PGID{Pool: 1}

// stage is a simulated cluster that does only what a script says. Its latencies are fixed, and differ from link to
// link, so that the order of its messages does not depend on random numbers.
type stage struct {
	*script
	w       *sim.World
	log     *sim.Log
	mons    []core.Dest
	nodes   map[string]*sim.Node // by the name in scripts
	osds    []*sim.Node          // in the order of their names in scripts
	rename  *strings.Replacer    // from the simulator's names to those in scripts; nil while nothing is recorded
	shown   *osdmap.Map          // the newest map that has been recorded
	cuts    [][2]*sim.Node       // the links that have been cut
	filter  sequence.Filter
	starts  []int64 // when each scene started, in microseconds
	history []history.Operation
	then    []func(objecter.Done) // by token
	waiting int                   // number of operations in flight
}

var fsid = osdmap.UUID{1}

// play runs a script.
func (s *script) play(v *variant, seed uint64) (*stage, error) {
	plant("") // both runs start from the same state
	st := &stage{script: s, nodes: map[string]*sim.Node{}, filter: sequence.Filter{PG: thePG.String()}}
	st.w = sim.New(sim.Config{Seed: seed, Trace: st, Summaries: true, Latency: time.Millisecond, Jitter: 1, Commit: time.Microsecond})
	names, err := st.startCluster(v.MinSize)
	if err == nil {
		err = st.actAll(s.Before)
	}
	plant(v.Bug)
	st.rename, st.shown = strings.NewReplacer(names...), st.osdmap()
	for _, scene := range s.Scenes {
		st.starts = append(st.starts, st.w.Now().Microseconds())
		if err == nil {
			err = st.actAll(scene.Do)
		}
	}
	return st, err
}

// inScenes splits steps into scenes, which share the steps' memory.
func (st *stage) inScenes(steps []sequence.Step) (scenes [][]sequence.Step) {
	for _, next := range st.starts[1:] {
		n := 0
		for n < len(steps) && steps[n].AtUS < next {
			n++
		}
		scenes, steps = append(scenes, steps[:n]), steps[n:]
	}
	return append(scenes, steps)
}

func (st *stage) pass(d time.Duration) { st.w.Run(st.w.Now() + d) }

func (st *stage) osdmap() *osdmap.Map { return st.log.State().(*mon.State).Map() }

// startCluster starts the nodes and creates the pool. Scripts number the OSDs in the order of the PG's first acting
// set, so it returns pairs of an OSD's real name and its name in scripts.
func (st *stage) startCluster(minSize int) (names []string, err error) {
	st.addMon()
	for id := range st.OSDs {
		st.addOSD(osdmap.OSDID(id))
	}
	for _, name := range []string{"alice", "bob", "operator"} {
		st.addClient(name)
	}
	commands := []scenario.Command{{Name: "pool create", Args: []string{
		"name", pool, "pg_num", "1", "size", strconv.Itoa(st.Size), "min_size", strconv.Itoa(minSize), "yes", "true",
	}}}
	if st.K > 0 {
		commands = (&scenario.Pool{Name: pool, PGs: 1, Size: st.Size, MinSize: minSize, K: st.K, Domain: "host"}).ErasureCommands()
	}
	for _, c := range commands {
		if err := st.command(objecter.MonCommand{Name: c.Name, Args: settings(c.Args...)}); err != nil {
			return nil, err
		}
	}
	st.pass(3 * time.Second)
	table, err := placement.NewTable(st.osdmap())
	if err != nil {
		return nil, err
	}
	mapping, _ := table.PG(thePG)
	byID := slices.Clone(st.osds)
	st.osds = nil
	for _, id := range mapping.Acting {
		st.osds = append(st.osds, byID[id])
	}
	st.osds = append(st.osds, slices.DeleteFunc(byID, func(n *sim.Node) bool { return slices.Contains(st.osds, n) })...)
	for i, n := range st.osds {
		name := fmt.Sprint("osd.", i)
		st.nodes[name], names = n, append(names, n.Name(), name)
	}
	st.spreadLatencies()
	return names, nil
}

// add starts a node and lets it join, so that nodes always join in the same order.
func (st *stage) add(n *sim.Node) *sim.Node {
	n.Start()
	st.pass(time.Second)
	return n
}

func (st *stage) addMon() {
	self := mon.Mon{Name: "a", Store: osdmap.UUID{2}, Control: "sim://mon.a"}
	entity, _ := wire.ParseEntity("mon.a")
	st.mons = []core.Dest{{Peer: core.Peer{Entity: entity}, Addrs: []osdmap.Addr{{Name: "control", Addr: self.Control}}}}
	st.log = st.w.NewLog(mon.Machine(), sim.LogConfig{Slow: 1, Lag: 1})
	st.nodes["mon.a"] = st.add(st.w.Add(sim.Spec{
		Entity: "mon.a", Log: st.log, Member: mon.MemberID(self.Name, self.Store), Hints: true,
		Make: func(s sim.Start) (core.Core, []core.Event) {
			return mon.New(mon.Config{Name: self.Name, FSID: fsid, Seed: s.Seed, Mons: []mon.Mon{self}}), nil
		},
	}))
}

func (st *stage) addOSD(id osdmap.OSDID) {
	cfg := osd.Config{ID: id, FSID: fsid, Mons: st.mons, Location: []string{fmt.Sprintf("host=h%d", id)}, Weight: 1 << 16}
	for name := range strings.FieldsSeq("public.control public.data cluster.control cluster.data cluster.bulk cluster.heartbeat") {
		cfg.Addrs = append(cfg.Addrs, osdmap.Addr{Name: name, Addr: fmt.Sprintf("sim://%v/%s", id, name)})
	}
	n := st.w.Add(sim.Spec{Entity: id.String(), Disk: true, Hints: true, Make: func(s sim.Start) (core.Core, []core.Event) {
		cfg.Seed = s.Seed
		return osd.New(cfg), nil
	}})
	if err := n.Store().Submit(osd.Mkfs(fsid, id, osdmap.UUID{3, byte(id)}), func(error) {}); err != nil {
		panic(err) // an empty store in memory accepts any transaction
	}
	n.Store().Commit(1)
	st.osds = append(st.osds, st.add(n))
}

func (st *stage) addClient(name string) {
	st.nodes[name] = st.add(st.w.Add(sim.Spec{
		Entity: "client." + name, Hints: true,
		Make: func(s sim.Start) (core.Core, []core.Event) {
			// Patient clients resend only after a failure, which keeps the diagrams short.
			return objecter.New(objecter.Config{Mons: st.mons, Seed: s.Seed, Timeout: time.Hour, Silence: time.Hour}), nil
		},
		CarryOut: func(_ *sim.Node, e core.Effect) {
			if done, ok := e.(objecter.Done); ok {
				st.then[done.Token.N-1](done)
			}
		},
	}))
}

// spreadLatencies gives the links to each node their own latency, which decides the races between messages.
func (st *stage) spreadLatencies() {
	rename := st.rename
	st.rename = nil
	all := append(slices.Clone(st.osds), st.nodes["alice"], st.nodes["bob"], st.nodes["mon.a"])
	for i, from := range all {
		for j, to := range all {
			st.w.Delay(from, to, time.Duration(i+j*j+j)*130*time.Microsecond)
		}
	}
	st.rename = rename
}

// Write receives a line of the trace.
func (st *stage) Write(line []byte) (int, error) {
	if st.rename == nil {
		return len(line), nil
	}
	st.noteMap()
	var e sequence.Event
	if !strings.Contains(string(line), `"event":"step",`) {
		if err := json.Unmarshal([]byte(st.rename.Replace(string(line))), &e); err != nil {
			return 0, err
		}
		st.filter.Add(&e)
	}
	return len(line), nil
}

// noteMap records what the monitor has changed about the OSDs since the last call.
func (st *stage) noteMap() {
	m := st.osdmap()
	if m == st.shown {
		return
	}
	var changes []string
	for id, now := range m.OSDs() {
		was, _ := st.shown.OSD(id)
		for _, c := range []struct {
			applies bool
			text    string
		}{
			{was.Up && !now.Up, "is down"},
			{!was.Up && now.Up, "is up"},
			{was.Weight > 0 && now.Weight == 0, "is out"},
			{was.LostAt != now.LostAt, "is lost"},
			{was.UpThru != now.UpThru && st.UpThru, fmt.Sprint("has up_thru ", now.UpThru)},
		} {
			if c.applies {
				changes = append(changes, st.rename.Replace(id.String())+" "+c.text)
			}
		}
	}
	st.shown = m
	if len(changes) > 0 {
		slices.Sort(changes)
		st.filter.Add(&sequence.Event{
			T: st.w.Now().Microseconds(), Node: "mon.a", Event: "log", Args: "pg=" + thePG.String(),
			Message: fmt.Sprintf("epoch %d: %s", m.Epoch(), strings.Join(changes, ", ")),
		})
	}
}

// token returns a token for a client's request, whose result is passed to then.
func (st *stage) token(then func(objecter.Done)) core.Token {
	st.then = append(st.then, then)
	return core.Token{N: uint64(len(st.then))}
}

// command sends an operator's command and waits for the reply.
func (st *stage) command(c objecter.MonCommand) error {
	err := errors.New("no reply")
	c.Token = st.token(func(d objecter.Done) { err = d.Err })
	st.nodes["operator"].Put(c)
	st.pass(time.Second)
	if err != nil {
		return fmt.Errorf("%s: %w", c.Name, err)
	}
	return nil
}

func settings(pairs ...string) (all []wire.Setting) {
	for pair := range slices.Chunk(pairs, 2) {
		all = append(all, wire.Setting{Name: pair[0], Value: pair[1]})
	}
	return all
}
