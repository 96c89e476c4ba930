package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// takeStep does what a step says, to the nodes that it has selected. It returns a function that undoes it, or nil.
func (st *striker) takeStep(s *scenario.Step, nodes []*Node) (back func()) {
	c := st.c
	each := func(do, undo func(*Node)) func() {
		for _, o := range nodes {
			do(o)
		}
		return func() {
			for _, o := range nodes {
				undo(o)
			}
		}
	}
	switch s.Do {
	case "kill":
		return each(func(o *Node) { c.hold(o); c.crash(o, s.Power) }, c.release)
	case "stop":
		return each(func(o *Node) { c.hold(o); o.Put(core.Stop{}) }, c.release)
	case "start":
		each(c.release, nil)
	case "pause":
		return each((*Node).Pause, (*Node).Resume)
	case "hang":
		return each((*Node).Hang, (*Node).Resume)
	case "resume":
		each((*Node).Resume, nil)
	case "slow":
		return each(func(o *Node) { o.SlowDisk(s.By) }, func(o *Node) { o.SlowDisk(0) })
	case "stick":
		return each(func(o *Node) { o.setDiskStuck(true) }, func(o *Node) { o.setDiskStuck(false) })
	case "fill":
		var p scenario.Percent
		_ = p.UnmarshalText([]byte(s.To)) // Validate has checked it
		return st.fill(nodes, uint64(p))
	case "lose":
		each(c.loseDisk, nil)
	case "rot":
		each(st.rotOn, nil)
	case "cut", "refuse", "delay":
		return st.disturb(s, nodes)
	case "heal":
		c.w.HealAll()
	case "check":
		if !c.holds(s.That) {
			c.violation("not as expected", fmt.Sprintf("check that %s: it does not hold: %s", s.That, c.describeState(s.That)))
		}
	case "strike":
		st.strike = &Strike{Kind: s.Random, Number: 1, At: c.w.now - c.began, fromScenario: true}
		st.carryOut()
	case "add":
		st.addOSDs(s)
	default:
		return st.operate(s, nodes)
	}
	return nil
}

// operate takes a step that an operator would take by a command. It returns a function that undoes it, or nil.
func (st *striker) operate(s *scenario.Step, nodes []*Node) (back func()) {
	c := st.c
	ids := st.osdIDs(nodes)
	switch s.Do {
	case "out":
		c.commandEach("osd out", ids)
		return func() { c.commandEach("osd in", ids) }
	case "in":
		c.commandEach("osd in", ids)
		return func() { c.commandEach("osd out", ids) }
	case "down":
		c.commandEach("osd down", ids)
	case "reweight":
		c.commandEach("osd reweight", ids, "weight", s.To)
		return func() { c.commandEach("osd reweight", ids, "weight", "1") }
	case "flag":
		c.repeatCommand("flag set", "flag", s.Flag)
		return func() { c.repeatCommand("flag unset", "flag", s.Flag) }
	case "pool":
		st.changePool(s)
	case "scrub", "repair":
		st.scrubPGs(s)
	case "wait":
	default:
		panic("sim: nothing does " + s.Do)
	}
	return nil
}

// disturb cuts, refuses or delays messages between two sides. It returns a function that heals the links.
func (st *striker) disturb(s *scenario.Step, nodes []*Node) (back func()) {
	w := st.c.w
	from := st.selectNodes(s.From)
	if s.From == nil || slices.ContainsFunc(s.From, func(t scenario.Selector) bool { return t.Kind == scenario.Others }) {
		from = append(from, st.allExcept(nodes...)...)
	}
	do := func(a, b *Node) {
		switch s.Do {
		case "cut":
			w.Cut(a, b, wire.AllClasses)
		case "refuse":
			w.Refuse(a, b)
		default:
			w.Delay(a, b, s.By)
		}
	}
	pairs := func(do func(a, b *Node)) {
		for _, a := range nodes {
			for _, b := range from {
				if a != b {
					do(a, b)
				}
			}
		}
	}
	pairs(func(a, b *Node) {
		if s.Way != "in" {
			do(a, b)
		}
		if s.Way != "out" {
			do(b, a)
		}
	})
	return func() {
		pairs(func(a, b *Node) {
			w.Heal(a, b)
			w.Heal(b, a)
		})
	}
}

// hold keeps a node down until release, even if a fault would restart it.
func (c *Cluster) hold(o *Node) {
	if !slices.Contains(c.held, o) {
		c.held = append(c.held, o)
	}
}

// release starts a node that is held.
func (c *Cluster) release(o *Node) {
	c.held = slices.DeleteFunc(c.held, func(h *Node) bool { return h == o })
	for _, cl := range c.clients {
		if cl.n == o && !o.Up() {
			o.Start()
			cl.start()
		}
	}
	c.restart(o)
}

