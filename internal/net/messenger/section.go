package messenger

import (
	"errors"
	"io"
	"slices"
)

// FileSender is a Conn that can send a part of a file without copying it through this process.
type FileSender interface {
	// SendFile is like Writev for bufs followed by n bytes of file at offset off. It returns errors.ErrUnsupported,
	// without writing anything, if it cannot send this kind of file.
	SendFile(bufs [][]byte, file io.ReaderAt, off int64, n int, wait bool) (int, error)
}

// errSealedSections rejects Message.Sections that a session cannot send.
var errSealedSections = errors.New("sections of files need an open session; if it is encrypted, it must be sliced, " +
	"and the files must be VerifiedReaders")

// Sealed reports whether the session's messages are encrypted. The session must be open.
func (s *Session) Sealed() bool { return s.channel != nil }

func sectionBytes(sections []*io.SectionReader) (n int) {
	for _, s := range sections {
		n += int(s.Size())
	}
	return n
}

// filePart is a part of a batch whose bytes are in a file. In the batch's parts list, it is represented by a
// placeholder of zeros with the same length. The placeholder tracks how much is left to write. If the file cannot be
// read, the zeros are written instead, because the frame's length has already been sent.
type filePart struct {
	part int
	file io.ReaderAt // nil after an error
	end  int64       // offset in the file just past the part
}

// addSection adds a section of a file by reference.
func (b *batch) addSection(section *io.SectionReader) {
	file, off, n := section.Outer()
	for part := int64(0); n > 0; n -= part {
		part = min(n, int64(len(zeros)))
		off += part
		b.addReference(zeros[:part], nil)
		b.files = append(b.files, filePart{len(b.parts) - 1, file, off})
	}
}

// writeTo writes a prefix of the unwritten parts, like Conn.Writev. Each call sends at most one file-backed part.
func (b *batch) writeTo(c Conn, wait bool) (int, error) {
	for b.filesDone < len(b.files) && b.files[b.filesDone].part < b.next {
		b.filesDone++
	}
	if b.filesDone == len(b.files) {
		return c.Writev(b.unwritten(), wait)
	}
	f := &b.files[b.filesDone]
	if f.file == nil {
		return c.Writev(b.parts[b.next:f.part+1], wait)
	}
	left := len(b.parts[f.part])
	n, err := sendFile(c, b.parts[b.next:f.part], f.file, f.end-int64(left), left, wait)
	if err != nil {
		f.file = nil // if the error came from the connection, writing the zeros will report it
	}
	return n, nil
}

// sendFile calls c.SendFile if that is possible, and otherwise copies the file's bytes.
func sendFile(c Conn, bufs [][]byte, file io.ReaderAt, off int64, n int, wait bool) (int, error) {
	if sender, ok := c.(FileSender); ok {
		if n, err := sender.SendFile(bufs, file, off, n, wait); !errors.Is(err, errors.ErrUnsupported) {
			return n, err
		}
	}
	copied := getSlab(chunkSize)
	defer copied.put(false)
	n, err := file.ReadAt(copied.b[:min(n, chunkSize)], off)
	if n == 0 {
		return 0, err
	}
	return c.Writev(append(slices.Clip(bufs), copied.b[:n]), wait)
}
