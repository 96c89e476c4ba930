package wire

import (
	"slices"

	"zeph/pkg/osdmap"
)

// Messages from OSDs to monitors. An OSD may send them to any monitor, and a monitor that does not lead forwards them. So the bodies name
// the sender.

// Boot requests that an OSD is marked up. The answer is sent once an osdmap shows that.
type Boot struct {
	OSD      osdmap.OSDID  `cbor:"1,keyasint"`
	GID      GID           `cbor:"2,keyasint"`            // of this run, which the OSD has stored before
	Store    osdmap.UUID   `cbor:"3,keyasint"`            // drawn by mkfs
	GIDs     []GID         `cbor:"4,keyasint,omitempty"`  // all gids since the last one that was seen in an osdmap, which is included; of a moved store: only that one and this run's
	Addrs    []osdmap.Addr `cbor:"5,keyasint"`            // its endpoints
	Location []string      `cbor:"6,keyasint,omitempty"`  // in the CRUSH map, as type=name; empty: unchanged
	Weight   uint32        `cbor:"7,keyasint,omitzero"`   // CRUSH weight in 16.16 fixed point; only used if the OSD is new in the CRUSH map
	Class    string        `cbor:"8,keyasint,omitzero"`   // device class; only used if the OSD is new in the CRUSH map
	Size     uint64        `cbor:"9,keyasint,omitzero"`   // of its store, in bytes
	Epoch    osdmap.Epoch  `cbor:"10,keyasint,omitzero"`  // of its newest map
	Software string        `cbor:"11,keyasint,omitempty"` // name and version
	Host     string        `cbor:"12,keyasint,omitempty"` // for people
	Waits    string        `cbor:"13,keyasint,omitempty"` // the OSD does not request to be up yet, for this reason; for people

	ZeroWeight bool `cbor:"14,keyasint,omitzero"` // a new OSD gets the CRUSH weight 0, whatever Weight and Size are
}

// Done is the answer to requests that change the osdmap.
type Done struct {
	Epoch osdmap.Epoch `cbor:"1,keyasint,omitzero"` // first epoch that shows the change
}

// UpThru requests that the osdmap records the OSD as up at least until the first epoch of an interval.
type UpThru struct {
	OSD  osdmap.OSDID `cbor:"1,keyasint"`
	GID  GID          `cbor:"2,keyasint"`
	Want osdmap.Epoch `cbor:"3,keyasint"`
}

// Reason is the reason for which an OSD reports another.
type Reason uint8

// The reasons.
const (
	Silent     Reason = 1 // no answer to pings
	Refused    Reason = 2 // two of its ports refuse connections
	NoProgress Reason = 3 // the OSD answers, but its loop or its disk hangs
	Blocked    Reason = 4 // the OSD answers pings, but no messages of another class get through; the report names the class
)

// String returns the reason's name.
func (r Reason) String() string {
	switch r {
	case Silent:
		return "silent"
	case Refused:
		return "connection refused"
	case NoProgress:
		return "no progress"
	case Blocked:
		return "blocked"
	}
	return "unknown reason"
}

// Failure reports that an OSD cannot be reached, or withdraws such a report.
type Failure struct {
	OSD       osdmap.OSDID `cbor:"1,keyasint"` // the reporter
	GID       GID          `cbor:"2,keyasint"`
	Target    osdmap.OSDID `cbor:"3,keyasint"`
	TargetGID GID          `cbor:"4,keyasint"`
	Reason    Reason       `cbor:"5,keyasint,omitzero"`
	For       Millis       `cbor:"6,keyasint,omitzero"` // duration so far, in milliseconds
	Withdraw  bool         `cbor:"7,keyasint,omitzero"` // the target is well again
	Class     Class        `cbor:"8,keyasint,omitzero"` // the blocked class
}

// CutOff reports that a client has operations for an OSD that is up, and cannot reach it. The client repeats the report as long as that is so.
type CutOff struct {
	OSD osdmap.OSDID `cbor:"1,keyasint"`
	GID GID          `cbor:"2,keyasint"`
	For Millis       `cbor:"3,keyasint"` // duration so far, in milliseconds
}

