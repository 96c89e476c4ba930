package messenger

import (
	"io"

	"zeph/internal/net/auth"
	"zeph/internal/net/buffers"
	"zeph/pkg/wire"
)

// If both ends of an encrypted session support it, large bulk data is sent in slices that each have their own tag
// (wire.Sliced). The sender reads, encrypts and writes one slice at a time, so it needs no buffer for the whole
// ciphertext and works within the CPU cache. The receiver decrypts each slice on arrival, while the sender encrypts the
// next. A sliced message is still a single frame, and is delivered only after its last slice (protocol 18.10).

// Sliced reports whether the session is encrypted and sends large bulk data in slices. The session must be open.
func (s *Session) Sliced() bool { return s.sliced }

// VerifiedReader is a file that can verify its content as it is read. An encrypted session sends sections only from
// such files, because unverified bytes might belong to someone else.
type VerifiedReader interface {
	// ReadVerified fills p with the bytes at offset off, and fails unless all of them have the expected content.
	ReadVerified(p []byte, off int64) error
}

func areVerified(sections []*io.SectionReader) bool {
	for _, section := range sections {
		file, _, _ := section.Outer()
		if _, ok := file.(VerifiedReader); !ok {
			return false
		}
	}
	return true
}

// slicer encrypts the bulk data of one message, followed by its sections.
type slicer struct {
	stream   *auth.Stream
	bulk     []byte              // the part that is not encrypted yet
	sections []*io.SectionReader // the ones that have not been read completely
	offset   int64               // bytes of sections[0] that have been read
}

// addSlices adds the bulk data and sections of a message, to be encrypted as they are written.
func (b *batch) addSlices(w *outgoing, out *auth.Sealer) {
	size := w.header.Payload - w.header.Body
	s := &slicer{stream: out.Stream(w.header.Counter, size), bulk: w.bulk, sections: w.sections}
	left := int(size)
	for ; left > wire.SliceSize; left -= wire.SliceSize {
		b.addPlain(zeros[:wire.SliceSize], s, nil)
	}
	b.addPlain(zeros[:left], s, w.free)
}

// Seal appends the next slice and its tag to dst, which must be empty and have room for them. The batch holds only a
// placeholder for the slice.
func (s *slicer) Seal(dst, placeholder []byte) []byte {
	n := len(placeholder)
	slice := s.bulk[:min(n, len(s.bulk))]
	s.bulk = s.bulk[len(slice):]
	if len(slice) < n {
		s.readSections(dst[copy(dst[:n], slice):n])
		slice = dst[:n]
	}
	return s.stream.Seal(dst, slice)
}

// readSections fills p with the next bytes of the sections. The frame's length has already been sent, so bytes that
// cannot be read or verified are replaced with zeros, which the peer detects with its own checksum (protocol 18.11).
func (s *slicer) readSections(p []byte) {
	for len(p) > 0 {
		file, start, size := s.sections[0].Outer()
		part := p[:min(int64(len(p)), size-s.offset)]
		if file.(VerifiedReader).ReadVerified(part, start+s.offset) != nil {
			clear(part)
		}
		p = p[len(part):]
		if s.offset += int64(len(part)); s.offset == size {
			s.sections, s.offset = s.sections[1:], 0
		}
	}
}

// readSlices reads a sliced message into the buffers from allocate, and decrypts it. Every slice arrives in the same
// scratch buffer, which stays in the CPU cache, and decryption moves it to its place in the message.
func (in *receiver) readSlices(fr frame, m *Message, front []byte) error {
	have, err := in.fill(front[:wire.HeaderSize+len(m.Body)], in.begin(fr))
	if err == nil {
		err = in.openBody(m, front)
	}
	if err != nil {
		return err
	}
	stream := in.channel.In.Stream(m.Counter, m.Payload-m.Header.Body)
	scratch := buffers.Get(stream.Next() + wire.TagSize)
	defer buffers.Put(scratch)
	for m.Bulk = m.Bulk[:0]; stream.Next() > 0; {
		sealed := scratch[:stream.Next()+wire.TagSize]
		if have, err = in.fill(sealed, have); err != nil {
			return err
		}
		if m.Bulk, err = stream.Open(m.Bulk, sealed); err != nil {
			return err
		}
	}
	in.frames++
	return nil
}
