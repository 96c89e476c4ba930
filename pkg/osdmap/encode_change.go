package osdmap

import (
	"cmp"
	"fmt"
	"slices"
)

// changeWire is the CBOR form of a Change.
type changeWire struct {
	Base     Epoch     `cbor:"1,keyasint"`
	FSID     UUID      `cbor:"2,keyasint"`
	Modified UnixMilli `cbor:"3,keyasint"`

	Crush  []byte `cbor:"4,keyasint,omitempty"` // encoded by package crush
	MaxOSD *int32 `cbor:"5,keyasint,omitempty"`

	Pools        []Pool              `cbor:"6,keyasint,omitempty"` // sorted by id
	RemovedPools []PoolID            `cbor:"7,keyasint,omitempty"` // ascending
	OSDs         map[OSDID]OSDChange `cbor:"8,keyasint,omitempty"`

	Upmap       pgTable[[]OSDID]     `cbor:"9,keyasint,omitempty"` // all PG tables are sorted by PG
	UpmapItems  pgTable[[]UpmapItem] `cbor:"10,keyasint,omitempty"`
	PGTemp      pgTable[[]OSDID]     `cbor:"11,keyasint,omitempty"`
	PrimaryTemp pgTable[OSDID]       `cbor:"12,keyasint,omitempty"`

	SetFlags   Flags   `cbor:"13,keyasint,omitzero"`
	ClearFlags Flags   `cbor:"14,keyasint,omitzero"`
	Ratios     *Ratios `cbor:"15,keyasint,omitempty"`

	Require      Features       `cbor:"16,keyasint,omitzero"`
	UpmapPrimary pgTable[OSDID] `cbor:"17,keyasint,omitempty"` // sorted by PG
	NewSnaps     []Snap         `cbor:"18,keyasint,omitempty"` // sorted by pool
	RemovedSnaps []Snap         `cbor:"19,keyasint,omitempty"` // sorted by pool and id
}

// Encode returns the encoding of the Change. It does not check whether a map would accept the Change.
func (c *Change) Encode() ([]byte, error) {
	w := changeWire{
		Base: c.Base, FSID: c.FSID, Modified: c.Modified, MaxOSD: c.MaxOSD,
		Pools:        slices.SortedStableFunc(slices.Values(c.Pools), func(a, b Pool) int { return cmp.Compare(a.ID, b.ID) }),
		RemovedPools: slices.Sorted(slices.Values(c.RemovedPools)),
		OSDs:         c.OSDs,
		Upmap:        tableOf(c.Upmap), UpmapItems: tableOf(c.UpmapItems), PGTemp: tableOf(c.PGTemp), PrimaryTemp: tableOf(c.PrimaryTemp),
		SetFlags: c.SetFlags, ClearFlags: c.ClearFlags, Ratios: c.Ratios, Require: c.Require,
		UpmapPrimary: tableOf(c.UpmapPrimary),
		NewSnaps:     slices.SortedStableFunc(slices.Values(c.NewSnaps), compareSnaps),
		RemovedSnaps: slices.SortedStableFunc(slices.Values(c.RemovedSnaps), compareSnaps),
	}
	w.Pools = convertPools(w.Pools, Pool.packed)
	var err error
	if w.Crush, err = encodeCrush(c.Crush); err != nil {
		return nil, fmt.Errorf("osdmap: encode change to epoch %d: %w", c.Epoch(), err)
	}
	return encode(changeMagic, &w)
}

// DecodeChange decodes the output of Change.Encode and rejects any other input. It does not check whether a map would
// accept the Change; Apply does.
func DecodeChange(b []byte) (*Change, error) {
	var w changeWire
	if err := decode(changeMagic, b, &w); err != nil {
		return nil, fmt.Errorf("osdmap: decode change: %w", err)
	}
	c := &Change{
		Base: w.Base, FSID: w.FSID, Modified: w.Modified, MaxOSD: w.MaxOSD,
		Pools: convertPools(w.Pools, Pool.unpacked), RemovedPools: w.RemovedPools, OSDs: w.OSDs,
		Upmap: w.Upmap.byPG(), UpmapItems: w.UpmapItems.byPG(), PGTemp: w.PGTemp.byPG(), PrimaryTemp: w.PrimaryTemp.byPG(),
		SetFlags: w.SetFlags, ClearFlags: w.ClearFlags, Ratios: w.Ratios, Require: w.Require,
		UpmapPrimary: w.UpmapPrimary.byPG(), NewSnaps: w.NewSnaps, RemovedSnaps: w.RemovedSnaps,
	}
	var err error
	if c.Crush, err = decodeCrush(w.Crush); err == nil {
		err = checkCanonical(b, c.Encode)
	}
	if err != nil {
		return nil, fmt.Errorf("osdmap: decode change: %w: %w", ErrMalformed, err)
	}
	return c, nil
}

// ChangeModified returns the Modified field of an encoded Change. It is much faster than DecodeChange, because it
// neither decodes nor validates the other fields.
func ChangeModified(b []byte) (UnixMilli, error) {
	var w struct {
		Modified UnixMilli `cbor:"3,keyasint"`
	}
	if err := decode(changeMagic, b, &w); err != nil {
		return 0, fmt.Errorf("osdmap: decode change: %w", err)
	}
	return w.Modified, nil
}
