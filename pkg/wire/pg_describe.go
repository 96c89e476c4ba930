package wire

import "zeph/pkg/osdmap"

// PGDescribe asks a member for the records of objects that a listing must show, but that the primary is missing.
type PGDescribe struct {
	PGHead
	Number  uint64     `cbor:"5,keyasint"` // identifies the request within the peering round
	Objects []PGObject `cbor:"6,keyasint,omitempty"`
	Omap    bool       `cbor:"7,keyasint,omitzero"` // report the size of each omap
}

// PGDescribed is the reply to a PGDescribe. It leaves out the objects for which the member has no intact record.
type PGDescribed struct {
	PGHead
	Number  uint64     `cbor:"5,keyasint"`
	Records []PGRecord `cbor:"6,keyasint,omitempty"`
}

// PGRecord describes the version of an object that a member has.
type PGRecord struct {
	Object    PGObject         `cbor:"1,keyasint"`
	Version   PGVersion        `cbor:"2,keyasint,omitzero"`
	Size      uint64           `cbor:"3,keyasint,omitzero"` // of the whole object, even if the member has only a shard
	Modified  osdmap.UnixMilli `cbor:"4,keyasint,omitzero"`
	OmapBytes uint64           `cbor:"5,keyasint,omitzero"` // length of its omap keys and values, if requested
}
