package status

import (
	"encoding/json"

	"zeph/pkg/osdmap"
)

// PGList lists PGs with their statistics.
type PGList struct {
	PGs   []PG `json:"pgs"`
	Known bool `json:"known"`
}

// PG is the state of a placement group, as its primary reported it.
type PG struct {
	PG        string           `json:"pg"`
	Pool      string           `json:"pool"`
	State     string           `json:"state"` // "unknown" if its primary has not reported to this leader
	Up        []osdmap.OSDID   `json:"up"`
	Acting    []osdmap.OSDID   `json:"acting"`
	MinSize   int              `json:"min_size,omitempty"` // minimum number of acting OSDs needed to serve I/O
	Primary   osdmap.OSDID     `json:"primary"`            // -1 if none
	Objects   uint64           `json:"objects"`
	Bytes     uint64           `json:"bytes"`
	Degraded  uint64           `json:"degraded_copies"`
	Misplaced uint64           `json:"misplaced_copies"`
	Unfound   uint64           `json:"unfound_objects"`
	Damaged   uint64           `json:"inconsistent_objects"`
	ToRecover uint64           `json:"left_bytes"`
	Recovered uint64           `json:"recovered_bytes"` // bytes recovered since the primary last started
	Cause     string           `json:"cause,omitempty"` // why data is moving
	Version   string           `json:"version"`
	Log       uint64           `json:"log_entries"`
	Interval  osdmap.Epoch     `json:"interval"` // first epoch of the PG's current peering interval
	Clean     osdmap.Epoch     `json:"last_epoch_clean"`
	Epoch     osdmap.Epoch     `json:"reported_epoch"`
	Blocked   []osdmap.OSDID   `json:"blocked_by"` // OSDs that peering is waiting for
	ScrubMS   osdmap.UnixMilli `json:"last_scrub_ms"`
	DeepMS    osdmap.UnixMilli `json:"last_deep_scrub_ms"`
	Seconds   int64            `json:"state_seconds"` // time in this state, as observed by the monitor leader

	Upmapped []osdmap.OSDID `json:"upmapped,omitempty"` // members of Up chosen by an upmap rather than by CRUSH
	// Lacking lists the members that may be missing objects. Only the primary of an active PG knows them.
	Lacking []osdmap.OSDID `json:"lacking,omitempty"`

	// In an erasure pool, -1 in Up or Acting is a position without an OSD.
	K int `json:"k,omitempty"` // number of shards needed for a read; 0 in a replicated pool
	// Shards holds the shard number of each OSD in Acting: 1 to K for data, above K for parity, or 0 if unknown.
	Shards []int `json:"shards,omitempty"`
	// InDoubt counts the objects whose last write reached too few shards for the PG to serve it.
	InDoubt uint64 `json:"in_doubt_objects,omitempty"`

	// Client I/O that the PG's primaries have reported since the monitor leader's election.
	ReadOps    uint64 `json:"read_ops,omitempty"`
	ReadBytes  uint64 `json:"read_bytes,omitempty"`
	WriteOps   uint64 `json:"write_ops,omitempty"`
	WriteBytes uint64 `json:"write_bytes,omitempty"`

	Clones uint64 `json:"clones,omitempty"` // how many of Objects are snapshot clones

	OmapBytes uint64 `json:"omap_bytes,omitempty"` // length of the omap keys and values, which Bytes does not include
	// Footprint is the estimated disk space of one replica or shard. It is 0 if the PG is empty or not measured.
	Footprint uint64 `json:"footprint_bytes,omitempty"`
}

