package archive

import (
	"bytes"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"zeph/internal/disk/filestat"
	"zeph/pkg/store"
)

const (
	block    = 512
	maxOctal = 1<<33 - 1 // the largest size or time that a ustar header can hold

	paxName = "PaxHeader" // the name in each PAX header

	usualMode fs.FileMode = 0o644

	// Fields that tar ignores in a PAX header.
	linkAt      = 157 // offset of the link name, which holds a stamp
	prefixAt    = 345 // offset of the name's prefix, which holds a label
	prefixBytes = 155
)

var zeros [store.BlockSize]byte

// filler takes the place of the zeros that usually follow text and content in a tar stream. Readers stop at its first
// byte. restic ends a chunk at any 64 zeros, so among small objects its chunks would have a fixed size, and one new
// object would shift all later ones.
var filler = append([]byte{0}, bytes.Repeat([]byte{'.'}, block-1)...)

// padding returns the bytes that follow n bytes of content.
func padding(n uint64) []byte { return filler[:-n%block] }

// Extent is a range of an object's data that is not a hole.
type Extent struct{ Start, End int }

// Extents returns the ranges of data that are left if each aligned block of zeros is a hole.
func Extents(data []byte) (all []Extent) {
	for start := 0; start < len(data); start += store.BlockSize {
		end := min(start+store.BlockSize, len(data))
		switch last := len(all) - 1; {
		case bytes.Equal(data[start:end], zeros[:end-start]):
		case last >= 0 && all[last].End == start:
			all[last].End = end
		default:
			all = append(all, Extent{start, end})
		}
	}
	return all
}

// appendHeaders appends all that precedes a member's content: a PAX header with the label, the comments and the record,
// and a ustar header. If sparse is not nil, the member is a sparse file in GNU's PAX format 1.0, and its content is
// only these extents.
func appendHeaders(
	b []byte, path string, r *record, modified uint64, sparse []Extent, l label, comments []string,
) []byte {
	var pax, sparseMap []byte
	name, size := path, r.Size
	if sparse != nil {
		sparseMap, size = fmt.Appendf(nil, "%d\n", len(sparse)), 0
		for _, e := range sparse {
			sparseMap = fmt.Appendf(sparseMap, "%d\n%d\n", e.Start, e.End-e.Start)
			size += uint64(e.End - e.Start)
		}
		sparseMap = append(sparseMap, padding(uint64(len(sparseMap)))...)
		name, size = "GNUSparseFile.0/"+r.Sum, size+uint64(len(sparseMap))
		pax = appendPAX(appendPAX(pax, "GNU.sparse.major", "1"), "GNU.sparse.minor", "0")
		pax = appendPAX(appendPAX(pax, "GNU.sparse.name", path), "GNU.sparse.realsize", strconv.FormatUint(r.Size, 10))
	} else if len(path) > 100 || strings.ContainsFunc(path, func(c rune) bool { return c > '~' }) {
		name, pax = "PaxPath/"+r.Sum, appendPAX(pax, "path", path)
	}
	if size > maxOctal {
		size, pax = 0, appendPAX(pax, "size", strconv.FormatUint(size, 10))
	}
	pax = appendPAX(pax, "mtime", fmt.Sprintf("%d.%03d", modified/1000, modified%1000))
	for _, text := range comments {
		pax = appendPAX(pax, "comment", text)
	}
	pax = appendPAX(pax, "comment", r.comment())
	seconds := min(modified/1000, maxOctal)
	b = appendUstar(b, paxName, l.String(), 'x', usualMode, uint64(len(pax)), seconds)
	b = append(append(b, pax...), padding(uint64(len(pax)))...)
	return append(appendUstar(b, name, "", '0', r.mode(), size, seconds), sparseMap...)
}

// mode returns the permissions with which tar extracts a member.
func (r *record) mode() fs.FileMode {
	if r.Kind == kindOmap { // the omaps of an S3 pool can hold secret keys
		return 0o600
	}
	return usualMode & filestat.Parse(r.Xattrs, r.Sum).Limit()
}

// appendPAX appends "LENGTH KEY=VALUE\n", where LENGTH includes its own digits.
func appendPAX(b []byte, key, value string) []byte {
	rest := len(key) + len(value) + len(" =\n")
	length := rest + len(strconv.Itoa(rest+len(strconv.Itoa(rest))))
	b = append(strconv.AppendInt(b, int64(length), 10), ' ')
	return append(append(append(append(b, key...), '='), value...), '\n')
}

// appendUstar appends a header block, with the fields at the offsets that POSIX specifies.
func appendUstar(b []byte, name, prefix string, typ byte, mode fs.FileMode, size, seconds uint64) []byte {
	b = append(b, zeros[:block]...)
	h := b[len(b)-block:]
	setField(h[:100], name)
	octal(h[100:107], uint64(mode))
	octal(h[108:115], 0) // owner
	octal(h[116:123], 0) // group
	octal(h[124:135], size)
	octal(h[136:147], seconds)
	h[156] = typ
	setField(h[linkAt:][:100], "")
	copy(h[257:], "ustar\x0000")
	setField(h[265:297], "") // owner
	setField(h[297:329], "") // group
	setField(h[prefixAt:][:prefixBytes], prefix)
	octal(h[148:154], checksum(h))
	h[155] = ' '
	return b
}

// checksum returns the checksum of a header block, which counts its own field as spaces.
func checksum(h []byte) uint64 {
	sum := uint64(8 * ' ')
	for _, c := range h[:148] {
		sum += uint64(c)
	}
	for _, c := range h[156:block] {
		sum += uint64(c)
	}
	return sum
}

// parseUstar returns the size in a header block, and reports whether the block is intact and has the given type. Type 0
// stands for any.
func parseUstar(h []byte, typ byte) (size uint64, ok bool) {
	if len(h) < block {
		return 0, false
	}
	sum, sumErr := strconv.ParseUint(field(h[148:154]), 8, 64)
	size, sizeErr := strconv.ParseUint(field(h[124:135]), 8, 64)
	return size, sumErr == nil && sizeErr == nil && sum == checksum(h) && (typ == 0 || h[156] == typ)
}

// field returns the text of a header field.
func field(b []byte) string {
	text, _, _ := bytes.Cut(b, zeros[:1])
	return string(text)
}

func setField(b []byte, text string) {
	n := copy(b, text)
	copy(b[n:], filler)
}

func octal(field []byte, n uint64) {
	for i := len(field) - 1; i >= 0; i, n = i-1, n/8 {
		field[i] = '0' + byte(n%8)
	}
}
