// Package textfile reads text in the forms that editors, shells and web pages produce: in UTF-8 or UTF-16 with a
// byte-order mark, with any line ending, or with non-breaking spaces. Every text file that Zeph reads goes through this
// package; object data never does. python/zeph/_files.py implements the same rules.
package textfile

import (
	"bytes"
	"errors"
	"unicode"
	"unicode/utf8"

	encoding "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrBinary is returned by Text for a file that contains a zero byte.
var ErrBinary = errors.New("expected text in UTF-8, not a binary file")

// Text is like Decode, but also removes terminal colour codes and rejects binary files. Lines end with "\n" or "\r\n".
func Text(src []byte) ([]byte, error) {
	text := PlainSpaces(unixLines(withoutColours(toUTF8(src))))
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, ErrBinary
	}
	return text, nil
}

// Decode converts a file to UTF-8 without a byte-order mark, and applies PlainSpaces. Other bytes that are not valid
// UTF-8 are kept.
func Decode(src []byte) []byte { return PlainSpaces(toUTF8(src)) }

// Value returns the content of a file that holds one value, such as a key or a token, without the whitespace around it.
// Whitespace inside the value is kept as it is, because it may be part of a password.
func Value(src []byte) string {
	return string(bytes.TrimFunc(toUTF8(src), func(r rune) bool { return unicode.IsSpace(r) || isInvisible(r) }))
}

// PlainSpaces replaces non-breaking and other Unicode spaces with ASCII spaces, and removes zero-width characters, such
// as the byte-order marks inside concatenated files. Quoted strings are data, so they are left alone. A quote that
// follows a letter or digit is treated as an apostrophe and does not open a string, and an unclosed string ends at the
// end of the line.
func PlainSpaces(src []byte) []byte {
	var text []byte // the result for src[:copied]
	copied, quote := 0, byte(0)
	for i := 0; i < len(src); i++ {
		switch c := src[i]; {
		case c == '\n' || c == '\r' || c == quote:
			quote = 0
		case quote == '"' && c == '\\' && i+1 < len(src) && (src[i+1] == '"' || src[i+1] == '\\'):
			i++
		case quote != 0:
		case (c == '"' || c == '\'') && (i == 0 || !isAlphanumeric(src[i-1])):
			quote = c
		case c >= utf8.RuneSelf:
			r, size := utf8.DecodeRune(src[i:])
			const latin1Space = 0xa0 // the non-breaking space in Windows' legacy encodings
			if space := unicode.Is(unicode.Zs, r) || c == latin1Space; space || isInvisible(r) {
				text, copied = append(text, src[copied:i]...), i+size
				if space {
					text = append(text, ' ')
				}
			}
			i += size - 1
		}
	}
	if copied == 0 {
		return src
	}
	return append(text, src[copied:]...)
}

func isInvisible(r rune) bool { return r == '\ufeff' || r == '\u200b' || r == '\u2060' }

func isAlphanumeric(c byte) bool {
	return ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || ('0' <= c && c <= '9')
}

// newDecoder returns a transformer that removes a byte-order mark, and converts UTF-16 that has one to UTF-8.
func newDecoder() transform.Transformer { return encoding.BOMOverride(transform.Nop) }

func toUTF8(src []byte) []byte {
	text, _, _ := transform.Bytes(newDecoder(), src) // cannot fail, because invalid UTF-16 becomes U+FFFD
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
