package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
)

// LostWrite is an acknowledged write that was lost because the run exceeded the fault budget.
type LostWrite struct {
	Object string        `json:"object"`
	Client string        `json:"client"`
	Told   time.Duration `json:"told"` // when the client got the acknowledgement, relative to Report.Began
	OSD    string        `json:"osd"`  // the OSD whose faulty disk exceeded the budget
	At     time.Duration `json:"at"`   // when the budget was exceeded
	// If Snapshot is not 0, the snapshot with this id has lost the write, but no loss was found in the object's head.
	Snapshot osdmap.Epoch `json:"snapshot,omitempty"`
}

// MarkedDown records that the monitors marked an OSD down.
type MarkedDown struct {
	OSD  osdmap.OSDID  `json:"osd"`
	At   time.Duration `json:"at"`   // time since Report.Began
	Dead bool          `json:"dead"` // the process had exited, rather than being slow, paused or partitioned
}

// noteLoss reports that an object beyond the budget has lost the last write that was acknowledged before the given
// time.
func (b *budget) noteLoss(object string, before time.Duration) {
	for _, op := range slices.Backward(b.ledger.history) {
		if op.Object == object && op.Kind.Changes() && op.Outcome == history.Done && op.End <= before {
			b.noteLostWrite(&op, 0, before)
			return
		}
	}
}

// noteLostWrite reports a write that a snapshot has lost, or the object's head if snapshot is 0. The loss was noticed at
// the given time. Each object is reported once, and a loss in its head takes precedence.
func (b *budget) noteLostWrite(op *history.Operation, snapshot osdmap.Epoch, at time.Duration) {
	if snapshot == 0 {
		isOfSnapshot := func(l LostWrite) bool { return l.Object == op.Object && l.Snapshot != 0 }
		b.lostWrites = slices.DeleteFunc(b.lostWrites, isOfSnapshot)
	}
	if slices.ContainsFunc(b.lostWrites, func(l LostWrite) bool { return l.Object == op.Object }) {
		return
	}
	e := cmp.Or(b.exposed[op.Object], b.snapsExposed[op.Object])
	l := LostWrite{op.Object, strings.TrimPrefix(op.Client, "client."), op.End - b.c.began, e.osd, e.at, snapshot}
	b.lostWrites = append(b.lostWrites, l)
	loser := op.Object
	if snapshot != 0 {
		loser = fmt.Sprintf("%s in snapshot %d", op.Object, snapshot)
	}
	b.story.narrateAt(at, "sim", fmt.Sprintf("%s has lost the write that was acknowledged to %s %.2f s earlier", loser, l.Client, (at-op.End).Seconds()))
}

// destroyDisk charges the budget for the loss of an OSD's whole disk, and reports the writes that no other disk has.
func (b *budget) destroyDisk(id int) {
	o := b.c.osds[id]
	b.charge(b.faultsOf(o)...)
	for _, name := range b.c.names {
		w, key := b.ledger.acked[name], b.c.keyOf(name)
		if b.isBeyond(name) && !w.removed && o.hasVersion(key, w.version) && !b.c.existsElsewhere(id, key, w.version) {
			b.noteLoss(name, b.c.w.now)
		}
	}
}

// removeOSD stops an OSD permanently.
func (inj *injector) removeOSD(id int) {
	inj.budget.destroyDisk(id)
	inj.c.lost, inj.c.gone[id] = id, true
	inj.c.osds[id].Crash(true)
	inj.operator.alert()
}

// loseOSD permanently removes the first OSD, starting at the given id, whose loss stays within the fault budget. It
// does nothing if no OSD qualifies.
func (inj *injector) loseOSD(from int) {
	for i := range inj.c.osds {
		if id := (from + i) % len(inj.c.osds); inj.budget.mayFail(inj.c.osds[id]) {
			inj.removeOSD(id)
			return
		}
	}
	inj.c.cfg.End = scenario.Healed
	inj.c.w.Note("nemesis", "ends", "no osd can be lost")
}

// markIn marks an OSD in again, unless the end of the faults has marked it out for good.
func (f *fault) markIn(o *Node) {
	if !f.c.faultsEnded || slices.Index(f.c.osds, o) != f.c.lost {
		f.operator.command(nil, "osd in", "id", idOf(o))
	}
}

// removeAnyOSD removes an OSD permanently while other faults continue.
func removeAnyOSD(f *fault) { f.remove(f.pickOSD()) }

// remove stops an OSD permanently, and has an operator mark it out so that other OSDs take over its PGs. This happens
// at most once per run.
func (f *fault) remove(o *Node) {
	c := f.c
	if c.lost < 0 && c.cfg.End == scenario.Healed && c.cfg.hasSpareHosts() && f.budget.mayFail(o) {
		f.removeOSD(slices.Index(c.osds, o))
		f.after(0, 3*time.Second, func() { f.operator.command(nil, "osd out", "id", idOf(o)) })
	}
}