// PGMap shows the PG and OSDs that an object maps to.
type PGMap struct {
	Epoch       osdmap.Epoch      `json:"epoch"`
	Pool        string            `json:"pool"`
	PoolID      osdmap.PoolID     `json:"pool_id"`
	Object      string            `json:"object"`
	Namespace   string            `json:"namespace,omitempty"`
	Hash        uint32            `json:"hash"` // hash of the object's name
	PG          string            `json:"pg"`
	Seed        uint32            `json:"pg_seed"`
	Up          []osdmap.OSDID    `json:"up"`
	Acting      []osdmap.OSDID    `json:"acting"`
	UpPrimary   osdmap.OSDID      `json:"up_primary"` // -1 if none
	Primary     osdmap.OSDID      `json:"primary"`    // the OSD that serves clients; -1 if none
	PrimaryGID  string            `json:"primary_gid,omitempty"`
	PrimaryAddr map[string]string `json:"primary_addrs"` // keyed by network and class, such as public.data
	// PGNum is the pool's pg_num in this epoch.
	PGNum uint32 `json:"pg_num"`
	// Raw is CRUSH's choice. It is set only if an upmap has put another OSD into Up.
	Raw []osdmap.OSDID `json:"raw,omitempty"`

	K      int   `json:"k,omitempty"`      // see PG.K
	Shards []int `json:"shards,omitempty"` // see PG.Shards
}

// Query is a primary's reply to the "pg query" command. Its Detail field is meant for humans and may change in any
// release.
type Query struct {
	PG      string          `json:"pg"`
	State   string          `json:"state"`
	Epoch   osdmap.Epoch    `json:"epoch"`
	Up      []osdmap.OSDID  `json:"up"`
	Acting  []osdmap.OSDID  `json:"acting"`
	Blocked []osdmap.OSDID  `json:"blocked_by"`
	Why     []string        `json:"why"` // why the PG is not active+clean, root cause first
	Detail  json.RawMessage `json:"detail,omitempty"`

	K      int   `json:"k,omitempty"`      // see PG.K
	Shards []int `json:"shards,omitempty"` // see PG.Shards
}

// Unfound lists objects whose newest version is not on any reachable OSD.
type Unfound struct {
	PG      string         `json:"pg"`
	Objects []UnfoundOne   `json:"objects"`
	Asked   []osdmap.OSDID `json:"asked"`  // OSDs that were queried and do not have the objects
	ToAsk   []osdmap.OSDID `json:"to_ask"` // unreachable OSDs that may have the objects
	More    bool           `json:"more"`
}

// UnfoundOne is one unfound object.
type UnfoundOne struct {
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name"`
	Need      string `json:"need"`           // the version that is missing
	Prior     string `json:"have,omitempty"` // the version that a revert would restore

	Clone string `json:"clone,omitempty"` // for a snapshot's clone, the version of the object that it preserves
}

// Inconsistent lists objects whose replicas differ.
type Inconsistent struct {
	PG      string            `json:"pg"`
	ScrubMS osdmap.UnixMilli  `json:"scrub_ms"` // time of the scrub that found the inconsistencies
	Objects []InconsistentOne `json:"objects"`
	// Unlisted is the number of further inconsistent objects, which do not fit in the reply.
	Unlisted uint64 `json:"unlisted,omitempty"`
}

// InconsistentOne is one inconsistent object.
type InconsistentOne struct {
	Namespace string      `json:"namespace,omitempty"`
	Name      string      `json:"name"`
	Version   string      `json:"version"` // the authoritative version
	Copies    []CopyState `json:"copies"`
	Fixable   bool        `json:"repairable"` // at least one replica is intact

	Clone string `json:"clone,omitempty"` // for a snapshot's clone, the version of the object that it preserves
}

// CopyState is the result of a scrub for one replica.
type CopyState struct {
	OSD    osdmap.OSDID `json:"osd"`
	Errors []string     `json:"errors"` // empty if the replica is intact
	From   uint64       `json:"from,omitempty"`
	To     uint64       `json:"to,omitempty"` // end of the corrupt range that starts at From
}

// Serves reports whether a PG in this state serves clients. A stale PG does not, although the state that it last
// reported may include "active".
func Serves(state string) bool {
	return HasState(state, "active") && !HasState(state, "stale") && !HasState(state, "wait") && !HasState(state, "laggy")
}
