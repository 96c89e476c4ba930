package placement

import (
	"zeph/pkg/osdmap"
)

// Unreached returns the OSDs that are marked in but that no pool's rule can choose, either because they are outside
// every subtree that a rule takes or because their CRUSH weight is 0.
func Unreached(m *osdmap.Map) []osdmap.OSDID {
	if m.Crush() == nil {
		return nil
	}
	reached := make(map[osdmap.OSDID]bool)
	for pool := range m.Pools() {
		nodes, err := Nodes(m.Crush(), pool.Rule)
		if err != nil {
			continue
		}
		for _, n := range nodes {
			reached[osdmap.OSDID(n.ID)] = true
		}
	}
	var unreached []osdmap.OSDID
	for id := range m.OSDs() {
		if m.IsIn(id) && !reached[id] {
			unreached = append(unreached, id)
		}
	}
	return unreached
}
