package sim

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
)

const (
	year = 365 * 24 * time.Hour

	// clockSpread is more than the wall clocks of a generated run differ by, unless one has leapt.
	clockSpread = 30 * 24 * time.Hour

	leapMute = 2 * time.Second // the duration of the operator's mutes
)

// leapClocks sets wall clocks wrong by years, and later right again. Meanwhile the operator mutes a health check and
// scrubs a PG, so that both get a wrong date.
func leapClocks(f *fault) {
	c := f.c
	nodes := []*Node{pick(f.rand, c.mons...)}
	switch f.rand.IntN(6) {
	case 0:
		if leader := c.log.Leader(); leader != nil {
			nodes = []*Node{leader}
		}
	case 1:
		nodes = slices.Clone(c.mons)
	case 2:
		nodes = []*Node{f.pickOSD()}
	case 3:
		nodes = slices.Clone(c.osds)
	case 4:
		nodes = slices.Clone(c.w.nodes)
	}
	by := time.Duration(pick(f.rand, -53, -10, -1, 1, 10, 30)) * year
	for _, n := range nodes {
		n.setLeap(by)
	}
	c.hasLeapt = true
	f.afterUnlessEnded(0, 2*time.Second, func() {
		f.operator.command(nil, "health mute", "code", "POOL_TOO_FEW_PGS", "duration", leapMute.String(),
			"sticky", "true")
		f.operator.commandPG(f.pickPG(), "pg deep-scrub")
	})
	f.after(500*time.Millisecond, 8*time.Second, func() {
		for _, n := range nodes {
			n.setLeap(0)
		}
	})
}

// setLeap sets how wrong the node's wall clock is.
func (n *Node) setLeap(by time.Duration) {
	if n.clock.leap != by {
		n.clock.leap = by
		n.w.Note(n.name, "wall clock", fmt.Sprintf("is off by %d years", by/year))
	}
}

// clockTolerance returns the value of mon.Config.ClockTolerance. The clocks of a generated run differ by hours, which
// the monitors are told to overlook, so that health can be OK. A run with leaps has the real limits.
func (c *Cluster) clockTolerance() time.Duration {
	hasLeaps := slices.ContainsFunc(c.plan(), func(s *Strike) bool { return scenario.KindLabel(s.Kind) == "clock-leap" }) ||
		slices.ContainsFunc(c.cfg.Steps, func(s scenario.Step) bool { return scenario.KindLabel(s.Random) == "clock-leap" })
	if c.cfg.World.SameWallClocks || hasLeaps {
		return 0
	}
	return clockSpread
}

// isCurrent reports whether a date is one that a clock of this run could show without a leap.
func (w *World) isCurrent(date osdmap.UnixMilli) bool {
	now := osdmap.UnixMilli((firstWall + w.now) / time.Millisecond)
	return max(date-now, now-date) < osdmap.UnixMilli(clockSpread/time.Millisecond)
}

// wallClocksAgree reports whether all nodes have the same time of day, apart from leaps.
func (w *World) wallClocksAgree() bool {
	return !slices.ContainsFunc(w.nodes, func(n *Node) bool { return n.clock.wall != w.nodes[0].clock.wall })
}
