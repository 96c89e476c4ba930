package mapfile

import (
	"bytes"
	"errors"
	"fmt"

	"zeph/internal/text/textfile"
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
// "\n" or "\r\n". Non-breaking spaces outside quotes become plain spaces. Other bytes that are not valid UTF-8 are
// kept.
func Text(src []byte) ([]byte, error) {
	if err := refuseBinary(src); err != nil {
		return nil, err
	}
	text, err := textfile.Text(src)
	if err != nil {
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
	// A binary osdmap starts with two bytes: its encoding version and the oldest compatible version. The oldest
	// compatible version has been 7 since Ceph 0.78.
	if len(src) > 1 && src[1] == 7 && src[0] >= 7 && src[0] < ' ' {
		return errors.New("binary osdmap: osdmaptool FILE --dump json prints it, " +
			"osdmaptool FILE --export-crush MAP extracts its CRUSH map")
	}
	return nil
}
