package auth

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"math"
)

// Sealer encrypts or decrypts the frames of one direction of a session. A frame consists of a body and an optional bulk
// payload, which are encrypted with separate nonces. Nonces are derived from the frame's counter, so none is ever
// reused.
//
// A Sealer is not safe for concurrent use.
type Sealer struct {
	key    [32]byte
	part   part
	rekeys uint64 // number of times the key has been replaced

	reportKey [32]byte // key for reports (see Reports); unchanged by rekeying
}

// rekeyEvery is the number of frames after which both ends replace the key, so that no key encrypts more than about
// 2^40 bytes.
const rekeyEvery = 1 << 16

// ErrSeal means that a frame failed authentication: it was modified in transit, is out of sequence, or belongs to
// another session.
var ErrSeal = errors.New("the frame was modified in transit or belongs elsewhere")

func newSealer(key [32]byte) *Sealer {
	return &Sealer{key: key, part: part{aead: newAEAD(key)}, reportKey: reportKey(key)}
}

func newAEAD(key [32]byte) cipher.AEAD {
	b, err := aes.NewCipher(key[:])
	if err != nil {
		panic("auth: " + err.Error()) // 32 bytes are always a valid key
	}
	a, err := cipher.NewGCM(b)
	if err != nil {
		panic("auth: " + err.Error()) // AES has the block size that GCM requires
	}
	return a
}

// part holds the state needed to encrypt a single body or bulk payload.
type part struct {
	aead  cipher.AEAD
	nonce [12]byte
}

func (p *part) number(n uint64) []byte {
	binary.BigEndian.PutUint64(p.nonce[4:], n)
	return p.nonce[:]
}

// turnTo advances the key to the one used for the given frame counter, applying Noise's REKEY as often as needed.
func (s *Sealer) turnTo(counter uint64) {
	for ; s.rekeys < counter/rekeyEvery; s.rekeys++ {
		var zeros [32]byte
		copy(s.key[:], s.part.aead.Seal(nil, s.part.number(math.MaxUint64), zeros[:], nil))
		s.part.aead = newAEAD(s.key)
	}
}

// SealBody encrypts a body in place and returns it with its tag, which also authenticates the header. The slice must
// have spare capacity for the tag.
func (s *Sealer) SealBody(counter uint64, header, body []byte) []byte {
	s.turnTo(counter)
	return s.part.aead.Seal(body[:0], s.part.number(2*counter), body, header)
}

// SealBulk appends a frame's encrypted bulk data and its tag to dst.
func (s *Sealer) SealBulk(counter uint64, dst, bulk []byte) []byte {
	s.turnTo(counter)
	return s.part.aead.Seal(dst, s.part.number(2*counter+1), bulk, nil)
}

// LaterBulk returns an encrypter for the bulk data of the frame with the given counter. The encrypter can be used
// later, on any goroutine, even after the Sealer has rekeyed.
func (s *Sealer) LaterBulk(counter uint64) *LaterBulk {
	s.turnTo(counter)
	return &LaterBulk{part{aead: s.part.aead}, 2*counter + 1}
}

// LaterBulk encrypts the bulk data of one frame.
type LaterBulk struct {
	part part
	n    uint64
}

// Seal appends the encrypted bulk data and its tag to dst. It panics if called twice, because reusing the nonce would
// expose both plaintexts.
func (l *LaterBulk) Seal(dst, bulk []byte) []byte {
	aead := l.part.aead
	l.part.aead = nil
	return aead.Seal(dst, l.part.number(l.n), bulk, nil)
}

// OpenBody decrypts a body in place. sealed includes the tag. The caller must validate the counter first, because the
// Sealer advances its key to match.
func (s *Sealer) OpenBody(counter uint64, header, sealed []byte) ([]byte, error) {
	s.turnTo(counter)
	return open(s.part.aead.Open(sealed[:0], s.part.number(2*counter), sealed, header))
}

// OpenBulk decrypts a frame's bulk data in place. sealed includes the tag.
func (s *Sealer) OpenBulk(counter uint64, sealed []byte) ([]byte, error) {
	s.turnTo(counter)
	return open(s.part.aead.Open(sealed[:0], s.part.number(2*counter+1), sealed, nil))
}

func open(b []byte, err error) ([]byte, error) {
	if err != nil {
		return nil, ErrSeal
	}
	return b, nil
}
