package store

import (
	"cmp"
	"fmt"

	"zeph/pkg/osdmap"
)

// Version orders the writes of a PG. It consists of the epoch of the primary's osdmap and a monotonically increasing
// counter. The zero Version is lower than all others. Version can be converted to and from wire.PGVersion.
type Version struct {
	Epoch osdmap.Epoch
	Seq   uint64
}

// LastVersion is higher than all other versions. Pass it to LogBefore to start at the newest entry.
var LastVersion = Version{Epoch: ^osdmap.Epoch(0), Seq: ^uint64(0)}

// Compare compares versions by epoch, then by counter.
func (v Version) Compare(other Version) int {
	return cmp.Or(cmp.Compare(v.Epoch, other.Epoch), cmp.Compare(v.Seq, other.Seq))
}

// String returns the version in Ceph's form, such as 12'345.
func (v Version) String() string { return fmt.Sprintf("%d'%d", v.Epoch, v.Seq) }
