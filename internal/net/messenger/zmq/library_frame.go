package zmq

import (
	"encoding/binary"
	"fmt"
	"math"

	"zeph/pkg/wire"
)

// maxLibraryFrame is the most that the library may allocate for one frame, in bytes: the longest message, with the
// tags that it has when it is encrypted in slices.
const maxLibraryFrame = wire.MaxDataFrame + (2+wire.MaxDataFrame/wire.SliceSize)*wire.TagSize

// longHeader is the size of a frame's header if its length has eight bytes.
const longHeader = 9

// frameHeader is the start of a ZMTP frame.
type frameHeader struct {
	flags  byte
	length uint64 // of the data that follows
}

// parseFrameHeader parses the start of b. ok is false if b is too short.
func parseFrameHeader(b []byte) (h frameHeader, ok bool) {
	switch {
	case len(b) >= 2 && b[0]&flagLong == 0:
		return frameHeader{b[0], uint64(b[1])}, true
	case len(b) >= longHeader:
		return frameHeader{b[0], binary.BigEndian.Uint64(b[1:])}, true
	}
	return h, false
}

func (h frameHeader) isCommand() bool { return h.flags&flagCommand != 0 }

// size returns the number of bytes in the header.
func (h frameHeader) size() int {
	if h.flags&flagLong != 0 {
		return longHeader
	}
	return 2
}

// total returns the number of bytes in the whole frame. If that is more than a frame may have, so is the result.
func (h frameHeader) total() int { return h.size() + int(min(h.length, math.MaxInt32-longHeader)) }

// check returns an error unless the library can safely read the frame. The library allocates whatever length a frame
// claims, and collects frames for as long as they announce another one.
func (h frameHeader) check() error {
	switch {
	case h.flags&^(flagLong|flagCommand) != 0:
		err := fmt.Errorf("a frame with flags 0x%02x", h.flags)
		return misuse{err, "send each message as one frame, without a delimiter"}
	case h.length > maxLibraryFrame:
		return wire.TooLarge.Errorf("frame of %d bytes, at most %d are allowed", h.length, maxLibraryFrame)
	}
	return nil
}

func (h frameHeader) append(b []byte) []byte {
	if h.flags&flagLong != 0 {
		return binary.BigEndian.AppendUint64(append(b, h.flags), h.length)
	}
	return append(b, h.flags, byte(h.length))
}
