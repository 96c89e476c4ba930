package sim

import (
	"fmt"
	"slices"

	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
	"zeph/pkg/wire"
)

const (
	movesTooMuch = "a change moves too much data"

	// A single change may move this many percent of the least possible, and one more PG, because PGs are moved whole.
	mostMovedPercent = 110
)

// movement compares the data that a single change moves with the least that would leave the OSDs as full as they end.
type movement struct {
	c    *Cluster
	sent uint64 // bytes that recovery and backfill have delivered

	changes    []*scenario.Step
	hasOthers  bool     // a step has been taken for which the least is not known, or while data was moving
	loads      []uint64 // of each OSD, before the first change
	sentBefore uint64   // at the first change
	sentAtUndo uint64   // when the change was undone, or else the same
}

func (m *movement) start(c *Cluster) {
	m.c = c
	before := c.w.onArrival
	c.w.onArrival = func(from, to *Node, class wire.Class, msg *message) {
		_, isRecovery := recoveryPool(class, msg)
		_, isRelayed := msg.body.(*wire.SubReadReply) // a shard travels through its primary, with any placement
		if isRecovery && !isRelayed {
			m.sent += uint64(msg.size())
		}
		if before != nil {
			before(from, to, class, msg)
		}
	}
}

func (m *movement) noteStep(s *scenario.Step) {
	isCommand := func(name string) bool { return s.Do == "command" && s.To == name }
	isUndo := len(m.changes) == 1 && m.changes[0].Do == "drain" && s.Do == "weight" &&
		slices.Equal(s.Selectors(), m.changes[0].Selectors())
	switch {
	case s.Do == "wait" || s.Do == "check" || isCommand("config set"):
	case len(m.changes) == 0 && s.Do == "balancer":
	case isUndo:
		m.changes, m.sentAtUndo = append(m.changes, s), m.sent
	case len(m.changes) == 0 && (slices.Contains([]string{"add", "drain", "kill"}, s.Do) || isCommand("crush move")):
		m.hasOthers = m.hasOthers || !m.c.allClean() || s.For > 0 || s.Until != nil
		m.changes, m.loads, m.sentBefore, m.sentAtUndo = append(m.changes, s), m.currentLoads(), m.sent, m.sent
	default:
		m.hasOthers = true
	}
}

// currentLoads returns the bytes that each OSD serves.
func (m *movement) currentLoads() []uint64 {
	loads := make([]uint64, len(m.c.osds))
	for _, pg := range m.c.allPGs() {
		at := m.c.mapping(pg)
		for _, id := range at.ActingMembers() {
			loads[id] += m.c.replicaBytes(pg)
		}
	}
	return loads
}

func (m *movement) check(f *findings) {
	if len(m.changes) == 0 || m.hasOthers {
		return
	}
	var least, largest uint64
	for id, load := range m.currentLoads() {
		if id < len(m.loads) {
			load -= min(load, m.loads[id])
		}
		least += load
	}
	for _, pg := range m.c.allPGs() {
		largest = max(largest, m.c.replicaBytes(pg))
	}
	// What had been copied when a change was undone is wasted, and what had arrived must go back.
	wasted := 2 * (m.sentAtUndo - m.sentBefore)
	allowed := least*mostMovedPercent/100 + largest
	if m.changes[0].Do == "kill" {
		allowed *= 2 // recovery must not wait for a plan, so the data goes where CRUSH puts it, and may then move again
	}
	if sent := m.sent - m.sentBefore; sent > allowed+wasted {
		f.violation(movesTooMuch, fmt.Sprintf("after %v, %s were copied, although %s would have been enough",
			m.changes[0], units.SizeText(sent), units.SizeText(least+wasted)))
	}
}
