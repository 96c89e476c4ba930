package archive

import (
	"archive/tar"
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/cespare/xxhash/v2"
)

var (
	ErrCorrupt = errors.New("the archive is corrupt")
	// ErrRetracted means that the export withdrew the current object, which the caller must ignore.
	ErrRetracted = errors.New("the export retracted the object")
)

// Lost is the error for one object that an archive cannot provide. The caller may continue with the next object.
type Lost struct {
	Namespace, Name string // if Name is empty, the record is unreadable, and Err names the member
	Err             error
}

func (e *Lost) Error() string { return e.Err.Error() }
func (e *Lost) Unwrap() error { return e.Err }

// Reader reads and verifies an archive.
type Reader struct {
	Info Info

	in      *source
	tar     *tar.Reader
	objects uint64

	current *record        // the member being read
	sum     *xxhash.Digest // covers what has been read of its content
	ended   error          // what Read returns from now on; nil until the end of the content

	peeked    bool // the next member's headers have been read; current and peekedErr are the result
	peekedErr error
}

// source tracks the position in the stream, and the checksum of everything except the members' content.
type source struct {
	*bufio.Reader
	offset    int64
	inHeaders bool
	framing   *xxhash.Digest
	err       error // the input's error, including io.EOF
}

func (s *source) Read(b []byte) (int, error) {
	n, err := s.Reader.Read(b)
	if s.offset += int64(n); s.inHeaders {
		s.framing.Write(b[:n])
	}
	if err != nil {
		s.err = err
	}
	return n, err
}

// foreign explains inputs that are easily mistaken for an archive, by their first bytes.
var foreign = map[string]string{
	"\xce\xff\xce\xff": "Ceph wrote this archive, with rados export or ceph-objectstore-tool, and Zeph cannot read Ceph's format: " +
		"import it into Ceph, and copy the objects from there, for example with rados get and zeph put",
	"\x28\xb5\x2f\xfd": "the input is compressed: pipe it through zstd -dc",
	"\x1f\x8b":         "the input is compressed: pipe it through gzip -dc",
	"\xfd7zXZ\x00":     "the input is compressed: pipe it through xz -dc",
	"BZh":              "the input is compressed: pipe it through bzip2 -dc",
	"\x04\x22\x4d\x18": "the input is compressed: pipe it through lz4 -dc",
}

// NewReader reads the start of an archive.
func NewReader(in io.Reader) (*Reader, error) {
	r := &Reader{in: &source{Reader: bufio.NewReaderSize(in, bufferBytes), framing: xxhash.New()}, sum: xxhash.New()}
	r.tar = tar.NewReader(r.in)
	start, err := r.in.Peek(2 * block)
	for magic, why := range foreign {
		if bytes.HasPrefix(start, []byte(magic)) {
			return nil, errors.New(why)
		}
	}
	_, version, ours := strings.Cut(string(start), " comment="+formatName)
	version, _, _ = strings.Cut(version, " ")
	switch {
	case err != nil && err != io.EOF:
		return nil, err
	case len(start) == 0:
		return nil, errors.New("the input is empty")
	case !ours && (err == nil || !bytes.HasPrefix(start, []byte("PaxHeader"))):
		return nil, errors.New("the input is not an archive that zeph pool export wrote, or its start is corrupt; " +
			"to store the files of another tar archive, extract it and use zeph sync")
	case err == nil && formatName+version != format:
		return nil, fmt.Errorf("the archive has format %.10q, and this release reads only %q: upgrade zeph", version, format[len(formatName):])
	}
	text, err := "", r.nextMember()
	if err == nil {
		text, err = r.readNote()
	}
	if err != nil {
		return nil, err
	}
	if r.current.Kind != kindBegin || decodeJSON(text, &r.Info) != nil {
		return nil, fmt.Errorf("%w: it does not start with a valid archive.json", ErrCorrupt)
	}
	return r, nil
}

// Next returns the next object, whose data Read and Finish then provide and verify. The caller closes the object's
// omap, which has been verified. Next returns io.EOF only after a valid closing record.
func (r *Reader) Next() (*Object, error) {
	var omap *Omap
	var omapErr error
	err := r.nextMember()
	if err == nil && r.current.Kind == kindOmap {
		omap = NewOmap(true)
		omapErr = parseOmap(contentOf{r}, omap.Add)
		if err = r.skip(); err == nil {
			err = r.nextMember()
		}
	}
	if err == nil && r.current.Kind == kindObject {
		o := &r.current.Object
		r.objects++
		if omapErr == nil && omap.Sum() == r.current.OmapSum {
			o.Omap = omap
			return o, nil
		}
		if omapErr == nil {
			omapErr = fmt.Errorf("%w: the omap is missing or does not match its checksum", ErrCorrupt)
		}
		if err = r.Finish(); err == nil || err == ErrRetracted {
			err = &Lost{o.Namespace, o.Name, omapErr}
		}
	}
	if omap.Close(); err != nil {
		return nil, err
	}
	switch note := r.current; note.Kind {
	case kindOmitted:
		why, err := r.readNote()
		if err != nil {
			return nil, err
		}
		return nil, &Lost{note.Namespace, note.Name, fmt.Errorf("the export left it out: %s", why)}
	case kindEnd:
		return nil, r.readEnd()
	}
	return nil, fmt.Errorf("%w: unexpected member of kind %s before byte %d", ErrCorrupt, r.current.Kind, r.in.offset)
}

