package wire

import "zeph/pkg/osdmap"

// Messages between the OSDs of a PG, except sub-writes. They are one way and may be repeated. The receiver ignores those of another
// interval, round or run.

// PGHead is the beginning of every body between the OSDs of a PG. The message's header names the sender.
type PGHead struct {
	PG       PG           `cbor:"1,keyasint"`
	Interval osdmap.Epoch `cbor:"2,keyasint"`          // first epoch of the message's interval
	Round    uint64       `cbor:"3,keyasint,omitzero"` // of peering in that interval; 0: the message belongs to no round
	To       GID          `cbor:"4,keyasint,omitzero"` // the run that the message is for
}

// Head returns the body's head.
func (h *PGHead) Head() *PGHead { return h }

// PGMember is a member of an interval.
type PGMember struct {
	OSD   osdmap.OSDID `cbor:"1,keyasint"`
	Store osdmap.UUID  `cbor:"2,keyasint"` // an OSD with a new store is another member
	GID   GID          `cbor:"3,keyasint"` // the OSD's run in that interval
}

// PGInterval is a series of epochs in which a PG had the same members and settings.
type PGInterval struct {
	First   osdmap.Epoch   `cbor:"1,keyasint"`
	Last    osdmap.Epoch   `cbor:"2,keyasint,omitzero"` // 0: the interval goes on
	Up      []osdmap.OSDID `cbor:"3,keyasint,omitempty"`
	Acting  []PGMember     `cbor:"4,keyasint,omitempty"` // the OSDs that were up, the primary first
	Primary osdmap.OSDID   `cbor:"5,keyasint,omitzero"`  // of acting; has no meaning if acting is empty
	Size    uint32         `cbor:"6,keyasint,omitzero"`
	MinSize uint32         `cbor:"7,keyasint,omitzero"`
	Lease   uint64         `cbor:"8,keyasint,omitzero"`  // longest lease that its primary was granted, in microseconds
	Wrote   bool           `cbor:"9,keyasint,omitzero"`  // the PG may have accepted writes
	CutOff  bool           `cbor:"10,keyasint,omitzero"` // the osdmaps of its beginning were deleted
}

// PGInfo describes a copy of a PG and the history of the PG. The store keeps it as the PG's info.
type PGInfo struct {
	Epoch        osdmap.Epoch `cbor:"1,keyasint"`            // newest osdmap that the copy had processed when the info was written
	Created      osdmap.Epoch `cbor:"2,keyasint,omitzero"`   // epoch in which the pool was created
	LastUpdate   PGVersion    `cbor:"3,keyasint,omitzero"`   // newest entry of its log
	LogTail      PGVersion    `cbor:"4,keyasint,omitzero"`   // newest entry that was trimmed from its log
	LES          osdmap.Epoch `cbor:"5,keyasint,omitzero"`   // last_epoch_started: first epoch of the last interval in which the copy was activated
	HistoryLES   osdmap.Epoch `cbor:"6,keyasint,omitzero"`   // first epoch of the newest interval in which all members were activated, as far as is known
	LEC          osdmap.Epoch `cbor:"7,keyasint,omitzero"`   // last_epoch_clean: earlier intervals do not matter any more
	Incomplete   bool         `cbor:"8,keyasint,omitzero"`   // the copy is being backfilled
	Cursor       Cursor       `cbor:"9,keyasint,omitzero"`   // of backfill: objects up to here match the log
	Interval     PGInterval   `cbor:"10,keyasint"`           // current interval
	Past         []PGInterval `cbor:"11,keyasint,omitempty"` // intervals since last_epoch_clean, oldest first
	Cleared      osdmap.Epoch `cbor:"12,keyasint,omitzero"`  // intervals that ended before this are not in Past
	DupTail      PGVersion    `cbor:"13,keyasint,omitzero"`  // newest entry whose result is no longer kept
	Missing      uint64       `cbor:"14,keyasint,omitzero"`  // number of objects that are in the log and missing in the copy; only in messages
	PGNum        uint32       `cbor:"15,keyasint,omitzero"`  // pg_num of the pool
	Objects      uint64       `cbor:"16,keyasint,omitzero"`  // only in messages
	Bytes        uint64       `cbor:"17,keyasint,omitzero"`  // only in messages
	Scrubbed     uint64       `cbor:"18,keyasint,omitzero"`  // time of the last scrub, in milliseconds since 1970
	DeepScrubbed uint64       `cbor:"19,keyasint,omitzero"`  // time of the last deep scrub, in milliseconds since 1970
	Inconsistent uint64       `cbor:"20,keyasint,omitzero"`  // number of inconsistent objects in the last scrub
	BeingRemoved bool         `cbor:"21,keyasint,omitzero"`  // its objects are being deleted
	Damaged      bool         `cbor:"22,keyasint,omitzero"`  // the copy could not be read, and is being replaced: until then it does not count for past intervals
	Unsure       bool         `cbor:"23,keyasint,omitzero"`  // its store may have lost objects; only in messages
	Confirmed    uint64       `cbor:"24,keyasint,omitzero"`  // the store's count of unclean stops when peering last confirmed the log; only in the store
	Unconfirmed  bool         `cbor:"25,keyasint,omitzero"`  // its store has stopped uncleanly since, so its newest writes may be lost; only in messages
}

// PGBound is the time for which a run may still use a lease.
type PGBound struct {
	Holder PGMember `cbor:"1,keyasint"`
	Left   uint64   `cbor:"2,keyasint"` // in microseconds, from the time when this message is received
}

// PGObject identifies an object of a PG.
type PGObject struct {
	Hash      uint32 `cbor:"1,keyasint"`
	Namespace string `cbor:"2,keyasint,omitempty"`
	Name      string `cbor:"3,keyasint"`
}

// PGEntry is one entry of a PG's log.
type PGEntry struct {
	Version  PGVersion        `cbor:"1,keyasint"`
	Object   PGObject         `cbor:"2,keyasint"`
	Prior    PGVersion        `cbor:"3,keyasint,omitzero"` // version of the object before this write; zero: the object did not exist
	Delete   bool             `cbor:"4,keyasint,omitzero"` // the write removed the object
	Asker    Asker            `cbor:"5,keyasint"`
	Code     Code             `cbor:"6,keyasint,omitzero"` // result for the client; 0: success
	Modified osdmap.UnixMilli `cbor:"7,keyasint,omitzero"` // in milliseconds since 1970
}

// PGDup is the result of a request whose log entry was trimmed.
type PGDup struct {
	Asker    Asker            `cbor:"1,keyasint"`
	Version  PGVersion        `cbor:"2,keyasint"`
	Code     Code             `cbor:"3,keyasint,omitzero"`
	Modified osdmap.UnixMilli `cbor:"4,keyasint,omitzero"` // when the primary ordered the write, in milliseconds since 1970
}

// PGMissing is an object that a copy lacks.
type PGMissing struct {
	Object PGObject  `cbor:"1,keyasint"`
	Need   PGVersion `cbor:"2,keyasint"`           // version that the copy should have
	Delete bool      `cbor:"3,keyasint,omitzero"`  // the object should not exist
	Have   PGVersion `cbor:"4,keyasint,omitempty"` // version that the copy has, for people
}
