package wire

import "zeph/pkg/osdmap"

// PGPull requests a version of an object from another replica.
type PGPull struct {
	PGHead
	Object PGObject  `cbor:"5,keyasint"`
	Need   PGVersion `cbor:"6,keyasint"`
	Part   uint64    `cbor:"7,keyasint,omitzero"`  // number of the requested part
	Offset uint64    `cbor:"8,keyasint,omitzero"`  // offset of the part in the object's data
	Row    string    `cbor:"9,keyasint,omitempty"` // omap key at which the part starts
	// Urgent asks for a small part to be sent in the data class, where it does not queue behind other pushes.
	Urgent bool `cbor:"10,keyasint,omitzero"`
}

// PGPush sends one part of an object to a replica that is missing the object. The data travels in the message's bulk
// payload. Parts are sent in sequence, and the object is recovered once the last part is stored.
type PGPush struct {
	PGHead
	Object PGObject `cbor:"5,keyasint"`
	// Version is the object's version. The push is applied only if the replica is missing this version.
	Version  PGVersion        `cbor:"6,keyasint"`
	Batch    uint64           `cbor:"7,keyasint,omitzero"`   // backfill batch; 0: log-based recovery
	Delete   bool             `cbor:"8,keyasint,omitzero"`   // the object should not exist
	Part     uint64           `cbor:"9,keyasint,omitzero"`   // number of the part, from 0
	Offset   uint64           `cbor:"10,keyasint,omitzero"`  // offset of this part's data in the object
	Attrs    []Pair           `cbor:"11,keyasint,omitempty"` // attributes; only in part 0
	Rows     []Pair           `cbor:"12,keyasint,omitempty"` // omap entries
	Last     bool             `cbor:"13,keyasint,omitzero"`  // this is the last part
	Size     uint64           `cbor:"14,keyasint,omitzero"`  // object size, in bytes
	Modified osdmap.UnixMilli `cbor:"15,keyasint,omitzero"`  // in milliseconds since 1970
	NextRow  string           `cbor:"16,keyasint,omitempty"` // omap key at which the next part starts
	Absent   bool             `cbor:"17,keyasint,omitzero"`  // reply to a pull: this replica does not have that version
	Damaged  bool             `cbor:"18,keyasint,omitzero"`  // reply to a pull: this replica is corrupt
	Pulled   bool             `cbor:"19,keyasint,omitzero"`  // this is the reply to a pull
	Go       uint64           `cbor:"20,keyasint,omitzero"`  // attempt number; each new attempt restarts from part 0
	// Urgent is true if a client is waiting for the object. The receiver then applies a higher fullness limit than for
	// ordinary recovery.
	Urgent bool `cbor:"21,keyasint,omitzero"`
	// With Absent: the version that the replica has instead; zero: none. If Delete is also set, it is a later write that
	// has removed the replica's copy.
	Have PGVersion `cbor:"22,keyasint,omitzero"`
	// With Absent: a write before the needed version that has removed the replica's copy; zero: none is known.
	Removed PGVersion `cbor:"23,keyasint,omitzero"`
	// With Absent, if the replica has no copy: see PGInfo.RemovalTail.
	RemovalTail PGVersion `cbor:"30,keyasint,omitzero"`
	// With Absent: the replica has had the needed version, and its disk has lost it.
	Lost bool `cbor:"31,keyasint,omitzero"`
	// Probe asks whether the part has arrived, and carries no content. The replica treats it as a duplicate if the part
	// has, and otherwise replies with Resend. It is sent only to replicas that support it; see PGActivated.
	Probe bool `cbor:"50,keyasint,omitzero"`
}

// PGPushed acknowledges one part of a push once it is stored.
type PGPushed struct {
	PGHead
	Object  PGObject  `cbor:"5,keyasint"`
	Version PGVersion `cbor:"6,keyasint"`
	Batch   uint64    `cbor:"7,keyasint,omitzero"`
	Part    uint64    `cbor:"8,keyasint,omitzero"`
	Last    bool      `cbor:"9,keyasint,omitzero"` // the object is complete
	// Refused is true if the push was rejected, because the replica is not missing this version or the backfill batch
	// is not in progress.
	Refused bool   `cbor:"10,keyasint,omitzero"`
	NoRoom  bool   `cbor:"11,keyasint,omitzero"` // the store is too full
	Go      uint64 `cbor:"12,keyasint,omitzero"` // attempt number, echoed from the PGPush
	// Malformed is the reason why the push is invalid. Part is then the largest uint64, which matches no part.
	Malformed string `cbor:"19,keyasint,omitempty"`
	Resend    bool   `cbor:"50,keyasint,omitzero"` // reply to a probe: the part has not arrived
}

// PGBundle takes the place of many pulls, pushes or acknowledgements of whole objects that have no omap. The objects'
// data travels in the bulk payload, in order. It is sent only between replicas that support it; see PGActivated.
type PGBundle struct {
	PGHead
	Step    Bundling    `cbor:"5,keyasint"`
	Objects []PGBundled `cbor:"6,keyasint,omitempty"`
}

// MaxBundled is the maximum number of objects in a PGBundle, and of attributes in each of them.
const MaxBundled = 128

