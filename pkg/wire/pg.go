package wire

import "zeph/pkg/osdmap"

// This file defines the messages between the OSDs of a PG, other than sub-writes. They are one-way and may be delivered
// more than once. The receiver ignores a message that belongs to another interval, peering round or OSD incarnation.

// PGHead is the common prefix of all bodies that the OSDs of a PG exchange. The message's header names the sender.
type PGHead struct {
	PG       PG           `cbor:"1,keyasint"`
	Interval osdmap.Epoch `cbor:"2,keyasint"`          // first epoch of the message's interval
	Round    uint64       `cbor:"3,keyasint,omitzero"` // peering round within that interval; 0: none
	To       GID          `cbor:"4,keyasint,omitzero"` // incarnation that the message is for
}

// Head returns h, which gives access to the PGHead of any message body that embeds one.
func (h *PGHead) Head() *PGHead { return h }

// PGMember is a member of an interval.
type PGMember struct {
	OSD   osdmap.OSDID `cbor:"1,keyasint"`
	Store osdmap.UUID  `cbor:"2,keyasint"` // an OSD with a new store is a different member
	GID   GID          `cbor:"3,keyasint"` // the OSD's incarnation in that interval
}

// PGInterval is a range of consecutive epochs during which a PG's members and settings did not change.
type PGInterval struct {
	First   osdmap.Epoch   `cbor:"1,keyasint"`
	Last    osdmap.Epoch   `cbor:"2,keyasint,omitzero"` // 0: the interval is still open
	Up      []osdmap.OSDID `cbor:"3,keyasint,omitempty"`
	Acting  []PGMember     `cbor:"4,keyasint,omitempty"` // acting OSDs that were up, with the primary first
	Primary osdmap.OSDID   `cbor:"5,keyasint,omitzero"`  // acting primary; meaningless if Acting is empty
	Size    uint32         `cbor:"6,keyasint,omitzero"`
	MinSize uint32         `cbor:"7,keyasint,omitzero"`
	// longest read lease granted to the interval's primary, in microseconds; 0 once that primary has shut down
	Lease  uint64 `cbor:"8,keyasint,omitzero"`
	Wrote  bool   `cbor:"9,keyasint,omitzero"`  // the PG may have accepted writes
	CutOff bool   `cbor:"10,keyasint,omitzero"` // the osdmaps for the start of the interval have been trimmed
}

