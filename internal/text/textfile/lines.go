package textfile

import (
	"bufio"
	"bytes"
	"io"
)

// Lines streams the lines of a file that is too large for Text. It handles byte-order marks, UTF-16 and all line
// endings, and leaves everything else as it is. A line may have up to bufio.MaxScanTokenSize bytes.
func Lines(r io.Reader) *bufio.Scanner {
	s := bufio.NewScanner(r)
	var mark []byte // the byte-order mark of the file's encoding; nil until it is known
	s.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		if len(data) == 0 || (mark == nil && len(data) < 4 && !atEOF) {
			return 0, nil, nil
		}
		if mark == nil {
			mark = markOf(data)
		}
		width, low := 1, 0 // the size of a code unit, and the index of its low byte
		if len(mark) == 2 {
			width, low = 2, bytes.IndexByte(mark, 0xff)
		}
		is := func(at int, c byte) bool {
			return at+width <= len(data) && data[at+low] == c && (width == 1 || data[at+1-low] == 0)
		}
		end := 0
		for end < len(data) && !is(end, '\n') && !is(end, '\r') {
			end += width
		}
		if end+2*width > len(data) && !atEOF { // a "\r" may yet be followed by "\n"
			return 0, nil, nil
		}
		next := end + width
		if is(end, '\r') && is(next, '\n') {
			next += width
		}
		line := bytes.TrimPrefix(data[:min(end, len(data))], mark)
		if width == 2 {
			line = decodeUTF16(line, 1-low)
		}
		return min(next, len(data)), line, nil
	})
	return s
}

// markOf returns the byte-order mark of a file's encoding, whether or not the file starts with it. UTF-16 without a
// mark is recognized by a zero byte in the first two characters, which are ASCII in all files that Zeph reads.
func markOf(src []byte) []byte {
	little, big := []byte("\xff\xfe"), []byte("\xfe\xff")
	switch {
	case bytes.HasPrefix(src, little), len(src) >= 4 && src[0] != 0 && src[1] == 0 && src[2] != 0 && src[3] == 0:
		return little
	case bytes.HasPrefix(src, big), len(src) >= 4 && src[0] == 0 && src[1] != 0 && src[2] == 0 && src[3] != 0:
		return big
	}
	return []byte("\xef\xbb\xbf")
}
