package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/history"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
)

// LostWrite is an acknowledged write that was lost because the run exceeded the fault budget.
type LostWrite struct {
	Object string        `json:"object"`
	Client string        `json:"client"`
	Told   time.Duration `json:"told"` // when the client got the acknowledgement, relative to Report.Began
	OSD    string        `json:"osd"`  // the OSD whose faulty disk exceeded the budget
	At     time.Duration `json:"at"`   // when the budget was exceeded
}

// MarkedDown records that the monitors marked an OSD down.
type MarkedDown struct {
	OSD  osdmap.OSDID  `json:"osd"`
	At   time.Duration `json:"at"`   // time since Report.Began
	Dead bool          `json:"dead"` // the process had exited, rather than being slow, paused or partitioned
}

// noteLoss reports that an object beyond the budget has lost the last write that was acknowledged before the given
// time. Each object is reported once.
func (c *Cluster) noteLoss(object string, before time.Duration) {
	if slices.ContainsFunc(c.lostWrites, func(l LostWrite) bool { return l.Object == object }) {
		return
	}
	for _, op := range slices.Backward(c.history) {
		if op.Object == object && op.Kind != history.Read && op.Outcome == history.Done && op.End <= before {
			e := c.budget.exposed[object]
			l := LostWrite{object, strings.TrimPrefix(op.Client, "client."), op.End - c.began, e.osd, e.at}
			c.lostWrites = append(c.lostWrites, l)
			c.narrateAt(before, "sim", fmt.Sprintf("%s has lost the write that was acknowledged to %s %.2f s earlier", object, l.Client, (before-c.began-l.Told).Seconds()))
			return
		}
	}
}

// destroyDisk charges the budget for the loss of an OSD's whole disk, and reports the writes that no other disk has.
func (c *Cluster) destroyDisk(id int) {
	o := c.osds[id]
	c.charge(c.faultsOf(o)...)
	for _, name := range c.names {
		w, key := c.acked[name], c.keyOf(name)
		if c.isBeyondBudget(name) && !w.removed && o.hasVersion(key, w.version) && !c.existsElsewhere(id, key, w.version) {
			c.noteLoss(name, c.w.now)
		}
	}
}

// loseDisk destroys an OSD's disk. An operator declares the disk lost, and the OSD comes back with an empty one.
func (c *Cluster) loseDisk(o *Node) {
	o.Crash(false)
	c.replaceDisk(slices.Index(c.osds, o), func(start func()) { c.w.After(time.Second, start) })
}

// removeOSD stops an OSD permanently.
func (c *Cluster) removeOSD(id int) {
	c.destroyDisk(id)
	c.lost, c.gone[id] = id, true
	c.osds[id].Crash(true)
	c.callOperator()
}

// loseOSD permanently removes the first OSD, starting at the given id, whose loss stays within the fault budget. It
// does nothing if no OSD qualifies.
func (c *Cluster) loseOSD(from int) {
	for i := range c.osds {
		if id := (from + i) % len(c.osds); c.mayFail(c.osds[id]) {
			c.removeOSD(id)
			return
		}
	}
	c.cfg.End = scenario.Healed
	c.w.Note("nemesis", "ends", "no osd can be lost")
}

// isReinstated reports whether a disk that a node no longer has was marked up after it had been declared lost.
func (c *Cluster) isReinstated(n *Node) bool {
	id := slices.Index(c.osds, n)
	o, _ := c.state().Map().OSD(osdmap.OSDID(id))
	return o.LostAt != 0 && o.UpFrom >= o.LostAt && o.Store != c.stores[id]
}

// gone removes an OSD permanently while other faults continue (R9).
func (st *striker) gone() { st.remove(st.drawOSD()) }

// remove stops an OSD permanently, and has an operator mark it out so that other OSDs take over its PGs. This happens
// at most once per run.
func (st *striker) remove(o *Node) {
	c := st.c
	if c.lost < 0 && c.cfg.End == scenario.Healed && c.cfg.hasSpareHosts() && c.mayFail(o) {
		c.removeOSD(slices.Index(c.osds, o))
		st.after(0, 3*time.Second, func() { c.operator.command(nil, "osd out", "id", idOf(o)) })
	}
}