// PGInfo describes one replica of a PG and the PG's history. It is persisted in the store as the PG's info record.
type PGInfo struct {
	// Newest osdmap that the replica had processed when the info was written.
	Epoch      osdmap.Epoch `cbor:"1,keyasint"`
	Created    osdmap.Epoch `cbor:"2,keyasint,omitzero"` // epoch in which the pool was created
	LastUpdate PGVersion    `cbor:"3,keyasint,omitzero"` // version of the newest entry in the replica's log
	LogTail    PGVersion    `cbor:"4,keyasint,omitzero"` // version of the newest entry trimmed from the replica's log
	// First epoch of the last interval in which this replica was activated (last_epoch_started).
	LES osdmap.Epoch `cbor:"5,keyasint,omitzero"`
	// First epoch of the last interval in which all members are known to have activated.
	HistoryLES osdmap.Epoch `cbor:"6,keyasint,omitzero"`
	// last_epoch_clean: peering ignores intervals before this epoch
	LEC        osdmap.Epoch `cbor:"7,keyasint,omitzero"`
	Incomplete bool         `cbor:"8,keyasint,omitzero"`   // the replica is being backfilled
	Cursor     Cursor       `cbor:"9,keyasint,omitzero"`   // backfill cursor: objects up to here match the log
	Interval   PGInterval   `cbor:"10,keyasint"`           // current interval
	Past       []PGInterval `cbor:"11,keyasint,omitempty"` // intervals since last_epoch_clean, oldest first
	Cleared    osdmap.Epoch `cbor:"12,keyasint,omitzero"`  // Past omits intervals that ended before this epoch
	// DupTail is the version of the newest write whose result is no longer kept for duplicate detection.
	DupTail PGVersion `cbor:"13,keyasint,omitzero"`
	// Missing is the number of objects that appear in the log but are missing from this replica. It is set only in
	// messages.
	Missing      uint64 `cbor:"14,keyasint,omitzero"`
	PGNum        uint32 `cbor:"15,keyasint,omitzero"` // the pg_num from which the replica's hash range is computed
	Objects      uint64 `cbor:"16,keyasint,omitzero"` // number of objects; set only in messages
	Bytes        uint64 `cbor:"17,keyasint,omitzero"` // total size of the objects; set only in messages
	Scrubbed     uint64 `cbor:"18,keyasint,omitzero"` // time of the last scrub, in milliseconds since 1970
	DeepScrubbed uint64 `cbor:"19,keyasint,omitzero"` // time of the last deep scrub, in milliseconds since 1970
	Inconsistent uint64 `cbor:"20,keyasint,omitzero"` // number of inconsistent objects in the last scrub
	BeingRemoved bool   `cbor:"21,keyasint,omitzero"` // the replica's objects are being deleted
	// The replica was unreadable; until it is rebuilt, peering does not count it as a survivor of past intervals.
	Damaged bool `cbor:"22,keyasint,omitzero"`
	Unsure  bool `cbor:"23,keyasint,omitzero"` // the replica's store may have lost objects; set only in messages
	// Confirmed is the value of the store's unclean-stop counter when peering last confirmed that this replica's log
	// had lost no writes. It is persisted but never sent.
	Confirmed   uint64 `cbor:"24,keyasint,omitzero"`
	Unconfirmed bool   `cbor:"25,keyasint,omitzero"` // an unclean stop may have lost the log's newest writes; only in messages
	// The replica is missing only objects whose writes were interrupted by an interval change. Set only in messages.
	Interrupted bool `cbor:"26,keyasint,omitzero"`
	// Shard is the replica's shard number in an erasure-coded pool, from 1 to k+m; 0: none.
	Shard uint8 `cbor:"27,keyasint,omitzero"`
	// Settled is the newest version that no peering can undo, as far as this replica knows. Erasure-coded pools only.
	Settled PGVersion `cbor:"28,keyasint,omitzero"`
	// Adopted is true if peering extended this shard's log with unsettled entries, and the PG has not served since.
	Adopted bool      `cbor:"29,keyasint,omitzero"`
	OwnHead PGVersion `cbor:"30,keyasint,omitzero"` // if Adopted: where the log ended before it was extended
	// Held is the version up to which this shard has the data of every unsettled write. Set only in messages.
	Held PGVersion `cbor:"31,keyasint,omitzero"`
	// WholeLES is the LES that an incomplete replica had when its backfill started, if it had every object then.
	// It is 1 if the replica had never been activated.
	WholeLES osdmap.Epoch `cbor:"32,keyasint,omitzero"`
	// RevertTail is like DupTail, for the entries that gave up an unfound version.
	RevertTail PGVersion `cbor:"33,keyasint,omitzero"`
	// Removals holds the tombstones of the last removals that have left the log through a rollback or a backfill. It is
	// not set in messages.
	Removals []PGRemoval `cbor:"34,keyasint,omitempty"`
	// WholeAt is the LastUpdate at which the replica last started an interval with every object.
	WholeAt PGVersion `cbor:"35,keyasint,omitzero"`
	// RemovalTail is the version after which Removals has every tombstone. Zero means that this is unknown: releases up
	// to 0.4 drop the field when they store the info. It is not set in messages.
	RemovalTail PGVersion `cbor:"36,keyasint,omitzero"`
	// ScrubLead and DeepLead are how many milliseconds Scrubbed and DeepScrubbed, which never decrease, were ahead of
	// the clock at those scrubs. Releases up to 0.5 drop them, and Born.
	ScrubLead uint64 `cbor:"45,keyasint,omitzero"`
	DeepLead  uint64 `cbor:"46,keyasint,omitzero"`
	// Born stands in for the time of a scrub that has yet to run. It is when the PG was first stored without a deep
	// scrub, in milliseconds since 1970.
	Born uint64 `cbor:"47,keyasint,omitzero"`
	// Audit is dropped by releases up to 0.7 when they store the info.
	Audit PGAudit `cbor:"52,keyasint,omitzero"`

	// LogShare is the memory that the OSD has for this PG's log, in bytes; 0: no limit. It is sent, but not stored.
	LogShare uint64 `cbor:"70,keyasint,omitzero"`
	// Disjoint is true if the replica has found, since it was last activated, that its log has no entry in common with
	// the authoritative one. It is sent, but not stored.
	Disjoint bool `cbor:"71,keyasint,omitzero"`
}