// Goodbye reports that an OSD has stopped serving, and uses none of its leases any more.
type Goodbye struct {
	OSD osdmap.OSDID `cbor:"1,keyasint"`
	GID GID          `cbor:"2,keyasint"`
}

// PGTemp requests that other OSDs serve some PGs for a while, or that this ends.
type PGTemp struct {
	OSD  osdmap.OSDID `cbor:"1,keyasint"` // the primary of all these PGs
	GID  GID          `cbor:"2,keyasint"`
	Asks []TempAsk    `cbor:"3,keyasint"`
}

// TempAsk is the request for one PG.
type TempAsk struct {
	PG       PG             `cbor:"1,keyasint"`
	Interval osdmap.Epoch   `cbor:"2,keyasint"`           // first epoch of the interval that the request was computed for
	OSDs     []osdmap.OSDID `cbor:"3,keyasint,omitempty"` // empty: remove the entry
}

// Beacon reports that an OSD is well, with its statistics. It is sent each second.
type Beacon struct {
	OSD      osdmap.OSDID `cbor:"1,keyasint"`
	GID      GID          `cbor:"2,keyasint"`
	Size     uint64       `cbor:"3,keyasint,omitzero"`   // of the store, in bytes
	Used     uint64       `cbor:"4,keyasint,omitzero"`   // in bytes
	PGs      []PGStat     `cbor:"5,keyasint,omitempty"`  // PGs whose primary it is: those that changed, and some of the others in turn
	Copies   uint32       `cbor:"6,keyasint,omitzero"`   // number of PGs that it has a copy of
	Config   uint64       `cbor:"7,keyasint,omitzero"`   // version of its settings
	Unheard  []Unheard    `cbor:"8,keyasint,omitempty"`  // OSDs that do not answer its pings
	SlowOps  uint32       `cbor:"9,keyasint,omitzero"`   // operations of clients that have taken longer than osd_op_complaint_time so far
	Complete bool         `cbor:"10,keyasint,omitzero"`  // this run has reported all PGs whose primary it is to the leader of Term
	Drifts   []Drift      `cbor:"11,keyasint,omitempty"` // peers whose clock runs at a different rate
	Damaged  uint64       `cbor:"12,keyasint,omitzero"`  // reads with a wrong checksum since it started
	Term     uint64       `cbor:"13,keyasint,omitzero"`  // term of the leader that Complete refers to, from the last BeaconReply
	Mons     uint64       `cbor:"14,keyasint,omitzero"`  // version of its monmap
	Hears    []Heard      `cbor:"15,keyasint,omitempty"` // OSDs that answer pings: all that are slow, and others in turn
	Commit   uint32       `cbor:"16,keyasint,omitzero"`  // lower quartile of its store's last commit times, in microseconds; 0: unknown
	Auth     uint64       `cbor:"17,keyasint,omitzero"`  // version of the auth database that it has heard of
	Use      []Use        `cbor:"18,keyasint,omitempty"` // what clients did
	Refused  []Refusal    `cbor:"19,keyasint,omitempty"` // what clients were refused
	Unproven []string     `cbor:"20,keyasint,omitempty"` // clients without a key that it served in the last hour, at most 10
	Software string       `cbor:"21,keyasint,omitempty"` // name and version of its program
	Slowest  []SlowOp     `cbor:"22,keyasint,omitempty"` // the oldest of the slow operations, at most 3

	OldClients []OldClient `cbor:"23,keyasint,omitempty"` // clients of older releases that it served in the last hour
}

// OldClient is a client that does not support all client features of the reporting daemon's release.
type OldClient struct {
	Entity   string          `cbor:"1,keyasint"`
	Software string          `cbor:"2,keyasint,omitempty"` // name and version, from its hello
	Features osdmap.Features `cbor:"3,keyasint,omitzero"`  // client features that it supports
	Age      Millis          `cbor:"4,keyasint,omitzero"`  // time since its last request, in milliseconds
}

// SlowOp is an operation of a client that takes long.
type SlowOp struct {
	PG     PG             `cbor:"1,keyasint"`
	Type   Type           `cbor:"2,keyasint"`           // read, write or list
	Object string         `cbor:"3,keyasint,omitzero"`  // with its namespace before a slash, if it has one; shortened to 200 bytes
	For    Millis         `cbor:"4,keyasint"`           // duration so far, in milliseconds
	Waits  string         `cbor:"5,keyasint,omitzero"`  // what it waits for: the end of a sentence, such as "for osd.5 to store it"
	OSDs   []osdmap.OSDID `cbor:"6,keyasint,omitempty"` // the other OSDs that it waits for
}

