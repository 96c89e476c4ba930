package status

import (
	"fmt"

	"zeph/pkg/osdmap"
)

// DF shows the used and free space of the cluster and its pools.
type DF struct {
	SizeBytes   uint64    `json:"size_bytes"`
	UsedBytes   uint64    `json:"used_bytes"`
	AvailBytes  uint64    `json:"avail_bytes"`
	Used        Decimal   `json:"used_share"`
	StoredBytes uint64    `json:"stored_bytes"`
	Objects     uint64    `json:"objects"`
	Pools       []PoolUse `json:"pools"`
	Known       bool      `json:"known"`
}

// PoolUse shows the space that a pool uses.
type PoolUse struct {
	ID          osdmap.PoolID `json:"id"`
	Name        string        `json:"name"`
	PGs         uint32        `json:"pgs"`
	StoredBytes uint64        `json:"stored_bytes"`    // size of the objects and their omaps, before replication
	UsedBytes   uint64        `json:"used_bytes"`      // size of all replicas or shards
	Objects     uint64        `json:"objects"`         // object count; each chunk of a striped object counts as one
	Used        Decimal       `json:"used_share"`      // fraction of the pool's capacity that is in use
	MaxAvail    uint64        `json:"max_avail_bytes"` // how much more can be stored before an OSD fills up
	QuotaBytes  uint64        `json:"quota_bytes"`     // 0 for no quota
	QuotaCount  uint64        `json:"quota_objects"`   // maximum number of objects; 0 for no quota

	OmapBytes uint64 `json:"omap_bytes,omitempty"` // the part of StoredBytes that is omap keys and values
	K         uint32 `json:"k,omitempty"`          // number of data shards; 0 in a replicated pool

	Snapshots int    `json:"snapshots,omitempty"` // number of snapshots
	Clones    uint64 `json:"clones,omitempty"`    // how many of Objects are snapshot clones
	// SnapBytes is the part of StoredBytes that belongs to clones, including blocks that clones share with live
	// objects.
	SnapBytes uint64 `json:"snapshot_bytes,omitempty"`

	// Footprint is the estimated disk space of one replica or shard of every PG. It is 0 unless all are measured.
	Footprint uint64 `json:"footprint_bytes,omitempty"`
}

// PoolsIO is the client I/O of each pool.
type PoolsIO struct {
	Pools []PoolIO `json:"pools"`
}

// PoolIO is the client I/O of one pool.
type PoolIO struct {
	ID    osdmap.PoolID `json:"id"`
	Rate  IO            `json:"rate"`
	Total IOTotal       `json:"total"`
}

// IOTotal counts the client I/O that the monitor leader has observed since its election.
type IOTotal struct {
	ReadBytes  uint64 `json:"read_bytes"`
	WriteBytes uint64 `json:"write_bytes"`
	ReadOps    uint64 `json:"read_ops"`
	WriteOps   uint64 `json:"write_ops"`
}

// Pools lists pools.
type Pools struct {
	Pools []Pool `json:"pools"`

	// Doubt is set by "pool ls" while the monitors may have lost changes, and explains why. Other pools may exist.
	Doubt string `json:"doubt,omitempty"`
}

// Pool is a pool's entry in the osdmap.
type Pool struct {
	ID          osdmap.PoolID `json:"id"`
	Name        string        `json:"name"`
	Type        string        `json:"type"`
	Size        uint32        `json:"size"`
	MinSize     uint32        `json:"min_size"`
	PGNum       uint32        `json:"pg_num"`
	PGPNum      uint32        `json:"pgp_num"`
	Rule        string        `json:"rule"`
	RuleID      int32         `json:"rule_id"`
	Flags       []string      `json:"flags"`
	QuotaBytes  uint64        `json:"quota_bytes"`
	QuotaCount  uint64        `json:"quota_objects"`
	ReadLeaseMS uint32        `json:"read_lease_interval_ms"`
	Application string        `json:"application,omitempty"`
	Created     osdmap.Epoch  `json:"created_epoch"`
	Changed     osdmap.Epoch  `json:"changed_epoch"`

	PGNumTarget  uint32 `json:"pg_num_target,omitempty"`     // 0 if pg_num has reached its target
	PGPNumTarget uint32 `json:"pgp_num_target,omitempty"`    // 0 if pgp_num has reached its target
	Autoscale    string `json:"pg_autoscale_mode,omitempty"` // warn or on; empty for off

	K       uint32 `json:"k,omitempty"`                    // number of data shards; 0 in a replicated pool
	M       uint32 `json:"m,omitempty"`                    // number of parity shards
	Profile string `json:"erasure_code_profile,omitempty"` // the profile that an erasure pool was created from
}

// SizeText describes the pool's redundancy, such as "size 3" or "erasure 4+2".
func (p *Pool) SizeText() string {
	if p.K != 0 {
		return fmt.Sprintf("erasure %d+%d", p.K, p.M)
	}
	return fmt.Sprintf("size %d", p.Size)
}

// ClusterMap is the osdmap in a form meant for display. Clients that compute placement fetch the real osdmap with
// wire.GetMaps instead.
type ClusterMap struct {
	Epoch          osdmap.Epoch     `json:"epoch"`
	FSID           string           `json:"fsid"`
	CreatedMS      osdmap.UnixMilli `json:"created_ms"`
	ModifiedMS     osdmap.UnixMilli `json:"modified_ms"`
	Flags          []string         `json:"flags"`
	NearFull       Decimal          `json:"nearfull_ratio"`
	BackfillFull   Decimal          `json:"backfillfull_ratio"`
	Full           Decimal          `json:"full_ratio"`
	MaxOSD         int              `json:"max_osd"`
	Pools          []Pool           `json:"pools"`
	OSDs           []OSD            `json:"osds"`
	PGTemp         []PGOSDs         `json:"pg_temp"`
	Upmap          []PGOSDs         `json:"pg_upmap"`
	UpmapItems     []PGMoves        `json:"pg_upmap_items"`
	UpmapPrimaries []PGPrimary      `json:"pg_upmap_primaries,omitempty"`
	OldestEpoch    osdmap.Epoch     `json:"oldest_epoch"`       // oldest map that the monitors still have
	Requires       []string         `json:"requires,omitempty"` // features in use that clients must support
}

// PGOSDs pairs a PG with a list of OSDs.
type PGOSDs struct {
	PG   string         `json:"pg"`
	OSDs []osdmap.OSDID `json:"osds"`
}

// PGPrimary pairs a PG with its entry in pg_upmap_primaries.
type PGPrimary struct {
	PG  string       `json:"pg"`
	OSD osdmap.OSDID `json:"osd"`
}

// PGMoves pairs a PG with its entries in pg_upmap_items.
type PGMoves struct {
	PG    string `json:"pg"`
	Moves []Move `json:"moves"`
}

// Move replaces one OSD in a PG's mapping with another.
type Move struct {
	From osdmap.OSDID `json:"from"`
	To   osdmap.OSDID `json:"to"`
}

// Rules lists CRUSH rules.
type Rules struct {
	Rules []Rule `json:"rules"`
}

// Rule is one CRUSH rule.
type Rule struct {
	ID    int32    `json:"id"`
	Name  string   `json:"name"`
	Type  string   `json:"type"`
	Steps []string `json:"steps"`
	Pools []string `json:"pools"` // pools that use the rule
}
