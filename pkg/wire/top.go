package wire

import "zeph/pkg/osdmap"

// Top summarizes an OSD's client operations and disk load in about one second. Each list is sorted with the busiest
// entry first, and is truncated so that the message fits into one report.
type Top struct {
	// End of the interval by the leader's clock, extrapolated from ReportTo.Clock; in milliseconds.
	Clock    uint64      `cbor:"1,keyasint"`
	Interval Millis      `cbor:"2,keyasint"` // length of the interval, in milliseconds; never 0
	Total    Load        `cbor:"3,keyasint"`
	Pools    []TopPool   `cbor:"4,keyasint,omitempty"` // at most 128
	PGs      []TopPG     `cbor:"5,keyasint,omitempty"` // at most 256
	Clients  []TopClient `cbor:"6,keyasint,omitempty"` // at most 64; the counts are lower bounds
	Objects  []TopObject `cbor:"7,keyasint,omitempty"` // at most 20; the counts are lower bounds

	// For how long the OSD's store had any request outstanding, and the sum of the times for which each one was, in
	// microseconds.
	DiskBusy uint64 `cbor:"8,keyasint,omitzero"`
	DiskWait uint64 `cbor:"9,keyasint,omitzero"`
}

// Load counts completed client operations.
type Load struct {
	Reads      uint64 `cbor:"1,keyasint,omitzero"` // includes listings
	Writes     uint64 `cbor:"2,keyasint,omitzero"`
	ReadBytes  uint64 `cbor:"3,keyasint,omitzero"`
	WriteBytes uint64 `cbor:"4,keyasint,omitzero"`
	Latency    uint64 `cbor:"5,keyasint,omitzero"` // sum over all operations, in microseconds
}

// TopPool is the load on a pool.
type TopPool struct {
	Pool osdmap.PoolID `cbor:"1,keyasint"`
	Load Load          `cbor:"2,keyasint"`
}

// TopPG is the load on a PG.
type TopPG struct {
	PG   PG   `cbor:"1,keyasint"`
	Load Load `cbor:"2,keyasint"`
}

// TopClient is the load that all clients with the same name put on a pool.
type TopClient struct {
	Client string        `cbor:"1,keyasint"`
	Pool   osdmap.PoolID `cbor:"2,keyasint"`
	Load   Load          `cbor:"3,keyasint"`
}

// TopObject is the load on an object. Operations on the chunks of a large object count toward that object.
type TopObject struct {
	PG        PG     `cbor:"1,keyasint"`
	Namespace string `cbor:"2,keyasint,omitempty"`
	Name      string `cbor:"3,keyasint"`
	// the client that sent the majority of the operations or, failing that, any that sent some
	Client string `cbor:"4,keyasint"`
	Load   Load   `cbor:"5,keyasint"`
	// PG holds one of the object's chunks, but not necessarily the object itself
	Chunk bool `cbor:"6,keyasint,omitzero"`
}

// ReportTo tells an OSD where to push its reports.
type ReportTo struct {
	Mon   string `cbor:"1,keyasint"` // the leader, such as mon.a
	Addr  string `cbor:"2,keyasint"` // the leader's reports endpoint
	Clock uint64 `cbor:"3,keyasint"` // the leader's monotonic clock, in milliseconds
}

// Reporting describes the state of an OSD's reporting, so that the leader can tell an idle OSD from one whose reports
// are being lost.
type Reporting struct {
	Enabled bool `cbor:"1,keyasint,omitzero"` // the OSD has learned where to push reports
	Active  bool `cbor:"2,keyasint,omitzero"` // the OSD pushed a report for the latest interval
}