// Unheard is an OSD that does not answer pings.
type Unheard struct {
	OSD    osdmap.OSDID `cbor:"1,keyasint"`
	Reason Reason       `cbor:"2,keyasint"`
	For    Millis       `cbor:"3,keyasint"`
	Class  Class        `cbor:"4,keyasint,omitzero"` // the blocked class
}

// Reach requests that an OSD tries the ports of the sender, which is not up: by class control and data, with full packets.
type Reach struct {
	Addrs []osdmap.Addr `cbor:"1,keyasint"`
}

// Reached is the answer to a Reach.
type Reached struct {
	Classes Classes `cbor:"1,keyasint,omitzero"` // classes that worked, one bit each: 1 is control, 2 is data
}

// Heard is an OSD that answers pings.
type Heard struct {
	OSD  osdmap.OSDID `cbor:"1,keyasint"`
	RTT  uint32       `cbor:"2,keyasint"`           // smoothed round trip in microseconds
	Last uint32       `cbor:"3,keyasint"`           // round trip of the last answer in microseconds
	Age  Millis       `cbor:"4,keyasint,omitempty"` // since the last answer, in milliseconds
}

// Drift reports how much faster a peer's clock runs than that of the sender.
type Drift struct {
	OSD   osdmap.OSDID `cbor:"1,keyasint"`
	Parts int32        `cbor:"2,keyasint"` // per million
}

// PGStat has the statistics of a PG, from its primary.
type PGStat struct {
	PG          PG             `cbor:"1,keyasint"`
	State       string         `cbor:"2,keyasint"`            // such as active+undersized+degraded
	Epoch       osdmap.Epoch   `cbor:"3,keyasint"`            // of the primary's map
	Interval    osdmap.Epoch   `cbor:"4,keyasint"`            // first epoch of the interval
	Up          []osdmap.OSDID `cbor:"5,keyasint,omitempty"`  //
	Acting      []osdmap.OSDID `cbor:"6,keyasint,omitempty"`  // the first one is the primary
	Version     PGVersion      `cbor:"7,keyasint,omitzero"`   // of the last write
	Clean       osdmap.Epoch   `cbor:"8,keyasint"`            // last_epoch_clean: maps before it are not needed for this PG
	Objects     uint64         `cbor:"9,keyasint,omitzero"`   //
	Bytes       uint64         `cbor:"10,keyasint,omitzero"`  //
	Degraded    uint64         `cbor:"11,keyasint,omitzero"`  // copies of objects that are missing
	Misplaced   uint64         `cbor:"12,keyasint,omitzero"`  // copies on other OSDs than CRUSH maps them to
	Unfound     uint64         `cbor:"13,keyasint,omitzero"`  // objects whose newest version no reachable OSD has
	Damaged     uint64         `cbor:"14,keyasint,omitzero"`  // objects that scrub found inconsistent
	ReadOps     uint64         `cbor:"15,keyasint,omitzero"`  // operations since this run began
	ReadBytes   uint64         `cbor:"16,keyasint,omitzero"`  // since this run began
	WriteOps    uint64         `cbor:"17,keyasint,omitzero"`  // since this run began
	WriteBytes  uint64         `cbor:"18,keyasint,omitzero"`  // since this run began
	Recovered   uint64         `cbor:"19,keyasint,omitzero"`  // bytes copied to OSDs that lacked them, since this run began
	ToRecover   uint64         `cbor:"20,keyasint,omitzero"`  // known bytes that are still to be copied
	Cause       string         `cbor:"21,keyasint,omitempty"` // change of the osdmap because of which data moves
	Blocked     []osdmap.OSDID `cbor:"22,keyasint,omitempty"` // OSDs that peering waits for
	Scrubbed    uint64         `cbor:"23,keyasint,omitzero"`  // time of the last scrub, in milliseconds since 1970
	DeepScrub   uint64         `cbor:"24,keyasint,omitzero"`  // time of the last deep scrub, in milliseconds since 1970
	Log         uint64         `cbor:"25,keyasint,omitzero"`  // entries in the log
	Anew        []osdmap.OSDID `cbor:"26,keyasint,omitempty"` // OSDs whose copy could not be read, and is being replaced
	Uncounted   bool           `cbor:"27,keyasint,omitzero"`  // Objects and Bytes are too low: the primary lacks some objects, or has not counted them since it leads
	Unconfirmed []osdmap.OSDID `cbor:"28,keyasint,omitempty"` // the PG is down because the logs of these OSDs do not suffice after an unclean stop
}

