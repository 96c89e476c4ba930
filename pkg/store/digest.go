package store

import (
	"encoding/binary"
	"hash/crc32"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Digest updates a CRC-32C with data.
func Digest(crc uint32, data []byte) uint32 { return crc32.Update(crc, castagnoli, data) }

// DigestRow updates a CRC-32C with an attribute or omap entry: the lengths of its name and value, as 4 little-endian
// bytes each, then the name and the value. Callers add attributes and entries in sorted order.
func DigestRow(crc uint32, name string, value []byte) uint32 {
	var lengths [8]byte
	binary.LittleEndian.PutUint32(lengths[:], uint32(len(name)))
	binary.LittleEndian.PutUint32(lengths[4:], uint32(len(value)))
	crc = Digest(crc, lengths[:])
	crc = Digest(crc, []byte(name))
	return Digest(crc, value)
}
