package archive

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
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

// Reader reads and verifies an archive. After corrupt headers, it continues with the next intact member.
type Reader struct {
	Info Info // zero if the start of the archive is corrupt

	in      *source
	framing *xxhash.Digest // covers everything except the members' content
	objects uint64
	unsaved unsaved

	current *record          // the member being read
	stored  io.LimitedReader // what is left of it in the input
	padding int              // the length of the padding after that
	content io.Reader        // its content, including holes
	sum     *xxhash.Digest   // covers what has been read of its content
	ended   error            // what Read returns from now on; nil until the end of the content

	peeked bool    // current has not been returned yet
	queued []error // errors to return before current

	// See resync.go and trail.go.
	skipped bool   // some members were skipped, so framing is incomplete
	named   uint64 // number of skipped objects that were reported by name
	trail   trail

	// For an archive of release 0.5.
	last    stamp  // the stamp of the last intact member
	number  uint64 // the number of the next object
	gap     error  // describes the bytes that were just skipped
	unnamed []span // skipped objects whose names may still follow

	// For an archive of release 0.4.
	chains  []chain // the members after the first corruption
	doubted uint64  // number of objects to reject next, because they may be nested
}

var errForeign = errors.New("the input is not an archive that zeph pool export wrote; " +
	"to store the files of another tar archive, extract it and use zeph sync")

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

// Options configures a Reader.
type Options struct {
	// RiskStale accepts the members after a gap that no link bridges, although there is no closing member to prove that
	// they are the archive's own. Members that are evidently nested are still skipped.
	RiskStale bool
}

// NewReader reads the start of an archive. If in is an io.Seeker, the Reader skips sectors that cannot be read. The
// caller must call Close.
func NewReader(in io.Reader, opt Options) (*Reader, error) {
	r := &Reader{in: newSource(in), framing: xxhash.New(), sum: xxhash.New(), last: stamp{offset: -1}}
	r.trail.riskStale = opt.RiskStale
	start := r.in.peek(2 * block)
	for magic, why := range foreign {
		if bytes.HasPrefix(start, []byte(magic)) {
			return nil, errors.New(why)
		}
	}
	ours := bytes.HasPrefix(start, []byte(paxName+"\x00"))
	_, version, _ := strings.Cut(string(start), " comment="+formatName)
	version, _, _ = strings.Cut(version, " ")
	switch _, isTar := parseUstar(start, 0); {
	case len(start) == 0 && r.in.medium.err == io.EOF:
		return nil, errors.New("the input is empty")
	case len(start) < 2*block && (ours || r.in.medium.err != io.EOF):
		return nil, r.in.ended()
	case isTar && !ours:
		return nil, errForeign
	}
	first := r.in.peekMember()
	r.last.archive, r.trail.pool, r.trail.run = first.stamp.archive, first.label.pool, first.label.run
	err := r.advance()
	switch {
	case err == nil && r.current.Kind == kindBegin && !r.skipped:
		if text, err := r.readNote(); err != nil || decodeJSON(text, &r.Info) != nil {
			r.queued = append(r.queued, &Lost{Err: fmt.Errorf("%w: archive.json is invalid", ErrCorrupt)})
		}
		return r, nil
	case err == nil:
		r.peeked = true
		if !r.skipped {
			r.queued = append(r.queued, &Lost{Err: fmt.Errorf("%w: it does not start with archive.json", ErrCorrupt)})
		}
		return r, nil
	case version != "" && formatName+version != format:
		err = fmt.Errorf("the archive has format %.10q, and this release reads only %q: upgrade zeph", version, format[len(formatName):])
	case !ours && !r.trail.unproven && r.in.medium.err == io.EOF:
		err = errForeign
	}
	r.Close()
	return nil, err
}

