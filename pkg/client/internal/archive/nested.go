package archive

import (
	"bytes"
	"fmt"
	"slices"
)

// byteRange is a range of offsets in an archive. It excludes end.
type byteRange struct{ start, end int64 }

// summary is the part of the closing member that says where the archive contains other archives of the same pool. Their
// members can be identical to the archive's own, so only their position tells them apart.
type summary struct {
	offset int64       // where the closing member starts
	nested []byteRange // in ascending order
}

// maxNested limits the ranges in a summary. Beyond it, the last range grows to cover the others.
const maxNested = 4096

func (s *summary) comment() string {
	words := []string{fmt.Sprintf("%x", uint64(s.offset))}
	for _, r := range s.nested {
		words = append(words, fmt.Sprintf("%x %x", uint64(r.start), uint64(r.end)))
	}
	return seal(summaryFormat, words)
}

// parseSummary returns nil if the text is corrupt.
func parseSummary(text string) *summary {
	n, ok := parseHex(unseal(text))
	if !ok || len(n)%2 == 0 {
		return nil
	}
	s := &summary{offset: int64(n[0])}
	for pair := range slices.Chunk(n[1:], 2) {
		s.nested = append(s.nested, byteRange{int64(pair[0]), int64(pair[1])})
	}
	return s
}

// mayBeNested reports whether a member that was found at an offset may lie in a nested archive, given the offset at
// which the closing member was found. If bytes were dropped or inserted, that may have been before or after the member.
func (s *summary) mayBeNested(at, closingAt int64) bool {
	shift := s.offset - closingAt
	first, last := at+min(shift, 0), at+max(shift, 0)
	return slices.ContainsFunc(s.nested, func(r byteRange) bool { return first < r.end && last >= r.start })
}

// nestingDetector finds the members whose content has the pool's id, and may therefore have labels with that id.
type nestingDetector struct {
	id    []byte // as it appears in a label
	tail  []byte // the last bytes that were scanned, which may be the start of the id
	found []byteRange
}

// scan examines the next part of a member's content, all of which is at the given range.
func (d *nestingDetector) scan(part []byte, content byteRange) {
	overlap := len(d.id) - 1
	seam := append(d.tail, part[:min(len(part), overlap)]...)
	if bytes.Contains(seam, d.id) || bytes.Contains(part, d.id) {
		d.add(content)
	}
	if len(part) < overlap {
		part = seam
	}
	d.tail = append(seam[:0], part[max(len(part)-overlap, 0):]...)
}

func (d *nestingDetector) add(content byteRange) {
	last := len(d.found) - 1
	isListed := last >= 0 && d.found[last].end == content.end
	if isListed || len(d.found) == maxNested {
		d.found[last].end = content.end
	} else {
		d.found = append(d.found, content)
	}
}
