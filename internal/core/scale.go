package core

import "zeph/pkg/osdmap"

// MaxSmallCluster is the number of OSDs up to which each one can afford to ping all of its peers, and to repeat its
// requests at a fixed rate. Larger clusters bound that work (protocol 15.17).
const MaxSmallCluster = 12

// IsLarge reports whether a map has more than MaxSmallCluster OSDs, whether they are up or down.
func IsLarge(m *osdmap.Map) bool {
	n := 0
	for range m.OSDs() {
		if n++; n > MaxSmallCluster {
			return true
		}
	}
	return false
}

// MaxHeard is the number of responsive peers that a beacon lists, not counting slow ones. A shorter list is complete.
const MaxHeard = 16
