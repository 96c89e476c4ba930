package osdmap

import (
	"fmt"
	"strings"
)

// Ratio is a fraction of a disk's capacity in parts per million: 850000 is 0.85. It is an integer so that every machine
// agrees on which OSDs are full.
type Ratio uint32

// Whole is a ratio of 1, or 100 %.
const Whole Ratio = 1_000_000

// String returns the ratio as a decimal number, such as 0.85.
func (r Ratio) String() string {
	s := fmt.Sprintf("%d.%06d", r/Whole, r%Whole)
	return strings.TrimSuffix(strings.TrimRight(s, "0"), ".")
}

// Ratios are the disk usage thresholds at which an OSD is near full (a warning), too full for backfill, and full (only
// deletes are accepted).
type Ratios struct {
	NearFull     Ratio `cbor:"1,keyasint,omitzero"`
	BackfillFull Ratio `cbor:"2,keyasint,omitzero"`
	Full         Ratio `cbor:"3,keyasint,omitzero"`
}

// DefaultRatios returns the ratios of a new cluster.
func DefaultRatios() Ratios { return Ratios{NearFull: 850_000, BackfillFull: 900_000, Full: 950_000} }

func (r Ratios) String() string {
	return fmt.Sprintf("nearfull %v, backfillfull %v, full %v", r.NearFull, r.BackfillFull, r.Full)
}