// Bundling is the kind of a PGBundle: the message to which each of its objects is equivalent.
type Bundling uint8

// The kinds of PGBundle.
const (
	BundlePull   Bundling = 1 // a PGPull of the first part
	BundlePulled Bundling = 2 // a PGPush that answers a pull
	BundlePush   Bundling = 3 // a PGPush from the primary
	BundlePushed Bundling = 4 // a PGPushed for an object that has been stored
)

// PGBundled is an object in a PGBundle. Its fields have the same meaning as in PGPush.
type PGBundled struct {
	Object   PGObject         `cbor:"1,keyasint"`
	Version  PGVersion        `cbor:"2,keyasint"`
	Batch    uint64           `cbor:"3,keyasint,omitzero"`
	Go       uint64           `cbor:"4,keyasint,omitzero"`
	Size     uint64           `cbor:"5,keyasint,omitzero"` // bytes that the object takes in the payload
	Modified osdmap.UnixMilli `cbor:"6,keyasint,omitzero"`
	Attrs    []Pair           `cbor:"7,keyasint,omitempty"`
}

// Reserving is the kind of a PGReserve message: a reservation request, grant, rejection, release or revocation.
type Reserving uint8

// The kinds of PGReserve message.
const (
	ReserveAsk     Reserving = 1 // requests or renews a reservation
	ReserveGrant   Reserving = 2
	ReserveRefuse  Reserving = 3 // the store is too full: try again later
	ReserveRelease Reserving = 4
	ReserveRevoke  Reserving = 5 // a more urgent PG has taken it over; only for a request that has a Priority
)

// String returns the name of the message kind.
func (r Reserving) String() string {
	switch r {
	case ReserveAsk:
		return "ask"
	case ReserveGrant:
		return "grant"
	case ReserveRefuse:
		return "refuse"
	case ReserveRelease:
		return "release"
	case ReserveRevoke:
		return "revoke"
	}
	return "unknown"
}

// PGReserve is a reservation request or its reply. A replica's OSD uses reservations to limit concurrent recoveries.
type PGReserve struct {
	PGHead
	Step     Reserving `cbor:"5,keyasint"`
	Backfill bool      `cbor:"6,keyasint,omitzero"` // for backfill rather than log-based recovery
	Scrub    bool      `cbor:"7,keyasint,omitzero"` // for a scrub
	// Priority is higher for a PG that is closer to losing data. It is 0 for a scrub.
	Priority uint8 `cbor:"8,keyasint,omitzero"`
}

// PGScan requests a listing of a backfill target's objects in one batch.
type PGScan struct {
	PGHead
	Batch uint64 `cbor:"5,keyasint"` // batch number; this message starts the batch
	From  Cursor `cbor:"6,keyasint,omitzero"`
	To    Cursor `cbor:"7,keyasint,omitzero"`
	End   bool   `cbor:"8,keyasint,omitzero"` // scan to the end of the PG, ignoring To
}

// PGScanned is the reply to a PGScan.
type PGScanned struct {
	PGHead
	Batch   uint64      `cbor:"5,keyasint"`
	Objects []PGScanObj `cbor:"6,keyasint,omitempty"`
	NoRoom  bool        `cbor:"7,keyasint,omitzero"`  // the store is too full
	Upto    Cursor      `cbor:"8,keyasint,omitzero"`  // the last listed object
	More    bool        `cbor:"9,keyasint,omitzero"`  // the batch has more objects after Upto
	From    Cursor      `cbor:"10,keyasint,omitzero"` // start of the scanned range, echoed from the PGScan
	// Count is set if the scan extends to the end of the PG.
	Count PGCount `cbor:"52,keyasint,omitzero"`
}

// PGScanObj is an object in a scan.
type PGScanObj struct {
	Object  PGObject  `cbor:"1,keyasint"`
	Version PGVersion `cbor:"2,keyasint,omitzero"`
	Size    uint64    `cbor:"3,keyasint,omitzero"`
	Shard   uint8     `cbor:"4,keyasint,omitzero"` // shard number stored with the object; 0 in a replicated pool
}

// PGCursor advances a target's backfill cursor once the target has stored every object in a batch.
type PGCursor struct {
	PGHead
	Batch uint64 `cbor:"5,keyasint"`
	To    Cursor `cbor:"6,keyasint,omitzero"`
	Done  bool   `cbor:"7,keyasint,omitzero"` // backfill has finished, so the replica is complete
	// Unfound lists the objects of the batch that an erasure-coded PG could not decode. The target is missing them.
	Unfound *PGUnfound `cbor:"8,keyasint,omitempty"`
	// Recount is set if the backfill starts over, and tells the target to recount its objects.
	Recount bool `cbor:"52,keyasint,omitzero"`
}

// PGUnfound is a list of unfound objects.
type PGUnfound struct {
	Objects []PGMissing `cbor:"1,keyasint"`
}

// PGCursorAck confirms that the target has stored the new cursor.
type PGCursorAck struct {
	PGHead
	Batch uint64 `cbor:"5,keyasint"`
	To    Cursor `cbor:"6,keyasint,omitzero"`
	Done  bool   `cbor:"7,keyasint,omitzero"`
}
