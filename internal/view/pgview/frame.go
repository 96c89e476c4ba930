package pgview

import (
	"encoding/hex"
	"math"

	"zeph/pkg/wire"
)

// shownBytes is how much of each part of a frame the web UI shows. In the header, that ends before the fields that
// depend on the session, which the simulator only models.
const shownBytes = 12

// Encoding is a message as the ZeroMQ frame that carries it on an unencrypted connection.
type Encoding struct {
	Prefix Excerpt `json:"prefix"` // ZMTP's flags and length
	Header Excerpt `json:"header"`
	Body   Excerpt `json:"body"`
	Bulk   Excerpt `json:"bulk"`
}

// Excerpt is the start of a part of a frame.
type Excerpt struct {
	Size int    `json:"size"` // of the whole part, in bytes
	Hex  string `json:"hex"`
}

// encode encodes a request. It returns nil unless that fits into a short frame, whose length takes one byte.
func encode(c *Content) *Encoding {
	body := wire.AppendBody(nil, c.Body)
	payload := len(body) + len(c.Bulk)
	length := wire.HeaderSize + payload
	if length > math.MaxUint8 {
		return nil
	}
	const noFlags = 0 // a short frame, and the last one of its message
	header := wire.Header{Mode: wire.None, Type: c.Type, Payload: uint32(payload)}
	return &Encoding{
		Prefix: excerptOf([]byte{noFlags, byte(length)}),
		Header: excerptOf(header.Append(nil)),
		Body:   excerptOf(body),
		Bulk:   excerptOf(c.Bulk),
	}
}

func excerptOf(part []byte) Excerpt {
	return Excerpt{Size: len(part), Hex: hex.EncodeToString(part[:min(len(part), shownBytes)])}
}
