package auth

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"zeph/pkg/wire"
)

// The ciphertext is what docs/reference/wire.md describes, under the key of the stream's own frame.
func TestStreamFormat(t *testing.T) {
	t.Parallel()
	key := [32]byte{1, 2, 3}
	for size, prefixes := range map[int][]string{
		1:                  {"\x00\x00\x01\x01"},
		wire.SliceSize:     {"\x00\x00\x01\x01"},
		wire.SliceSize + 1: {"\x00\x00\x01\x00", "\x00\x00\x02\x01"},
		3 * wire.SliceSize: {"\x00\x00\x01\x00", "\x00\x00\x02\x00", "\x00\x00\x03\x01"},
	} {
		sealer := newSealer(key)
		out, in := sealer.Stream(0x81, uint32(size)), newSealer(key).Stream(0x81, uint32(size))
		sealer.turnTo(rekeyEvery)
		for i, slice := range slices.Collect(slices.Chunk(bytes.Repeat([]byte{7}, size), wire.SliceSize)) {
			sealed := out.Seal(nil, slice)
			if !bytes.Equal(sealed, newAEAD(key).Seal(nil, []byte(prefixes[i]+"\x00\x00\x00\x00\x00\x00\x01\x03"), slice, nil)) {
				t.Errorf("%d bytes: slice %d has another nonce or key", size, i)
			}
			if got, err := in.Open(nil, sealed); err != nil || !bytes.Equal(got, slice) {
				t.Errorf("%d bytes: slice %d: other plaintext, or %v", size, i, err)
			}
		}
		if _, err := in.Open(nil, make([]byte, wire.TagSize)); out.Next() != 0 || in.Next() != 0 || !errors.Is(err, ErrSeal) {
			t.Errorf("%d bytes: the stream continues after its last slice: %v", size, err)
		}
	}
}

// The end is authenticated by the nonce, even if the receiver was told a wrong size.
func TestStreamEnd(t *testing.T) {
	t.Parallel()
	for _, size := range [][2]uint32{{2 * wire.SliceSize, wire.SliceSize}, {wire.SliceSize, 2 * wire.SliceSize}} {
		sealed := newSealer([32]byte{}).Stream(3, size[0]).Seal(nil, make([]byte, wire.SliceSize))
		in := newSealer([32]byte{}).Stream(3, size[1])
		if _, err := in.Open(nil, sealed); !errors.Is(err, ErrSeal) || in.Next() == 0 {
			t.Errorf("%d bytes passed for %d: %v", size[0], size[1], err)
		}
	}
}