// Close releases the temporary file, if there is one.
func (r *Reader) Close() {
	if f := r.in.spool; f != nil {
		f.Close()
		os.Remove(f.Name())
	}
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
			err = r.advance()
		}
		if err == nil && (r.current.Kind != kindObject || r.current.OmapSum == "") { // the omap's object is lost
			omap.Close()
			r.peeked = true
			if r.skipped {
				return r.Next()
			}
			return nil, fmt.Errorf("%w: the omap before byte %d has no object", ErrCorrupt, r.in.offset)
		}
	}
	if err == nil && r.current.Kind == kindObject {
		o := &r.current.Object
		if r.doubted > 0 {
			r.doubted--
			omapErr = fmt.Errorf("%w: this record may belong to an archive that is stored as an object", ErrCorrupt)
		} else {
			r.objects++
		}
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
	omap.Close()
	if err != nil {
		return nil, err
	}
	switch note := r.current; note.Kind {
	case kindOmitted:
		why, err := r.readNote()
		if err != nil {
			return nil, &Lost{note.Namespace, note.Name, err}
		}
		return nil, &Lost{note.Namespace, note.Name, fmt.Errorf("the export left it out: %s", why)}
	case kindEnd:
		return nil, r.readEnd()
	}
	return nil, &Lost{Err: fmt.Errorf("%w: unexpected member of kind %s before byte %d", ErrCorrupt, r.current.Kind, r.in.offset)}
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
	n, err := c.content.Read(b)
	c.sum.Write(b[:n])
	if err != nil && c.stored.N > 0 && len(c.in.peek(1)) == 0 {
		err = c.in.ended()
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
	err := r.advance()
	if err == nil && r.current.Kind == kindRetracted && r.current.Namespace == o.Namespace && r.current.Name == o.Name {
		if _, err := r.readNote(); err != nil {
			r.queued = append(r.queued, &Lost{Err: err})
		}
		r.objects--
		return ErrRetracted
	}
	r.peeked = true
	if err != nil {
		r.queued = append(r.queued, err)
	}
	return &Lost{o.Namespace, o.Name, fmt.Errorf("%w: the data does not match its checksum", ErrCorrupt)}
}

// nextMember makes the next member the current one. If that reveals losses, it first returns them, one at a time.
func (r *Reader) nextMember() error {
	r.ended = nil
	if !r.peeked {
		if err := r.advance(); err != nil {
			r.queued = append(r.queued, err)
		}
	}
	if r.peeked = len(r.queued) > 0; !r.peeked {
		return nil
	}
	err := r.queued[0]
	r.queued = r.queued[1:]
	return err
}

// advance reads the headers of the next intact member. Its errors are final.
func (r *Reader) advance() (err error) {
	defer func() {
		if err != nil {
			r.closeGaps(r.in.offset)
		}
	}()
	io.Copy(io.Discard, &r.stored)
	if len(r.in.peek(r.padding+block)) < r.padding+block {
		return r.in.ended()
	}
	r.frame(r.padding)
	m := r.in.peekMember()
	if m.err == io.ErrUnexpectedEOF {
		return r.in.ended()
	}
	if m.err != nil || !r.belongs(&m) {
		if m, err = r.resync(m); err != nil {
			return err
		}
	}
	if r.trail.pool != 0 {
		r.noteLabel(&m)
	} else {
		r.noteNumber(&m)
	}
	r.frame(m.headers)
	r.sum.Reset()
	r.unsaved = m.unsaved
	r.current, r.padding = m.record, len(padding(m.stored))
	r.stored = io.LimitedReader{R: r.in, N: int64(m.stored)}
	r.content = &r.stored
	if m.sparse {
		r.content = expand(&r.stored, m.Size, r.framing)
	}
	return nil
}

// frame consumes n bytes that are not content.
func (r *Reader) frame(n int) {
	r.framing.Write(r.in.peek(n))
	r.in.drop(n)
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
	end := r.in.offset + trailerBytes
	switch written := r.current.Objects; {
	case err != nil:
		return err
	case r.objects > written || r.objects+r.named < written:
		return fmt.Errorf("%w: it has %d objects, but the export wrote %d", ErrCorrupt, r.objects, written)
	case !r.skipped && string(sum) != Sum(r.framing.Sum64())+"\n":
		return fmt.Errorf("%w: its headers do not match the checksum in its closing record", ErrCorrupt)
	case !r.in.onlyZeros(): // tapes and some tools add more zeros
		return fmt.Errorf("%w: data follows its closing record; import concatenated archives one by one", ErrCorrupt)
	case r.in.offset < end || r.in.medium.err != io.EOF:
		return r.in.ended()
	}
	return io.EOF
}
