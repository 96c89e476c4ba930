package auth

import (
	"encoding/binary"

	"zeph/pkg/wire"
)

// Stream encrypts or decrypts the bulk data of one frame, one slice at a time. It is the STREAM construction of Hoang,
// Reyhanitabar, Rogaway and Vizár ("Online Authenticated-Encryption and its Nonce-Reuse Misuse-Resistance", CRYPTO
// 2015) over AES-GCM. Each slice has its own tag, and a nonce that names its frame and position, and whether it is the
// last one:
//
//	3 bytes   number of the slice, from 1
//	1 byte    1 for the last slice, 0 for the others
//	8 bytes   2 × counter + 1
//
// The session's other nonces start with four zero bytes, so they never collide with these.
//
// A Stream may be used on any goroutine, even after its Sealer has rekeyed, but it is not safe for concurrent use.
type Stream struct {
	part part
	done uint32 // number of slices so far
	left int    // remaining bytes of plaintext
}

// Stream returns the Stream for the size bytes of bulk data in the frame with the given counter. A sender must call it
// only once for each counter.
func (s *Sealer) Stream(counter uint64, size uint32) *Stream {
	s.turnTo(counter)
	st := &Stream{part: part{aead: s.part.aead}, left: int(size)}
	st.part.number(2*counter + 1)
	return st
}

// Next returns the length of the next slice without its tag, or 0 after the last slice.
func (st *Stream) Next() int { return min(st.left, wire.SliceSize) }

// nonce returns the nonce of the next slice.
func (st *Stream) nonce() []byte {
	position := (st.done + 1) << 8
	if st.left <= wire.SliceSize {
		position |= 1
	}
	binary.BigEndian.PutUint32(st.part.nonce[:], position)
	return st.part.nonce[:]
}

func (st *Stream) advance() { st.done, st.left = st.done+1, st.left-st.Next() }

// Seal appends the next slice, encrypted, and its tag to dst. To encrypt in place, pass slice[:0] as dst. It panics
// unless the slice has the nonzero length that Next returns.
func (st *Stream) Seal(dst, slice []byte) []byte {
	if st.left == 0 || len(slice) != st.Next() {
		panic("auth: a slice of the wrong length")
	}
	defer st.advance()
	return st.part.aead.Seal(dst, st.nonce(), slice, nil)
}

// Open appends the plaintext of the next slice to dst. sealed includes the tag. To decrypt in place, pass sealed[:0] as
// dst. The bulk data is complete only when Next returns 0.
func (st *Stream) Open(dst, sealed []byte) ([]byte, error) {
	if st.left == 0 || len(sealed) != st.Next()+wire.TagSize {
		return nil, ErrSeal
	}
	dst, err := open(st.part.aead.Open(dst, st.nonce(), sealed, nil))
	if err == nil {
		st.advance()
	}
	return dst, err
}
