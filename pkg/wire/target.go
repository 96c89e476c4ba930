package wire

import (
	"cmp"
	"fmt"

	"zeph/pkg/osdmap"
)

// PG identifies a placement group. It converts to osdmap.PGID and back.
type PG struct {
	Pool osdmap.PoolID `cbor:"1,keyasint"`
	Seed uint32        `cbor:"2,keyasint"` // less than the pool's pg_num
}

// PGVersion orders the writes of a PG: the epoch of the primary's osdmap, then a counter that never resets. The zero
// version sorts before all others.
type PGVersion struct {
	Epoch osdmap.Epoch `cbor:"1,keyasint"`
	Seq   uint64       `cbor:"2,keyasint"`
}

// IsZero reports whether the version is unset.
func (v PGVersion) IsZero() bool { return v == PGVersion{} }

// Compare orders versions by epoch, then by sequence number.
func (v PGVersion) Compare(other PGVersion) int {
	return cmp.Or(cmp.Compare(v.Epoch, other.Epoch), cmp.Compare(v.Seq, other.Seq))
}

// String formats the version as Ceph does, such as 12'345.
func (v PGVersion) String() string { return fmt.Sprintf("%d'%d", v.Epoch, v.Seq) }

// Asker uniquely identifies a client request by the client's incarnation and its request id.
type Asker struct {
	GID     GID    `cbor:"1,keyasint"`
	Request uint64 `cbor:"2,keyasint"`
}

// Target identifies the object of a request.
type Target struct {
	PG        PG     `cbor:"1,keyasint"`          // the object's PG, as computed by the sender
	Namespace string `cbor:"2,keyasint,omitzero"` // namespace within the pool; empty: the default
	// locator key, hashed for placement instead of the name; empty: the name is hashed
	Key    string `cbor:"3,keyasint,omitzero"`
	Object string `cbor:"4,keyasint"` // name of the object
}
