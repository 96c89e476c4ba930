package sim

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/core/osd"
	"zeph/pkg/osdmap"
)

// Monitors that are recovered from an old state start a second history of maps. The data belongs to the history that
// the OSDs follow, so that history is the one that checkers and faults see:
//
//	followed    ──●──●──●──●──●─────────────●──●──▶
//	                    │ lost epochs       ▲ recovered from the OSDs
//	the log's           └──○──○──○ stale ───┘

// lostEpochs tracks the two histories.
type lostEpochs struct {
	followed    []core.State  // the states before the monitors were lost; nil while the log continues them
	recoveries  int           // how often the monitors have been started from another state
	recoveredAt time.Duration // when they last were
	highestLost osdmap.Epoch  // the highest epoch of any state that the log has dropped; clients may have to leave its map
	onContinue  func(common int)
}

// states returns the committed states whose maps the OSDs follow, oldest first.
func (c *Cluster) states() []core.State {
	if c.followed != nil {
		return c.followed
	}
	return c.log.states
}

// monitorState returns the newest state that the monitors have, even if it is stale.
func (c *Cluster) monitorState() *mon.State { return c.log.State().(*mon.State) }

// highestEpoch returns the highest epoch that monitors have issued in any history.
func (c *Cluster) highestEpoch() osdmap.Epoch { return max(c.highestLost, c.monitorState().Epoch()) }

// statesBefore returns the number of followed states that precede an epoch.
func (c *Cluster) statesBefore(e osdmap.Epoch) int {
	n, _ := slices.BinarySearchFunc(c.states(), e, func(s core.State, e osdmap.Epoch) int {
		return cmp.Compare(s.(*mon.State).Epoch(), e)
	})
	return n
}

// isFollowed reports whether a map belongs to the history that the OSDs follow.
func (c *Cluster) isFollowed(m *osdmap.Map) bool {
	at := c.statesBefore(m.Epoch())
	if at == len(c.states()) {
		return false
	}
	known, ok := c.states()[at].(*mon.State).MapAt(m.Epoch())
	return ok && bytes.Equal(must(known.Encode()), must(m.Encode()))
}

// continueHistory makes the log's history the followed one. The two have their first states in common, and no OSD has a
// map of the states that are dropped.
func (c *Cluster) continueHistory(common int) {
	c.followed, c.placementTable, c.splits = nil, nil, splits{onChild: c.splits.onChild}
	c.onContinue(common)
}

// storedMap returns the newest map on an OSD's disk, or nil if there is none.
func (n *Node) storedMap() *osdmap.Map {
	kept := must(osd.ReadKept(n.Store()))
	maps, err := mon.Rebuild(kept.FSID, []mon.Source{{Kept: kept}})
	if err != nil {
		return nil
	}
	return maps.Map()
}

// must returns a result that only a bug in the simulator or in a core can make fail.
func must[T any](v T, err error) T {
	if err != nil {
		panic("sim: " + err.Error())
	}
	return v
}
