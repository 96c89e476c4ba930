package wire

import "zeph/pkg/osdmap"

// PGQuery requests a replica's info or log.
type PGQuery struct {
	PGHead
	Log   bool      `cbor:"5,keyasint,omitzero"` // also request the log
	After PGVersion `cbor:"6,keyasint,omitzero"` // requests log entries after this version
	K     uint8     `cbor:"7,keyasint,omitzero"` // number of data shards; 0: a replicated pool
}

// PGNotify carries a replica's info, in reply to a PGQuery. Stray replicas also send it unsolicited, with Round set to
// 0.
type PGNotify struct {
	PGHead
	Info   PGInfo    `cbor:"5,keyasint"`
	None   bool      `cbor:"6,keyasint,omitzero"` // the OSD has no replica
	Bounds []PGBound `cbor:"7,keyasint,omitempty"`
	K      uint8     `cbor:"8,keyasint,omitzero"` // as in PGQuery

	// Paged is always true, because a primary of release 0.13 ignores an OSD that leaves it out.
	Paged bool `cbor:"20,keyasint,omitzero"`
	// Failed is true if the store has rejected one of the replica's transactions. The replica is then down until its
	// OSD restarts.
	Failed bool `cbor:"21,keyasint,omitzero"`
}

// PGLog carries a replica's log, in reply to a query.
type PGLog struct {
	PGHead
	Info    PGInfo    `cbor:"5,keyasint"`
	Entries []PGEntry `cbor:"6,keyasint,omitempty"` // oldest first
	Dups    []PGDup   `cbor:"7,keyasint,omitempty"` // oldest first
	More    bool      `cbor:"8,keyasint,omitzero"`  // there are more entries: send another query
}

// PGActivate activates a replica for an interval, replacing its log with the authoritative one.
type PGActivate struct {
	PGHead
	Info    PGInfo    `cbor:"5,keyasint"`           // info of the authoritative replica
	Since   PGVersion `cbor:"6,keyasint,omitzero"`  // the version that precedes the first of Entries
	Entries []PGEntry `cbor:"7,keyasint,omitempty"` // oldest first
	// Dups holds the results of writes that were trimmed from the log. It is sent to a replica that is backfilled from
	// scratch.
	Dups []PGDup `cbor:"8,keyasint,omitempty"`
	// Restart tells the replica that it must be backfilled from scratch, because its log ends before Entries starts.
	Restart bool      `cbor:"9,keyasint,omitzero"`
	Target  bool      `cbor:"10,keyasint,omitzero"`  // the replica is a backfill target outside the acting set
	Bounds  []PGBound `cbor:"11,keyasint,omitempty"` // time limits on read leases from earlier intervals
	Lease   PGLease   `cbor:"12,keyasint,omitempty"` // the interval's first lease request
	// Full is true if Entries is the whole log, in which case the replica must find the last common entry itself.
	Full  bool  `cbor:"13,keyasint,omitzero"`
	Shard uint8 `cbor:"14,keyasint,omitzero"` // the replica's shard number in an erasure-coded pool

	// Number identifies the activation within its round. If it is not 0, the primary accepts a reply in pages.
	Number uint64 `cbor:"20,keyasint,omitzero"`
	Skip   uint64 `cbor:"21,keyasint,omitzero"` // how many entries and then results precede this page
	More   bool   `cbor:"22,keyasint,omitzero"` // this page is not the last
	// MissingAfter requests the page of the replica's missing set that follows this object.
	MissingAfter PGObject `cbor:"23,keyasint,omitzero"`
}

// PGActivated acknowledges a PGActivate once the replica has stored the change.
type PGActivated struct {
	PGHead
	Info    PGInfo      `cbor:"5,keyasint"`
	Missing []PGMissing `cbor:"6,keyasint,omitempty"`
	Apart   bool        `cbor:"7,keyasint,omitzero"`  // the logs have no entry in common, so nothing was changed
	Bounds  []PGBound   `cbor:"8,keyasint,omitempty"` // time limits on read leases from earlier intervals
	Lease   PGLease     `cbor:"9,keyasint,omitempty"` // acknowledges the first lease request
	Used    uint64      `cbor:"10,keyasint,omitzero"` // bytes in use on the sender's store
	Size    uint64      `cbor:"11,keyasint,omitzero"` // size of the store in bytes
	Coming  uint64      `cbor:"12,keyasint,omitzero"` // bytes of writes in flight to the store, not included in Used
	// Sender's clock when it sampled the store usage, in microseconds; newer samples supersede older ones.
	At      uint64 `cbor:"13,keyasint,omitzero"`
	Spare   uint64 `cbor:"15,keyasint,omitzero"` // bytes of disk space left for copying omaps to clones; 0: no limit
	Bundles bool   `cbor:"16,keyasint,omitzero"` // the replica accepts PGBundle messages

	// If Received is not 0, the replica is not activated yet. It has that many entries and results of the activation
	// with the given Number, and requests the next page.
	Received uint64 `cbor:"20,keyasint,omitzero"`
	Number   uint64 `cbor:"21,keyasint,omitzero"`

	MissingAfter PGObject `cbor:"22,keyasint,omitzero"` // as in the request
	More         bool     `cbor:"23,keyasint,omitzero"` // Missing is not the last page

	Probes bool `cbor:"50,keyasint,omitzero"` // the replica understands PGPush.Probe
	// Describes is always true, because a primary of release 0.13 ignores an OSD that leaves it out.
	Describes bool `cbor:"51,keyasint,omitzero"`

	// These flags are no longer set or read, because every supported release can do what they announced. They keep their
	// numbers from being reused.
	Extended   bool `cbor:"14,keyasint,omitzero"`
	Keeps      bool `cbor:"17,keyasint,omitzero"`
	Restores   bool `cbor:"30,keyasint,omitzero"`
	FullLimits bool `cbor:"41,keyasint,omitzero"`
	StandsIn   bool `cbor:"70,keyasint,omitzero"`
	Replaces   bool `cbor:"80,keyasint,omitzero"`
}