// Read reads the current object's data. It returns io.EOF only if all of the data matches its checksum.
func (r *Reader) Read(b []byte) (int, error) {
	if r.ended != nil {
		return 0, r.ended
	}
	n, err := contentOf{r}.Read(b)
	if err == io.EOF && !r.matches() {
		err = r.mismatch()
	}
	r.ended = err
	return n, err
}

// Finish reads the rest of the current object's data, and returns nil if all of the data matches its checksum.
func (r *Reader) Finish() error {
	_, err := io.Copy(io.Discard, r)
	return err
}

// contentOf reads the current member's content without verifying it.
type contentOf struct{ *Reader }

func (c contentOf) Read(b []byte) (int, error) {
	n, err := c.tar.Read(b)
	c.sum.Write(b[:n])
	if err != nil && err != io.EOF {
		err = c.broken(err)
	}
	return n, err
}

func (r *Reader) skip() error {
	_, err := io.Copy(io.Discard, contentOf{r})
	return err
}

func (r *Reader) matches() bool { return Sum(r.sum.Sum64()) == r.current.Sum }

// mismatch returns the error for an object whose data does not match its checksum. The next member tells whether that
// is intended.
func (r *Reader) mismatch() error {
	o := r.current
	err := r.nextMember()
	if err == nil && r.current.Kind == kindRetracted && r.current.Namespace == o.Namespace && r.current.Name == o.Name {
		if _, err := r.readNote(); err != nil {
			return err
		}
		r.objects--
		return ErrRetracted
	}
	r.peeked, r.peekedErr = true, err
	return &Lost{o.Namespace, o.Name, fmt.Errorf("%w: the data does not match its checksum", ErrCorrupt)}
}

// nextMember reads the headers of the next member.
func (r *Reader) nextMember() error {
	r.ended = nil
	if r.peeked {
		r.peeked = false
		return r.peekedErr
	}
	r.sum.Reset()
	r.in.inHeaders = true
	h, err := r.tar.Next()
	r.in.inHeaders = false
	if err != nil {
		return r.broken(err)
	}
	r.current, err = parseRecord(h.PAXRecords["comment"])
	sparse := false
	for key := range h.PAXRecords {
		sparse = sparse || strings.HasPrefix(key, "GNU.sparse.")
	}
	// The holes of a sparse member take time but no input, so only objects of a limited size may have them.
	if err == nil && (h.Typeflag != tar.TypeReg || uint64(h.Size) != r.current.Size ||
		sparse && (r.current.Kind != kindObject || r.current.Layout != Patched)) {
		err = errors.New("its header contradicts its record")
	}
	if err != nil { // the next call skips the content, without expanding any holes
		return &Lost{Err: fmt.Errorf("%w: member %.200q: %v", ErrCorrupt, h.Name, err)}
	}
	return nil
}

// broken returns the error for a stream that cannot be followed any further.
func (r *Reader) broken(err error) error {
	switch {
	case r.in.err == io.EOF:
		return fmt.Errorf("the archive is truncated: it ends after %d bytes, before its closing record is complete", r.in.offset)
	case r.in.err != nil:
		return r.in.err
	case err == io.EOF:
		return fmt.Errorf("%w: it has no closing record", ErrCorrupt)
	}
	return fmt.Errorf("%w: invalid tar header before byte %d", ErrCorrupt, r.in.offset)
}

// readNote reads and verifies a member that holds a line of text.
func (r *Reader) readNote() (string, error) {
	text, err := io.ReadAll(io.LimitReader(contentOf{r}, maxNote))
	if err == nil && !r.matches() {
		err = fmt.Errorf("%w: the member before byte %d does not match its checksum", ErrCorrupt, r.in.offset)
	}
	return strings.TrimSpace(string(text)), err
}

// readEnd verifies the closing record and the end of the stream, and returns io.EOF if they are valid.
func (r *Reader) readEnd() error {
	sum, err := io.ReadAll(contentOf{r})
	switch {
	case err != nil:
		return err
	case r.objects != r.current.Objects:
		return fmt.Errorf("%w: it has %d objects, but the export wrote %d", ErrCorrupt, r.objects, r.current.Objects)
	case string(sum) != Sum(r.in.framing.Sum64())+"\n":
		return fmt.Errorf("%w: its headers do not match the checksum in its closing record", ErrCorrupt)
	}
	end := r.in.offset + trailerBytes
	for buf := make([]byte, len(zeros)); r.in.err == nil; { // tapes and some tools add more zeros
		if n, _ := r.in.Read(buf); !bytes.Equal(buf[:n], zeros[:n]) {
			return fmt.Errorf("%w: data follows its closing record; import concatenated archives one by one", ErrCorrupt)
		}
	}
	if r.in.offset < end || r.in.err != io.EOF {
		return r.broken(nil)
	}
	return io.EOF
}
