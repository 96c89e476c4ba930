package archive

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// stamp ties a member to its place in one archive, so that the members of an archive that is stored as an object cannot
// pass for members of the outer one. Only release 0.5 wrote stamps, so other members have the zero value.
type stamp struct {
	archive uint64 // random, and never 0
	offset  int64  // where the member's headers start
	number  uint64 // the number of objects before the member, including retracted ones
}

const stampFormat = "%016x %d %d"

// member is what could be parsed of a member's headers.
type member struct {
	*record // nil if it is corrupt or invalid
	label   label
	stamp   stamp
	echo    echo
	summary *summary // nil except in a closing member with a label
	unsaved unsaved
	path    string
	sparse  bool

	headers int    // length of the PAX header, its records and the ustar header; 0 if that is unknown
	stored  uint64 // length of what follows them, without padding
	err     error  // nil if the headers are intact
}

// isUnmarked reports whether a member has neither a label nor a stamp, as in an archive of release 0.4.
func (m *member) isUnmarked() bool { return m.label.pool == 0 && m.stamp.archive == 0 }

// length returns the distance to the next member, or 0 if it is unknown.
func (m *member) length() int64 {
	if m.headers == 0 {
		return 0
	}
	return int64(m.headers) + int64(m.stored) + int64(len(padding(m.stored)))
}

const (
	maxPAX    = 1 << 20 // maximum length of a member's PAX records, as in archive/tar
	maxStored = 1 << 60 // keeps offsets from overflowing
)

var errHeader = errors.New("its tar header is invalid")

// peekMember parses the headers at the current position, without consuming them. The tar headers and the record each
// have a checksum, so if only one of them is corrupt, the other still provides the member's name and length.
func (s *source) peekMember() (m member) {
	first := s.peek(block)
	paxSize, intact := parseUstar(first, 'x')
	if intact {
		if link := field(first[linkAt:][:100]); link != "" {
			_, err := fmt.Sscanf(link, stampFormat, &m.stamp.archive, &m.stamp.offset, &m.stamp.number)
			intact = err == nil
		} else if text := field(first[prefixAt:][:prefixBytes]); text != "" {
			m.label, intact = parseLabel(text)
		}
	}
	end, comment, large := block, "", ""
	for !intact || uint64(end-block) < paxSize {
		key, value, n := s.peekPAX(end)
		end += n
		if n == 0 {
			break
		}
		switch word, text, _ := strings.Cut(value, " "); {
		case key == "comment" && word == echoFormat:
			m.echo.names = unseal(text)
		case key == "comment" && word == numberedEchoFormat:
			m.echo = parseNumberedEcho(text)
		case key == "comment" && word == summaryFormat:
			m.summary = parseSummary(text)
		case key == "comment" && word == unsavedFormat:
			m.unsaved = parseUnsaved(text)
		case key == "comment":
			comment = value
		case key == "size":
			large = value
		case key == "path", key == "GNU.sparse.name":
			m.path = value
		}
		m.sparse = m.sparse || strings.HasPrefix(key, "GNU.sparse.")
	}
	if intact && paxSize <= maxPAX {
		end = block + int(paxSize)
	}
	end += len(padding(uint64(end)))
	if m.record, m.err = parseRecord(comment); m.err != nil {
		m.record = nil
	}
	headers := s.peek(end + block)
	second := headers[min(end, len(headers)):]
	size, sized := parseUstar(second, '0')
	if sized && m.path == "" {
		m.path = field(second[:100])
	}
	if sized && size == 0 { // the size may be too large for a ustar header, or the PAX record that says so may be lost
		size, _ = strconv.ParseUint(large, 10, 64)
		sized = m.record != nil || (large == "" && comment != "")
	}
	switch {
	case len(second) < block:
		m.err = io.ErrUnexpectedEOF
		return m
	case !intact || (!sized && m.err == nil):
		m.err = errHeader
	case m.err != nil:
	// The holes of a sparse member take time but no input, so only objects of a limited size may have them.
	case m.sparse && (m.Kind != kindObject || m.Layout != Patched), !m.sparse && size != m.Size:
		m.err = errors.New("its header contradicts its record")
		return m
	}
	if m.record != nil && !m.sparse {
		size, sized = m.Size, true
	}
	if sized && size < maxStored {
		m.headers, m.stored = end+block, size
	} else if m.err == nil {
		m.err = errHeader
	}
	return m
}

// peekPAX parses the PAX record that starts at bytes after the current position. n is its length, or 0 if it is
// invalid.
func (s *source) peekPAX(at int) (key, value string, n int) {
	const mostDigits = 7
	b := s.peek(at + mostDigits + 1)
	digits, _, _ := bytes.Cut(b[min(at, len(b)):], []byte(" "))
	n, err := strconv.Atoi(string(digits))
	if err != nil || n < len(digits)+len(" =\n") || at+n > block+maxPAX {
		return "", "", 0
	}
	skip := len(digits) + 1
	if b = s.peek(at + n); len(b) < at+n || b[at+n-1] != '\n' {
		return "", "", 0
	}
	key, value, _ = strings.Cut(string(b[at+skip:at+n-1]), "=")
	return key, value, n
}

// findMember advances to the next member whose headers are intact, at any offset, because bytes may have been dropped.
// It reports false at the end of the input.
func (s *source) findMember() (member, bool) {
	start := []byte(paxName + "\x00")
	for {
		b := s.peek(max(s.Buffered(), block))
		if len(b) < block {
			return member{}, false
		}
		at := bytes.Index(b, start)
		if at < 0 {
			s.drop(len(b) - len(start))
			continue
		}
		s.drop(at)
		if _, ok := parseUstar(s.peek(block), 'x'); ok {
			if m := s.peekMember(); m.err == nil {
				return m, true
			}
		}
		s.drop(1)
	}
}

// zeroReader provides the holes of a sparse member.
type zeroReader struct{}

func (zeroReader) Read(b []byte) (int, error) {
	clear(b)
	return len(b), nil
}

// expand parses the map at the start of a sparse member's stored bytes, copies it to framing, and returns the content.
// If the map is corrupt, the content does not match its checksum.
func expand(stored *io.LimitedReader, size uint64, framing io.Writer) io.Reader {
	var text []byte
	number := func() (uint64, bool) {
		for bytes.IndexByte(text, '\n') < 0 {
			more := make([]byte, block)
			if _, err := io.ReadFull(io.TeeReader(stored, framing), more); err != nil || len(text) > block {
				return 0, false
			}
			text = append(text, more...)
		}
		line, rest, _ := bytes.Cut(text, []byte("\n"))
		n, err := strconv.ParseUint(string(line), 10, 64)
		text = rest
		return n, err == nil && n <= size
	}
	var parts []io.Reader
	count, ok := number()
	for at, left := uint64(0), min(count, size/uint64(len(zeros))+2); ok && left > 0; left-- {
		start, ok1 := number()
		length, ok2 := number()
		if ok = ok1 && ok2 && start >= at && start+length <= size; ok {
			parts = append(parts, io.LimitReader(zeroReader{}, int64(start-at)), io.LimitReader(stored, int64(length)))
			at = start + length
		}
	}
	return io.MultiReader(parts...)
}
