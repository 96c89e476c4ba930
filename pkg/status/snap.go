package status

import "zeph/pkg/osdmap"

// Snap is a snapshot of a pool.
type Snap struct {
	Pool    string           `json:"pool"`
	ID      osdmap.Epoch     `json:"id"` // the epoch that created the snapshot
	Name    string           `json:"name"`
	Created osdmap.UnixMilli `json:"created_ms"`
	// Incomplete is set by "snap ls" if the snapshot has lost objects that were unfound and were given up.
	Incomplete bool `json:"incomplete,omitempty"`
}

// Snaps is the reply to "snap ls". The snapshots are ordered by pool, and then oldest first.
type Snaps struct {
	Snaps []Snap `json:"snapshots"`
	Doubt string `json:"doubt,omitempty"` // as in Pools
}

// SnapPending is the reply to "snap pending".
type SnapPending struct {
	Snap
	// PGs lists the PGs that are not yet known to be active with a map that includes the snapshot. Once the list is
	// empty, no subsequent write can appear in the snapshot.
	PGs []string `json:"pgs"`
}