// Equal reports whether two PGStats are the same. An OSD compares those of each PG every second, so this must be quick.
func (s *PGStat) Equal(o *PGStat) bool {
	return s.PG == o.PG && s.State == o.State && s.Epoch == o.Epoch && s.Interval == o.Interval &&
		s.Version == o.Version && s.Clean == o.Clean && s.Objects == o.Objects && s.Bytes == o.Bytes &&
		s.Degraded == o.Degraded && s.Misplaced == o.Misplaced && s.Unfound == o.Unfound && s.Damaged == o.Damaged &&
		s.ReadOps == o.ReadOps && s.ReadBytes == o.ReadBytes && s.WriteOps == o.WriteOps && s.WriteBytes == o.WriteBytes &&
		s.Recovered == o.Recovered && s.ToRecover == o.ToRecover && s.Cause == o.Cause && s.Scrubbed == o.Scrubbed &&
		s.DeepScrub == o.DeepScrub && s.Log == o.Log && slices.Equal(s.Up, o.Up) && slices.Equal(s.Acting, o.Acting) &&
		slices.Equal(s.Blocked, o.Blocked) && slices.Equal(s.Anew, o.Anew) &&
		s.Uncounted == o.Uncounted && slices.Equal(s.Unconfirmed, o.Unconfirmed)
}

// BeaconReply is the answer to a Beacon.
type BeaconReply struct {
	Epoch    osdmap.Epoch `cbor:"1,keyasint"`           // of the leader's map
	Oldest   osdmap.Epoch `cbor:"2,keyasint,omitzero"`  // oldest osdmap that an OSD may still need: older ones may be deleted
	Term     uint64       `cbor:"3,keyasint,omitzero"`  // the leader's term: after a change the OSD reports all its PGs again
	Config   uint64       `cbor:"4,keyasint,omitzero"`  // version of the settings
	Settings []Setting    `cbor:"5,keyasint,omitempty"` // all settings for this OSD, if its version differs
	Grace    []PeerGrace  `cbor:"6,keyasint,omitempty"` // OSDs with a longer grace than usual
	Monmap   Monmap       `cbor:"7,keyasint,omitzero"`  // the monitors, if the OSD has an older version
	All      AllSettings  `cbor:"8,keyasint,omitzero"`  // sent with Settings: OSDs keep them in case all monitors are lost
	Auth     AuthNews     `cbor:"9,keyasint,omitzero"`  // zero: the cluster has no auth database
}

// AllSettings has the settings of a cluster, for all daemons.
type AllSettings struct {
	Version uint64   `cbor:"1,keyasint"`           // increases with each change; 0: no setting was ever changed
	Set     []SetFor `cbor:"2,keyasint,omitempty"` // ascending by Name, then Who
}

// IsZero reports whether no setting was ever changed.
func (s AllSettings) IsZero() bool { return s.Version == 0 && len(s.Set) == 0 }

// SetFor is a setting as an operator set it.
type SetFor struct {
	Who   string `cbor:"1,keyasint"` // the daemons that it applies to: global, osd, mon, osd.3 …
	Name  string `cbor:"2,keyasint"`
	Value string `cbor:"3,keyasint,omitempty"`
}

// Setting is a name and a value of the configuration.
type Setting struct {
	Name  string `cbor:"1,keyasint"`
	Value string `cbor:"2,keyasint"`
}

// PeerGrace is the time that an OSD may be silent before it is reported, if it differs from the setting.
type PeerGrace struct {
	OSD   osdmap.OSDID `cbor:"1,keyasint"`
	Grace Millis       `cbor:"2,keyasint"`
}
