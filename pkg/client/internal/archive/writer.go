package archive

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"

	"github.com/cespare/xxhash/v2"
)

// bufferBytes is large enough to batch small objects, and small enough that large ones bypass the buffer.
const bufferBytes = 256 << 10

// Writer writes an archive. Once a write has failed, every method returns that error.
type Writer struct {
	out     *bufio.Writer
	framing *xxhash.Digest // covers everything except the members' content
	headers []byte         // reused between members
	paths   paths
	created uint64 // in milliseconds since 1970
	objects uint64
	unsaved unsaved
	labels  labeler
	nesting nestingDetector
	start   int64 // the offset of the current member's content

	size, left uint64 // size of the current member's content, and how much of it is still to be written
}

// NewWriter starts an archive.
func NewWriter(out io.Writer, info Info) *Writer {
	w := &Writer{out: bufio.NewWriterSize(out, bufferBytes), framing: xxhash.New(), created: uint64(info.Created.UnixMilli())}
	w.labels = newLabeler(info)
	w.nesting.id = []byte(Sum(w.labels.pool))
	text, err := json.Marshal(info)
	if err != nil {
		panic(err)
	}
	w.note("archive.json", record{Kind: kindBegin}, string(text))
	return w
}

// Err returns the error of the first write that failed.
func (w *Writer) Err() error {
	_, err := w.out.Write(nil)
	return err
}

// Add writes an object.
func (w *Writer) Add(o *Object, data []byte) error {
	all := []Extent{{0, len(data)}}
	var sparse []Extent
	if o.Layout == Patched && len(data) > 0 {
		if found := Extents(data); len(found) != 1 || found[0] != all[0] {
			if len(found) == 0 || found[len(found)-1].End < len(data) {
				found = append(found, Extent{len(data), len(data)}) // GNU tar takes the file's size from the last extent
			}
			all, sparse = found, found
		}
	}
	if err := w.beginObject(o, sparse); err != nil {
		return err
	}
	for _, e := range all {
		w.Write(data[e.Start:e.End])
	}
	return w.Err()
}

// Begin starts an object whose data follows through Write. If the data cannot be completed, call Retract.
func (w *Writer) Begin(o *Object) error { return w.beginObject(o, nil) }

func (w *Writer) beginObject(o *Object, sparse []Extent) error {
	path, omapSum := w.paths.of(o.Namespace, o.Name), o.Omap.Sum()
	if omapSum != "" {
		w.begin("omaps/"+path, &record{Kind: kindOmap, Object: Object{Size: o.Omap.size(), Sum: omapSum}}, o.Modified, nil)
		if _, err := io.Copy(w, o.Omap.lines()); err != nil {
			return err
		}
	}
	w.begin(path, &record{Kind: kindObject, Object: *o, OmapSum: omapSum}, o.Modified, sparse)
	w.objects++
	return w.Err()
}

// Write writes a part of the current object's data.
func (w *Writer) Write(data []byte) (int, error) {
	if uint64(len(data)) > w.left {
		panic("archive: more data than the member's size")
	}
	w.left -= uint64(len(data))
	w.nesting.scan(data, byteRange{w.start, w.start + int64(w.size)})
	return w.out.Write(data)
}

// Retract withdraws the object that Begin started. Its header has already promised a size, so the rest of its data is
// filled with text.
func (w *Writer) Retract(o *Object) error {
	for text := bytes.Repeat([]byte("retracted\n"), bufferBytes/8); w.left > 0 && w.Err() == nil; {
		w.Write(text[:min(w.left, uint64(len(text)))])
	}
	w.objects--
	return w.noteAbout(kindRetracted, o.Namespace, o.Name, "the object could not be read to its end; a later member replaces it, unless it was removed")
}

// Omit records that an object exists but could not be exported.
func (w *Writer) Omit(namespace, name string, why error) error {
	return w.noteAbout(kindOmitted, namespace, name, why.Error())
}

func (w *Writer) noteAbout(kind, namespace, name, text string) error {
	return w.note(kind+"/"+escape(namespace, name), record{Kind: kind, Object: Object{Namespace: namespace, Name: name}}, text)
}

// note writes a member whose content is a line of text.
func (w *Writer) note(path string, r record, text string) error {
	text = text[:min(len(text), maxNote-1)] + "\n"
	r.Size, r.Sum = uint64(len(text)), Sum(xxhash.Sum64String(text))
	w.begin(path, &r, w.created, nil)
	_, err := w.Write([]byte(text))
	return err
}

// Close writes the closing record and flushes. An archive without that record counts as truncated.
func (w *Writer) Close() error {
	w.begin("end", &record{Kind: kindEnd, Object: Object{Size: endBytes}, Objects: w.objects}, w.created, nil)
	fmt.Fprintln(w, Sum(w.framing.Sum64()))
	w.out.Write(zeros[:trailerBytes])
	return w.out.Flush()
}

const (
	endBytes     = 17                 // the closing record's content: a checksum and a newline
	trailerBytes = 3*block - endBytes // the closing record's padding, and the two blocks that end a tar stream
)

// begin pads the previous member and writes the headers of the next.
func (w *Writer) begin(path string, r *record, modified uint64, sparse []Extent) {
	if w.left > 0 && w.Err() == nil {
		panic("archive: less data than the member's size")
	}
	pad := padding(w.size)
	offset := w.start + int64(w.size) + int64(len(pad))
	w.size = r.Size
	if sparse != nil {
		w.size = 0
		for _, e := range sparse {
			w.size += uint64(e.End - e.Start)
		}
	}
	w.left = w.size

	var comments []string
	l, names := w.labels.next(path, r, offset, w.size)
	if names != nil {
		comments = append(comments, seal(echoFormat, names))
	}
	if r.Kind == kindEnd {
		comments = append(comments, (&summary{offset, w.nesting.found}).comment())
		if w.unsaved.count > 0 {
			comments = append(comments, w.unsaved.comment())
		}
	}
	w.headers = appendHeaders(append(w.headers[:0], pad...), path, r, modified, sparse, l, comments)
	w.start = offset + int64(len(w.headers)-len(pad))
	w.framing.Write(w.headers)
	w.out.Write(w.headers)
}
