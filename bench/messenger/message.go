package main

import "encoding/binary"

// All variants send the same messages, modeled on a replicated write. A request has a header and a small body of the
// same lengths as Zeph's, plus a payload. A reply has a header and a small body.
const (
	headerSize = 128
	bodySize   = 20
	headSize   = headerSize + bodySize
)

// flags tell the server what to do with a message.
type flags uint16

const (
	request flags = 1 << iota // the server replies, echoing the slot number
	oneWay                    // the server counts the message and does not reply
	// the server replies once it has received all one-way messages; the slot field holds the number to expect
	count
)

const (
	offLength = 8
	offFlags  = 14
	offSlot   = 40
)

// newMessage returns a message with size bytes of payload.
func newMessage(size int) []byte {
	m := make([]byte, headSize+size)
	copy(m, newHead(size))
	return m
}

// newHead returns the header and body that precede a payload of size bytes.
func newHead(size int) []byte {
	m := make([]byte, headSize)
	copy(m, "ZEPH\x01")
	binary.LittleEndian.PutUint32(m[offLength:], uint32(bodySize+size))
	return m
}

func stamp(m []byte, f flags, slot uint64) {
	binary.LittleEndian.PutUint16(m[offFlags:], uint16(f))
	binary.LittleEndian.PutUint64(m[offSlot:], slot)
}

func flagsOf(m []byte) flags { return flags(binary.LittleEndian.Uint16(m[offFlags:])) }
func slotOf(m []byte) uint64 { return binary.LittleEndian.Uint64(m[offSlot:]) }

// payloadOf returns the number of bytes that follow the header and body.
func payloadOf(m []byte) int { return int(binary.LittleEndian.Uint32(m[offLength:])) - bodySize }