// PGRemoval records that a replica has removed an object.
type PGRemoval struct {
	Name    uint64    `cbor:"1,keyasint"` // XXH64 of the object's namespace, a zero byte and its name
	Version PGVersion `cbor:"2,keyasint"`
}

// PGBound is an upper bound on how much longer an OSD incarnation may hold a read lease.
type PGBound struct {
	Holder PGMember `cbor:"1,keyasint"`
	Left   uint64   `cbor:"2,keyasint"` // in microseconds, counted from receipt of this message
}

// PGObject identifies an object of a PG.
type PGObject struct {
	Hash      uint32    `cbor:"1,keyasint"`
	Namespace string    `cbor:"2,keyasint,omitempty"`
	Name      string    `cbor:"3,keyasint"`
	Clone     PGVersion `cbor:"4,keyasint,omitzero"` // the version that a clone preserves; zero: the object itself
}

// PGEntry is one entry of a PG's log.
type PGEntry struct {
	Version  PGVersion        `cbor:"1,keyasint"`
	Object   PGObject         `cbor:"2,keyasint"`          // empty: a placeholder for entries removed by a split
	Prior    PGVersion        `cbor:"3,keyasint,omitzero"` // version of the object before this write; zero: the object did not exist
	Delete   bool             `cbor:"4,keyasint,omitzero"` // the write removed the object
	Asker    Asker            `cbor:"5,keyasint"`
	Code     Code             `cbor:"6,keyasint,omitzero"` // result for the client; 0: success
	Modified osdmap.UnixMilli `cbor:"7,keyasint,omitzero"` // in milliseconds since 1970
	Settled  PGVersion        `cbor:"8,keyasint,omitzero"` // erasure-coded pools: the settled version at this write
}

// PGDup is the result of a request whose log entry was trimmed.
type PGDup struct {
	Asker    Asker            `cbor:"1,keyasint"`
	Version  PGVersion        `cbor:"2,keyasint"`
	Code     Code             `cbor:"3,keyasint,omitzero"`
	Modified osdmap.UnixMilli `cbor:"4,keyasint,omitzero"` // when the primary ordered the write, in milliseconds since 1970
	// object hash, which assigns the result to a PG after a split; 0: unknown
	Hash uint32 `cbor:"5,keyasint,omitzero"`
}

// PGMissing is an object that a replica is missing.
type PGMissing struct {
	Object PGObject  `cbor:"1,keyasint"`
	Need   PGVersion `cbor:"2,keyasint"`           // version that the replica should have
	Delete bool      `cbor:"3,keyasint,omitzero"`  // the object should not exist
	Have   PGVersion `cbor:"4,keyasint,omitempty"` // version before Need, if known; see also 5.17
	// The stored object may already be correct, because a write to this shard was undone. This flag is persisted but
	// never sent.
	Unchecked bool `cbor:"5,keyasint,omitzero"`
}
