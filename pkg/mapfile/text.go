package mapfile

import (
	"bytes"
	"errors"
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

// Error is an error with its position in a file. Columns count bytes.
type Error struct {
	Line, Col int // 1-based
	Msg       string
}

func (e *Error) Error() string { return fmt.Sprintf("line %d:%d: %s", e.Line, e.Col, e.Msg) }

// errorAt returns an error about the text at an offset.
func errorAt(text []byte, offset int, format string, args ...any) error {
	before := text[:offset]
	return &Error{
		Line: bytes.Count(before, []byte("\n")) + 1,
		Col:  offset - bytes.LastIndexByte(before, '\n'),
		Msg:  fmt.Sprintf(format, args...),
	}
}

// Text converts the contents of a file to UTF-8, without a byte-order mark or terminal colour codes. Lines end with
// "\n" or "\r\n". Bytes that are not valid UTF-8 are kept.
func Text(src []byte) ([]byte, error) {
	if err := refuseBinary(src); err != nil {
		return nil, err
	}
	text := unixLines(withoutColours(decode(src)))
	if i := bytes.IndexByte(text, 0); i >= 0 {
		return nil, errors.New("unknown binary file: expected a map as text or JSON")
	}
	return text, nil
}

// refuseBinary returns an error for binary files that people often pass instead of a map.
func refuseBinary(src []byte) error {
	for _, known := range []struct{ start, what string }{
		{"\x00\x00\x01\x00", "compiled Ceph map: decompile it first with crushtool -d"},
		{"\xff\xfe\x00\x00", "text in UTF-32: save it as UTF-8"},
		{"\x1f\x8b", "compressed with gzip: unpack it first with gunzip"},
		{"BZh", "compressed with bzip2: unpack it first with bunzip2"},
		{"\xfd7zXZ\x00", "compressed with xz: unpack it first with unxz"},
		{"\x28\xb5\x2f\xfd", "compressed with zstd: unpack it first with unzstd"},
		{"PK\x03\x04", "zip archive: unpack it first with unzip"},
	} {
		if bytes.HasPrefix(src, []byte(known.start)) {
			return errors.New(known.what)
		}
	}
	// An encoded osdmap starts with its version and the oldest version that can read it,
	// which has been 7 since Ceph 0.78.
	if len(src) > 1 && src[1] == 7 && src[0] >= 7 && src[0] < ' ' {
		return errors.New("binary osdmap: osdmaptool FILE --dump json prints it, " +
			"osdmaptool FILE --export-crush MAP extracts its CRUSH map")
	}
	return nil
}

// decode converts UTF-16 to UTF-8, and removes the byte-order mark. UTF-16 without a mark is recognized by a zero byte
// in the first two characters, which are ASCII in all maps.
func decode(src []byte) []byte {
	switch {
	case bytes.HasPrefix(src, []byte("\xef\xbb\xbf")):
		return src[3:]
	case bytes.HasPrefix(src, []byte("\xff\xfe")):
		return decodeUTF16(src[2:], 1)
	case bytes.HasPrefix(src, []byte("\xfe\xff")):
		return decodeUTF16(src[2:], 0)
	case len(src) >= 4 && src[0] != 0 && src[1] == 0 && src[2] != 0 && src[3] == 0:
		return decodeUTF16(src, 1)
	case len(src) >= 4 && src[0] == 0 && src[1] != 0 && src[2] == 0 && src[3] != 0:
		return decodeUTF16(src, 0)
	}
	return src
}

// decodeUTF16 converts UTF-16 to UTF-8. high is the index of the high byte in each unit.
func decodeUTF16(src []byte, high int) []byte {
	unit := func(i int) rune { return rune(src[i+high])<<8 | rune(src[i+1-high]) }
	text := make([]byte, 0, len(src)/2)
	for i := 0; i+1 < len(src); i += 2 {
		r := unit(i)
		if utf16.IsSurrogate(r) && i+3 < len(src) {
			if pair := utf16.DecodeRune(r, unit(i+2)); pair != utf8.RuneError {
				r = pair
				i += 2
			}
		}
		text = utf8.AppendRune(text, r)
	}
	return text
}

// withoutColours removes terminal colour escape sequences, such as those that "jq -C" writes.
func withoutColours(src []byte) []byte {
	start := []byte("\x1b[")
	before, rest, found := bytes.Cut(src, start)
	if !found {
		return src
	}
	text := append(make([]byte, 0, len(src)), before...)
	for found {
		end := bytes.IndexFunc(rest, func(r rune) bool { return r >= '@' })
		if end < 0 {
			break
		}
		before, rest, found = bytes.Cut(rest[end+1:], start)
		text = append(text, before...)
	}
	return text
}

// unixLines replaces each "\r" that is not followed by "\n", as in classic Mac OS files, with "\n".
func unixLines(text []byte) []byte {
	if bytes.Count(text, []byte("\r")) == bytes.Count(text, []byte("\r\n")) {
		return text
	}
	text = bytes.Clone(text)
	for i, c := range text {
		if c == '\r' && (i+1 == len(text) || text[i+1] != '\n') {
			text[i] = '\n'
		}
	}
	return text
}
