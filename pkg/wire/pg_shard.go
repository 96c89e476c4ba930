package wire

// SubRead requests a range of the shard that an OSD holds of an object in an erasure-coded pool. Offset and Length
// refer to the shard, not to the object. The range may extend past the end of the shard.
type SubRead struct {
	PGHead
	Object  PGObject  `cbor:"5,keyasint"`
	Version PGVersion `cbor:"6,keyasint"` // the only version of the object that is of use
	Offset  uint64    `cbor:"7,keyasint,omitzero"`
	Length  uint64    `cbor:"8,keyasint,omitzero"`
}

// SubReadReply is the reply to a SubRead. Its bulk payload holds the part of the range that the shard has.
type SubReadReply struct {
	// Shard is the number stored with the object; 0: the OSD has no readable shard of that version.
	Shard uint8 `cbor:"1,keyasint,omitzero"`
	// Damage lists what fails its checksum: the object's record, or ranges of data, which the payload has as zeros.
	Damage []PGDamage `cbor:"2,keyasint,omitempty"`
}
