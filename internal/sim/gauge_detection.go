package sim

import (
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/sim/measure"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// detectionTally compares the OSDs that the monitors mark down with those that have crashed. It sees every commit,
// because a live OSD can be marked down and up again between two polls.
type detectionTally struct {
	c         *Cluster
	crashedAt map[wire.GID]time.Duration // by incarnation, until that is marked down
	counts    measure.Detection
}

// startDetectionTally starts following a cluster's crashes and maps.
func startDetectionTally(c *Cluster) *detectionTally {
	t := &detectionTally{c: c, crashedAt: make(map[wire.GID]time.Duration)}
	c.w.onCrash = func(n *Node) { t.crashedAt[n.GID()] = c.w.now }
	onCommit := c.log.onCommit
	c.log.onCommit = func(before, after core.State) {
		onCommit(before, after)
		t.compare(before.(*mon.State).Map(), after.(*mon.State).Map())
	}
	return t
}

// compare counts the incarnations that are up in one map, but not in the next.
func (t *detectionTally) compare(before, after *osdmap.Map) {
	if before == nil || before == after {
		return
	}
	for id, was := range before.OSDs() {
		is, _ := after.OSD(id)
		staysUp := is.Up && is.GID == was.GID
		if !was.Up || staysUp || is.Goodbye {
			continue
		}
		gid, isRunning := wire.GID(was.GID), t.c.osdCore(id) != nil
		if at, hasCrashed := t.crashedAt[gid]; hasCrashed {
			t.counts.AddCrash(t.c.w.now-at, !isRunning)
			delete(t.crashedAt, gid)
		} else if isRunning && t.c.osds[id].GID() == gid {
			t.counts.LiveMarkedDown++
		}
	}
}

// result returns the counts so far, including the crashes that the monitors have yet to notice.
func (t *detectionTally) result() *measure.Detection {
	counts := t.counts
	for _, o := range t.c.state().Map().OSDs() {
		if at, hasCrashed := t.crashedAt[wire.GID(o.GID)]; hasCrashed && o.Up {
			counts.AddCrash(t.c.w.now-at, false)
		}
	}
	return &counts
}
