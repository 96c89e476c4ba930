package auth

import (
	"crypto/hkdf"
	"crypto/sha256"

	"zeph/pkg/wire"
)

// ReportSealer encrypts or decrypts the reports that accompany a control session. Unlike a Sealer, it accepts any
// counter and never rekeys, because reports may be lost and a forged counter must not change its state. The caller must
// not seal twice with the same counter, and must reject replays.
//
// A ReportSealer is not safe for concurrent use.
type ReportSealer struct{ part part }

// reportKey derives the key for reports from a session's initial key. Reports have their own counter, so sharing the
// session's key would reuse nonces.
func reportKey(session [32]byte) [32]byte {
	key, err := hkdf.Expand(sha256.New, session[:], "zeph/reports", len(session))
	if err != nil {
		panic("auth: " + err.Error()) // 32 bytes are always a valid length
	}
	return [32]byte(key)
}

// Reports returns the ReportSealer for this direction of the session. It may be called from any goroutine.
func (s *Sealer) Reports() *ReportSealer { return &ReportSealer{part{aead: newAEAD(s.reportKey)}} }

// Seal appends a report's encrypted body and bulk data to dst, in the layout of a sealed frame. dst must not overlap
// the other arguments.
func (r *ReportSealer) Seal(dst []byte, counter uint64, header, body, bulk []byte) []byte {
	dst = r.part.aead.Seal(dst, r.part.number(2*counter), body, header)
	if len(bulk) > 0 {
		dst = r.part.aead.Seal(dst, r.part.number(2*counter+1), bulk, nil)
	}
	return dst
}

// Open decrypts a sealed frame in place, and returns it without its tags. h is the frame's validated header.
func (r *ReportSealer) Open(h *wire.Header, frame []byte) ([]byte, error) {
	end := wire.HeaderSize + int(h.Body)
	header, body, bulk := frame[:wire.HeaderSize], frame[wire.HeaderSize:end+wire.TagSize], frame[end+wire.TagSize:]
	_, err := r.part.aead.Open(body[:0], r.part.number(2*h.Counter), body, header)
	if err == nil && len(bulk) > 0 {
		bulk, err = r.part.aead.Open(bulk[:0], r.part.number(2*h.Counter+1), bulk, nil)
	}
	return open(append(frame[:end], bulk...), err)
}
