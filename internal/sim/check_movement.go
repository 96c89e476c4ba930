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
	hasOthers  bool       // a step has been taken for which the least is not known, or while data was moving
	before     []placedPG // at the first change
	sentBefore uint64     // at the first change
	sentAtUndo uint64     // when the change was undone, or else the same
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
		m.changes, m.before, m.sentBefore, m.sentAtUndo = append(m.changes, s), m.placement(), m.sent, m.sent
	default:
		m.hasOthers = true
	}
}

// placement returns the OSDs that serve each PG.
func (m *movement) placement() (all []placedPG) {
	for _, pg := range m.c.allPGs() {
		all = append(all, placedPG{pg.Pool, m.c.mapping(pg).Acting, m.c.replicaBytes(pg)})
	}
	return all
}

func (m *movement) check(f *findings) {
	if len(m.changes) == 0 || m.hasOthers {
		return
	}
	after := m.placement()
	least, largest := leastMoved(m.c.state().Map(), m.before, after), uint64(0)
	for _, pg := range after {
		largest = max(largest, pg.bytes)
	}
	// What had been copied when a change was undone is wasted, and what had arrived must go back.
	wasted := 2 * (m.sentAtUndo - m.sentBefore)
	together := mostTogether(m.c.state().Map())
	allowed := together * (least*mostMovedPercent/100 + largest)
	if m.changes[0].Do == "kill" {
		allowed *= 2 // recovery must not wait for a plan, so the data goes where CRUSH puts it, and may then move again
	}
	if sent := m.sent - m.sentBefore; sent > allowed+wasted {
		f.violation(movesTooMuch, fmt.Sprintf("after %v, %s were copied, although %s would have been enough",
			m.changes[0], units.SizeText(sent), units.SizeText(least+wasted)))
	}
}
