package wire

// SubRead requests a range of an OSD's shard of an erasure-coded object. Offset and Length refer to the shard, not to
// the object. The range may extend past the end of the shard.
type SubRead struct {
	PGHead
	Object  PGObject  `cbor:"5,keyasint"`
	Version PGVersion `cbor:"6,keyasint"` // the required version of the object
	Offset  uint64    `cbor:"7,keyasint,omitzero"`
	Length  uint64    `cbor:"8,keyasint,omitzero"`
}

// SubReadReply is the reply to a SubRead. Its bulk payload holds the part of the range that the shard has.
type SubReadReply struct {
	// Shard is the number stored with the object; 0: the OSD has no readable shard of that version.
	Shard uint8 `cbor:"1,keyasint,omitzero"`
	// Damage lists the parts that fail their checksum: the object's record, or data ranges, which are zeroed in the
	// payload.
	Damage []PGDamage `cbor:"2,keyasint,omitempty"`
}
