package osdmap

import "zeph/pkg/crush"

// Change turns the map of epoch Base into the map of epoch Base+1. To create a Change, call Map.Next and set the fields
// that should change, then pass the result to Apply. Do not modify Change.Crush afterwards, because the new map shares
// it.
type Change struct {
	Base     Epoch // epoch of the map that the Change applies to
	FSID     UUID  // id of the cluster
	Modified UnixMilli

	Crush  *crush.Map // the new CRUSH map, or nil if unchanged
	MaxOSD *int32     // nil if unchanged

	Pools        []Pool   // new pools, and the complete new state of changed pools; in any order
	RemovedPools []PoolID // also removes the upmaps, pg_temps and primary_temps of their PGs
	OSDs         map[OSDID]OSDChange

	// Edits to the per-PG mapping tables. If a pool's pg_num increases, each new PG inherits its parent's entries,
	// unless the Change has an entry for the new PG. Edits to a parent's entries are applied first, so the new PG
	// inherits the edited values.
	Upmap       map[PGID][]OSDID // in Upmap, UpmapItems and PGTemp, an empty list removes the entry
	UpmapItems  map[PGID][]UpmapItem
	PGTemp      map[PGID][]OSDID
	PrimaryTemp map[PGID]OSDID // NoOSD removes the entry

	UpmapPrimary map[PGID]OSDID // NoOSD removes the entry; other values need FeatureUpmapPrimaries

	SetFlags   Flags
	ClearFlags Flags
	Ratios     *Ratios // nil if unchanged

	Require Features // client features to add to Map.Requires

	NewSnaps     []Snap // At most one per pool. Each has the new epoch as its id. Requires FeatureSnapshots.
	RemovedSnaps []Snap
}

// OSDChange describes what happens to one OSD in one epoch. A single Change cannot mark an OSD both down and up,
// because the map records only the epochs of those events (down_at and up_from), so their order would be ambiguous.
type OSDChange struct {
	Create  bool `cbor:"1,keyasint,omitzero"` // creates the OSD, initially down and out
	Remove  bool `cbor:"2,keyasint,omitzero"` // the OSD is removed; it must be down
	Destroy bool `cbor:"3,keyasint,omitzero"` // the OSD's store is gone; its id is kept for a new store
	Lost    bool `cbor:"4,keyasint,omitzero"` // the OSD's data is declared lost, so PGs stop waiting for it
	Down    bool `cbor:"5,keyasint,omitzero"`
	Goodbye bool `cbor:"6,keyasint,omitzero"` // the OSD is marked down after announcing a graceful shutdown
	AutoOut bool `cbor:"7,keyasint,omitzero"` // sets the weight to 0, saving the old one in OldWeight

	Up              *Boot         `cbor:"8,keyasint,omitempty"`
	Weight          *crush.Weight `cbor:"9,keyasint,omitempty"`
	PrimaryAffinity *crush.Weight `cbor:"10,keyasint,omitempty"`
	UpThru          Epoch         `cbor:"11,keyasint,omitzero"` // 0 if unchanged
}

// Boot describes the incarnation of an OSD that is coming up.
type Boot struct {
	GID   uint64 `cbor:"1,keyasint"` // identifies the incarnation; never reused
	Store UUID   `cbor:"2,keyasint"`
	Addrs []Addr `cbor:"3,keyasint"` // in any order
}

// Next returns an empty Change for the map, with all its Go maps allocated.
func (m *Map) Next(modified UnixMilli) *Change {
	return &Change{
		Base:        m.epoch,
		FSID:        m.fsid,
		Modified:    modified,
		OSDs:        make(map[OSDID]OSDChange),
		Upmap:       make(map[PGID][]OSDID),
		UpmapItems:  make(map[PGID][]UpmapItem),
		PGTemp:      make(map[PGID][]OSDID),
		PrimaryTemp: make(map[PGID]OSDID),

		UpmapPrimary: make(map[PGID]OSDID),
	}
}

// Epoch returns the epoch of the map that the Change produces.
func (c *Change) Epoch() Epoch { return c.Base + 1 }
