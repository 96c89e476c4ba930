package wire

import (
	"encoding/binary"
	"errors"
	"hash/crc64"

	"github.com/fxamacker/cbor/v2"

	"zeph/pkg/osdmap"
)

// Kept is the cluster information held in an OSD's store. If all monitors are lost, their state can be rebuilt from
// this information.
type Kept struct {
	FSID   osdmap.UUID  `cbor:"1,keyasint"`
	OSD    osdmap.OSDID `cbor:"2,keyasint"`
	Store  osdmap.UUID  `cbor:"3,keyasint"`
	Newest osdmap.Epoch `cbor:"4,keyasint,omitzero"` // newest osdmap epoch ever stored, according to the superblock

	Base    []byte   `cbor:"5,keyasint,omitempty"` // oldest osdmap, encoded; empty if it is missing or corrupt
	Changes [][]byte `cbor:"6,keyasint,omitempty"` // changes after Base, up to the first missing or corrupt one
	Damage  string   `cbor:"7,keyasint,omitempty"` // why Base and Changes do not reach Newest; empty if they do

	// nil if the store was written by an older release that did not save settings
	Settings *AllSettings `cbor:"8,keyasint,omitempty"`
	Monmap   Monmap       `cbor:"9,keyasint,omitzero"` // the monitors; the daemon saves this list outside the store

	Key PublicKey `cbor:"10,keyasint,omitzero"` // the OSD's public key; zero if it has none, or it could not be read
}

// keptMagic starts an export file.
const keptMagic = "ZEPHMAP1"

var keptTable = crc64.MakeTable(crc64.ECMA)

// Encode returns k in the export file format: the magic, the CBOR encoding, and a CRC-64 of both.
func (k *Kept) Encode() []byte {
	b := AppendBody([]byte(keptMagic), k)
	return binary.BigEndian.AppendUint64(b, crc64.Checksum(b, keptTable))
}

// DecodeKept decodes the output of Encode.
func DecodeKept(b []byte) (*Kept, error) {
	if len(b) < len(keptMagic)+8 || string(b[:len(keptMagic)]) != keptMagic {
		return nil, errors.New("expected a file written by zeph-osd export-maps")
	}
	body := b[:len(b)-8]
	if crc64.Checksum(body, keptTable) != binary.BigEndian.Uint64(b[len(body):]) {
		return nil, errors.New("the file is corrupt: its checksum does not match")
	}
	k := new(Kept)
	return k, keptMode.Unmarshal(body[len(keptMagic):], k)
}

// keptMode is the CBOR decoding mode for Kept. It allows longer arrays than the mode for messages does, because a
// cluster whose PGs have not been clean for weeks retains many osdmaps.
var keptMode = must(func() cbor.DecOptions {
	o := decOptions
	o.MaxArrayElements = 1 << 24
	return o
}().DecMode())
