package wire

import "zeph/pkg/osdmap"

// PGAudit says whether a replica must be compared with the others before the PG deletes any of them. On arm64, releases
// up to 0.7 left replicas that are marked complete, but are missing objects. Higher values call for more care.
type PGAudit uint8

// Values of PGAudit.
const (
	AuditUnknown PGAudit = 0 // the info comes from a release up to 0.7
	AuditDone    PGAudit = 1 // no comparison is needed
	AuditDue     PGAudit = 2 // a release up to 0.7 may have left the PG's replicas unequal
	AuditSuspect PGAudit = 3 // like AuditDue, and there is evidence that it ran on arm64
)

// PGCount is the number of objects in a replica, as its store has counted them.
type PGCount struct {
	Known   bool      `cbor:"1,keyasint,omitzero"`
	Objects uint64    `cbor:"2,keyasint,omitzero"`
	At      PGVersion `cbor:"3,keyasint,omitzero"` // the last write that the count reflects
}

// CountMismatch describes a backfill that would have left its target with the wrong number of objects.
type CountMismatch struct {
	OSD     osdmap.OSDID `cbor:"1,keyasint"` // the target
	Target  uint64       `cbor:"2,keyasint"` // number of objects that the target would have had
	Primary uint64       `cbor:"3,keyasint"` // number of objects on the primary
}

// Orphans counts the objects of one pool that an OSD stores outside any PG.
type Orphans struct {
	Pool    osdmap.PoolID `cbor:"1,keyasint"`
	Objects uint64        `cbor:"2,keyasint"`
	Bytes   uint64        `cbor:"3,keyasint,omitzero"`
}
