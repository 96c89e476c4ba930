package osdmap

import (
	"cmp"

	"zeph/pkg/crush"
)

// Pool is a collection of objects that share the same storage settings.
type Pool struct {
	ID      PoolID   `cbor:"1,keyasint"`
	Name    string   `cbor:"2,keyasint"`
	Type    PoolType `cbor:"3,keyasint"`
	Size    uint32   `cbor:"4,keyasint"` // number of replicas or shards of each object
	MinSize uint32   `cbor:"5,keyasint"` // a PG with fewer live replicas does not serve clients
	PGNum   uint32   `cbor:"6,keyasint"` // number of placement groups; never decreases
	// PGPNum is the number of distinct CRUSH inputs among the pool's PGs (pgp_num). PGs that share an input map to the
	// same OSDs.
	PGPNum      uint32       `cbor:"7,keyasint"`
	Rule        crush.RuleID `cbor:"8,keyasint"`            //
	Flags       PoolFlags    `cbor:"9,keyasint,omitzero"`   //
	ObjectHash  ObjectHash   `cbor:"10,keyasint"`           //
	Quota       Quota        `cbor:"11,keyasint,omitzero"`  //
	Application string       `cbor:"12,keyasint,omitempty"` // what uses the pool: "rbd", "rgw", …; may be empty

	// Apply sets Created and LastChange itself, and ignores the values given in a Change.
	Created    Epoch `cbor:"13,keyasint,omitzero"` // epoch that created the pool; 0 if imported from Ceph
	LastChange Epoch `cbor:"14,keyasint,omitzero"` // newest epoch that changed the pool

	// ReadLeaseMS is Ceph's pool option read_lease_interval, in milliseconds. 0 means DefaultReadLeaseMS.
	ReadLeaseMS uint32 `cbor:"15,keyasint,omitzero"`

	// PGNumTarget and PGPNumTarget are the values toward which the monitors gradually adjust PGNum and PGPNum. 0 means
	// that there is no target; Apply clears a target once it is reached. See TargetPGNum and TargetPGPNum.
	PGNumTarget  uint32 `cbor:"16,keyasint,omitzero"`
	PGPNumTarget uint32 `cbor:"17,keyasint,omitzero"`

	// K is the number of data shards in an erasure pool; the other Size-K shards hold parity. It is 0 in replicated
	// pools and in pools imported from Ceph. Profile names the erasure code profile that the pool was created from.
	// Both are encoded as part of Application; see packed.
	K       uint32 `cbor:"-"`
	Profile string `cbor:"-"`
}

// The default and the limits for ReadLeaseMS. OSDs check their leases ten times a second, so a lease shorter than the
// minimum could not be renewed in time. OSDs never grant a lease longer than the maximum.
const (
	DefaultReadLeaseMS = 800
	MinReadLeaseMS     = 100
	MaxReadLeaseMS     = 60_000
)

// LeaseMS returns the duration of the pool's read leases in milliseconds. Like size and min_size, it is constant within
// an interval, so leases from a past interval must be evaluated with that interval's value.
func (p *Pool) LeaseMS() uint32 { return cmp.Or(p.ReadLeaseMS, DefaultReadLeaseMS) }

// CanShift reports whether the remaining OSDs in a mapping shift to fill the gap left by a missing OSD. In
// erasure-coded pools a missing OSD leaves a hole instead, as in Ceph, where each position holds a different shard.
func (p *Pool) CanShift() bool { return p.Type == Replicated }

// PoolType is a pool's redundancy scheme: replication or erasure coding. The values are the same as in Ceph.
type PoolType uint8

const (
	Replicated PoolType = 1
	Erasure    PoolType = 3
)

func (t PoolType) String() string { return t.ruleType().String() }

func (t PoolType) valid() bool { return t == Replicated || t == Erasure }

// ruleType returns the CRUSH rule type for this pool type.
func (t PoolType) ruleType() crush.RuleType { return crush.RuleType(t) }

// ObjectHash is the function that hashes object names. The values are the same as in Ceph.
type ObjectHash uint8

const (
	HashLinux    ObjectHash = 1 // the hash of Linux's old dentry cache; only for old pools
	HashRJenkins ObjectHash = 2
)

func (h ObjectHash) String() string {
	switch h {
	case HashLinux:
		return "linux"
	case HashRJenkins:
		return "rjenkins"
	}
	return "unknown"
}

func (h ObjectHash) valid() bool { return h == HashLinux || h == HashRJenkins }

// Quota limits the size of a pool. A zero field means no limit.
type Quota struct {
	MaxBytes   uint64 `cbor:"1,keyasint,omitzero"`
	MaxObjects uint64 `cbor:"2,keyasint,omitzero"`
}