// PGLeases batches the lease requests and acknowledgments of many PGs between two OSDs. It also reports how full the
// sender's store is, so it is sent even without leases: every second if the usage has changed, and otherwise every five
// seconds.
type PGLeases struct {
	To     GID       `cbor:"1,keyasint"`
	Leases []PGLease `cbor:"2,keyasint,omitempty"`
	Used   uint64    `cbor:"3,keyasint,omitzero"` // bytes in use on the sender's store
	Size   uint64    `cbor:"4,keyasint,omitzero"` // size of the sender's store in bytes
	Coming uint64    `cbor:"5,keyasint,omitzero"` // bytes of writes in flight to the store, not included in Used
	// Sender's clock when it sampled the store usage, in microseconds; newer samples supersede older ones.
	At    uint64 `cbor:"6,keyasint,omitzero"`
	Spare uint64 `cbor:"7,keyasint,omitzero"` // bytes of disk space left for copying omaps to clones; 0: no limit
	// How much of each second the sender's clients have to themselves, in milliseconds; 0: it has no clients.
	Turn Millis `cbor:"8,keyasint,omitzero"`
}

// PGLease is a primary's request for a read lease of a given duration, or a replica's acknowledgment of that request.
type PGLease struct {
	PG       PG           `cbor:"1,keyasint"`
	Interval osdmap.Epoch `cbor:"2,keyasint"`
	Round    uint64       `cbor:"3,keyasint,omitzero"` // peering round
	Number   uint64       `cbor:"4,keyasint,omitzero"` // lease number within that interval; 0: no lease
	// Lease duration in microseconds, counted from when the primary sent the request.
	Length uint64 `cbor:"5,keyasint,omitzero"`
	Ack    bool   `cbor:"6,keyasint,omitzero"` // this is the replica's acknowledgment
}

// PGHistory carries a PG's peering and scrub history from the primary to the replicas.
type PGHistory struct {
	PGHead
	HistoryLES osdmap.Epoch `cbor:"5,keyasint,omitzero"`
	LEC        osdmap.Epoch `cbor:"6,keyasint,omitzero"`
	Cleared    osdmap.Epoch `cbor:"7,keyasint,omitzero"` // intervals that ended before this epoch may be forgotten

	Scrubbed     uint64 `cbor:"8,keyasint,omitzero"`  // time of the last scrub, in milliseconds since 1970
	DeepScrubbed uint64 `cbor:"9,keyasint,omitzero"`  // time of the last deep scrub, in milliseconds since 1970
	Inconsistent uint64 `cbor:"10,keyasint,omitzero"` // number of inconsistent objects

	Settled PGVersion `cbor:"11,keyasint,omitzero"` // as in SubWrite; used when no later write carries it

	ScrubLead uint64 `cbor:"15,keyasint,omitzero"` // as in PGInfo
	DeepLead  uint64 `cbor:"16,keyasint,omitzero"`

	Audited bool `cbor:"52,keyasint,omitzero"` // an audit has covered the recipient's replica; see PGAudit

	Trim PGVersion `cbor:"70,keyasint,omitzero"` // as in SubWrite; used when no write carries it
}

// PGHistoryAck acknowledges that a replica has stored a PGHistory.
type PGHistoryAck struct {
	PGHead
	HistoryLES osdmap.Epoch `cbor:"5,keyasint,omitzero"`
	LEC        osdmap.Epoch `cbor:"6,keyasint,omitzero"`
	Cleared    osdmap.Epoch `cbor:"7,keyasint,omitzero"`

	Scrubbed     uint64 `cbor:"8,keyasint,omitzero"`
	DeepScrubbed uint64 `cbor:"9,keyasint,omitzero"`

	Settled PGVersion `cbor:"10,keyasint,omitzero"`
	Trim    PGVersion `cbor:"70,keyasint,omitzero"` // zero until the log has been trimmed that far
}

// PGRemove tells a stray replica that it is no longer needed and may be deleted.
type PGRemove struct {
	PGHead
	Audited bool `cbor:"52,keyasint,omitzero"` // as in PGHistory
}
