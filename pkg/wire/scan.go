package wire

import (
	"cmp"
	"encoding/binary"
	"math"
	"unicode/utf8"
)

// The most frequent message bodies are encoded and decoded without reflection, by their AppendCBOR and scan methods.
// scan decodes what AppendCBOR writes, and also accepts integers that are not in their shortest form. On any other
// input (an unknown key, keys out of order, null, malformed bytes) scan returns false and decoding falls back to the
// CBOR library, so only the library decides what is valid.

// The CBOR major types, shifted into the top three bits of an item's first byte, and the encodings of false and true.
const (
	majorUint  = 0 << 5
	majorInt   = 1 << 5
	majorBytes = 2 << 5
	majorText  = 3 << 5
	majorArray = 4 << 5
	majorMap   = 5 << 5
	majorMask  = 7 << 5
	cborFalse  = 0xf4
	cborTrue   = 0xf5
)

// appendHead appends a major type and its argument in the shortest form.
func appendHead(b []byte, major byte, n uint64) []byte {
	switch {
	case n < 24:
		return append(b, major|byte(n))
	case n <= math.MaxUint8:
		return append(b, major|24, byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(b, major|25), uint16(n))
	case n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(b, major|26), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(b, major|27), n)
}

func appendInt(b []byte, n int64) []byte {
	if n < 0 {
		return appendHead(b, majorInt, uint64(^n))
	}
	return appendHead(b, majorUint, uint64(n))
}

// mapAppender appends a map of at most 23 fields with keys below 24, so that the map's head and each key take one byte.
// Fields must be appended in ascending order of their keys.
type mapAppender struct {
	b    []byte
	head int // index in b of the map's first byte, which counts the fields
}

func appendMap(b []byte) mapAppender { return mapAppender{append(b, majorMap), len(b)} }

func (m *mapAppender) key(k byte) {
	m.b[m.head]++
	m.b = append(m.b, k)
}

func (m *mapAppender) uint(k byte, n uint64) {
	m.key(k)
	m.b = appendHead(m.b, majorUint, n)
}

func (m *mapAppender) int(k byte, n int64) {
	m.key(k)
	m.b = appendInt(m.b, n)
}

func (m *mapAppender) text(k byte, s string) {
	m.key(k)
	m.b = append(appendHead(m.b, majorText, uint64(len(s))), s...)
}

// unlessZero and the methods below it omit a field whose value is zero.
func (m *mapAppender) unlessZero(k byte, n uint64) {
	if n != 0 {
		m.uint(k, n)
	}
}

func (m *mapAppender) intUnlessZero(k byte, n int64) {
	if n != 0 {
		m.int(k, n)
	}
}

func (m *mapAppender) unlessEmpty(k byte, s string) {
	if s != "" {
		m.text(k, s)
	}
}

func (m *mapAppender) ifTrue(k byte, is bool) {
	if is {
		m.key(k)
		m.b = append(m.b, cborTrue)
	}
}

// scanner decodes CBOR. After the first unexpected item it gives up: it sets declined, and all further reads return
// zero values.
type scanner struct {
	b        []byte
	at       int
	text     string // copy of b, made lazily; all decoded strings are substrings of it
	declined bool
	longest  uint64 // maximum length of an array; 0 means maxElements
}

// done reports whether the whole input was consumed without encountering an unexpected item.
func (s *scanner) done() bool { return !s.declined && s.at == len(s.b) }

func (s *scanner) left() int { return len(s.b) - s.at }

func (s *scanner) decline() uint64 {
	s.declined = true
	s.at = len(s.b)
	return 0
}

// peek returns the major type of the next item. At the end of the input it returns the major type for CBOR tags, which
// every caller rejects.
func (s *scanner) peek() byte {
	if s.at >= len(s.b) {
		return 6 << 5
	}
	return s.b[s.at] & majorMask
}

// head decodes an item's argument. The item must have the given major type.
func (s *scanner) head(major byte) uint64 {
	if s.at < len(s.b) && s.b[s.at]-major < 24 { // most arguments are small
		s.at++
		return uint64(s.b[s.at-1] - major)
	}
	if s.peek() != major {
		return s.decline()
	}
	size := 1 << (s.b[s.at] - major - 24)
	if size > 8 || s.left() <= size { // 28 to 30 are reserved, and 31 means indefinite length
		return s.decline()
	}
	n := bigEndian(s.b[s.at+1 : s.at+1+size])
	s.at += 1 + size
	return n
}

// bigEndian reads 1, 2, 4 or 8 bytes.
func bigEndian(b []byte) uint64 {
	switch len(b) {
	case 1:
		return uint64(b[0])
	case 2:
		return uint64(binary.BigEndian.Uint16(b))
	case 4:
		return uint64(binary.BigEndian.Uint32(b))
	}
	return binary.BigEndian.Uint64(b)
}

// scanUint decodes an unsigned integer, and makes the scan fail if the value overflows T.
func scanUint[T ~uint8 | ~uint16 | ~uint32 | ~uint64](s *scanner) T {
	n := s.head(majorUint)
	if uint64(T(n)) != n {
		s.decline()
	}
	return T(n)
}

func (s *scanner) int() int64 {
	major := s.peek()
	if major != majorInt {
		major = majorUint
	}
	n := s.head(major)
	if n > math.MaxInt64 {
		s.decline()
	}
	if major == majorInt {
		return ^int64(n)
	}
	return int64(n)
}

func (s *scanner) bool() bool {
	if s.left() == 0 || (s.b[s.at] != cborTrue && s.b[s.at] != cborFalse) {
		s.decline()
		return false
	}
	s.at++
	return s.b[s.at-1] == cborTrue
}

// content decodes a text or byte string. The result aliases the input.
func (s *scanner) content(major byte) []byte {
	n := s.head(major)
	if n > uint64(s.left()) {
		s.decline()
		return nil
	}
	s.at += int(n)
	return s.b[s.at-int(n) : s.at]
}

// string decodes a string. All strings of a body share one allocation.
func (s *scanner) string() string {
	b := s.content(majorText)
	if !utf8.Valid(b) {
		s.decline()
	}
	if s.declined || len(b) == 0 {
		return ""
	}
	if s.text == "" {
		s.text = string(s.b)
	}
	return s.text[s.at-len(b) : s.at]
}

// array decodes the length of an array. Each element takes at least one byte, so the length may not exceed the
// remaining input; this keeps a short message from causing a large allocation.
func (s *scanner) array() int {
	n := s.head(majorArray)
	if n > cmp.Or(s.longest, maxElements) || n > uint64(s.left()) {
		return int(s.decline())
	}
	return int(n)
}

// fields iterates over the keys of a map, which must be positive and ascending.
type fields struct {
	left uint64
	key  uint64
}

func (s *scanner) fields() fields { return fields{left: s.head(majorMap)} }

func (s *scanner) next(f *fields) bool {
	if f.left == 0 || s.declined {
		return false
	}
	key := s.head(majorUint)
	if key <= f.key {
		s.decline()
	}
	f.left, f.key = f.left-1, key
	return !s.declined
}