// crash kills a process. If it is a client, its open operations get an unknown outcome.
func (c *Cluster) crash(o *Node, power bool) {
	for _, cl := range c.clients {
		if cl.n == o {
			cl.crash()
			return
		}
	}
	o.Crash(power)
}

// setDiskStuck makes the disk of an OSD or monitor hang, or work again.
func (n *Node) setDiskStuck(stuck bool) {
	switch {
	case n.member != nil:
		n.StickLog(stuck)
	case stuck:
		n.Stick()
	default:
		n.Unstick()
	}
}

// fill makes disks so small that their data fills a share of them, given in hundredths of a percent. It adjusts the
// sizes again and again, since a few writes would fill such a small disk. It returns a function that restores them.
func (st *striker) fill(nodes []*Node, share uint64) (back func()) {
	full := true
	var keep func()
	keep = func() {
		if !full || st.faultsEnded {
			return
		}
		for _, o := range nodes {
			o.Store().SetSize(max(1, o.Store().Stats().Used) * 100_00 / max(1, share))
		}
		st.c.w.After(lookEvery, keep)
	}
	keep()
	return func() {
		full = false
		for _, o := range nodes {
			o.Store().SetSize(0)
		}
	}
}

// rotOn damages a block of one object on an OSD's disk. All other copies of the object exist and are intact.
func (st *striker) rotOn(o *Node) {
	c := st.c
	if !c.mayDestroy || !c.allIntact() {
		c.narrate("sim", "nothing rots on "+o.name+": other copies may be damaged or missing")
		return
	}
	first := st.rand.IntN(c.cfg.PGs)
	for i := range c.cfg.PGs {
		id := osdmap.PGID{Pool: c.pool, Seed: uint32((first + i) % c.cfg.PGs)}
		if acting := c.actingNodes(id); len(acting) > 2 && slices.Contains(acting, o) && st.rotIn(o, id, acting) {
			return
		}
	}
	c.narrate("sim", "nothing rots on "+o.name+": it has no object with enough intact copies")
}

// rotIn damages an object of one placement group, and reports whether it found one.
func (st *striker) rotIn(o *Node, id osdmap.PGID, acting []*Node) bool {
	from, to := store.SpanOf(id, uint32(st.c.cfg.PGs)).Bounds()
	items, _, err := o.Store().List(from, to, 0)
	if err != nil {
		return false
	}
	for _, item := range items {
		if strings.HasPrefix(item.Key.Name, "log.") || !st.allHave(item.Key, item.Info.Version, acting) {
			continue
		}
		if o.Store().Damage(item.Key, 0, 1) {
			st.c.mayDestroy = false
			st.c.damaged = append(st.c.damaged, damagedObject{o, item.Key})
			st.c.w.Note(o.name, "rots", item.Key.String())
			return true
		}
	}
	return false
}

// allHave reports whether all of some nodes have an object at a version.
func (st *striker) allHave(key store.Key, v store.Version, nodes []*Node) bool {
	for _, o := range nodes {
		if info, err := o.Store().Stat(key); err != nil || info.Version != v {
			return false
		}
	}
	return true
}

// addOSDs adds empty OSDs.
func (st *striker) addOSDs(s *scenario.Step) {
	c := st.c
	for range s.Count {
		id := len(c.osds)
		host := id
		if t := s.Selectors(); len(t) > 0 {
			host = t[0].N
		}
		c.hosts = append(c.hosts, host)
		c.addOSD(id)
		c.osds[id].Start()
	}
}

// changePool changes a pool's size, min_size or leases.
func (st *striker) changePool(s *scenario.Step) {
	c := st.c
	p := &c.pools[0]
	for i := range c.pools {
		if c.pools[i].Name == s.Pool {
			p = &c.pools[i]
		}
	}
	args := []string{"name", p.Name, "yes", "true"}
	if s.Size > 0 {
		args = append(args, "size", strconv.Itoa(s.Size))
		p.Size = s.Size
	}
	if s.Min > 0 {
		args = append(args, "min_size", strconv.Itoa(s.Min))
		p.MinSize = min(p.MinSize, s.Min) // judges demand no more than this from now on
	}
	if s.Lease > 0 {
		args = append(args, "read_lease_interval", millis(s.Lease))
		c.longestSetLease = max(c.longestSetLease, s.Lease)
	}
	if p == &c.pools[0] {
		c.cfg.Size, c.cfg.MinSize = p.Size, p.MinSize
	}
	c.repeatCommand("pool set", args...)
}

// scrubPGs scrubs or repairs placement groups.
func (st *striker) scrubPGs(s *scenario.Step) {
	c := st.c
	name := map[string]string{"scrub": "pg scrub", "repair": "pg repair"}[s.Do]
	if s.Deep {
		name = "pg deep-scrub"
	}
	for _, t := range s.Selectors() {
		for _, id := range c.allPGs() {
			if t.Kind == scenario.AllPGs || t.Name == c.pgName(id) {
				c.operator.commandPG(id, name)
			}
		}
	}
}
