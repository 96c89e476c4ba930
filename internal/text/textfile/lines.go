package textfile

import (
	"bufio"
	"bytes"
	"io"

	"golang.org/x/text/transform"
)

// Lines streams the lines of a file that is too large for Text. It handles byte-order marks, UTF-16 and all line
// endings, and leaves everything else as it is. A line may have up to bufio.MaxScanTokenSize bytes.
func Lines(r io.Reader) *bufio.Scanner {
	s := bufio.NewScanner(transform.NewReader(r, newDecoder()))
	s.Split(scanLine)
	return s
}

// scanLine is like bufio.ScanLines, but a "\r" ends a line too. It drops the byte-order marks of concatenated files.
func scanLine(data []byte, atEOF bool) (advance int, line []byte, err error) {
	end := bytes.IndexAny(data, "\r\n")
	mayContinue := end < 0 || (end == len(data)-1 && data[end] == '\r')
	switch {
	case len(data) == 0, mayContinue && !atEOF:
		return 0, nil, nil
	case end < 0:
		advance, end = len(data), len(data)
	case bytes.HasPrefix(data[end:], []byte("\r\n")):
		advance = end + 2
	default:
		advance = end + 1
	}
	return advance, bytes.TrimPrefix(data[:end], []byte("\ufeff")), nil
}
