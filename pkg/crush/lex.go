package crush

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"zeph/internal/text/mapfile"
)

// SyntaxError is an error in a text map, with its position.
type SyntaxError = mapfile.Error

// position is a position in the text, for errors and warnings.
type position struct{ line, col int }

func (at position) errorf(format string, args ...any) error {
	return &SyntaxError{Line: at.line, Col: at.col, Msg: fmt.Sprintf(format, args...)}
}

// token is a brace, a bracket, or a word without whitespace. The token at the end of the text is empty.
type token struct {
	text string
	at   position
}

func (t token) String() string {
	const enough = 40
	switch {
	case t.text == "":
		return "the end of the text"
	case len(t.text) > enough:
		return strconv.Quote(t.text[:enough]) + "…"
	}
	return strconv.Quote(t.text)
}

const (
	spaces      = " \t\r\n\v\f"
	punctuation = "{}[]" // tokens that need no whitespace around them
	breaks      = spaces + punctuation + "#"
)

// lexer splits the text into tokens. Comments start with # and run to the end of the line.
type lexer struct {
	rest []byte
	at   position
}

func newLexer(src []byte) lexer { return lexer{rest: src, at: position{1, 1}} }

func (l *lexer) next() token {
	l.skip()
	at := l.at
	if len(l.rest) == 0 {
		return token{at: at}
	}
	n := 1
	if !strings.Contains(punctuation, string(l.rest[:1])) {
		if n = bytes.IndexAny(l.rest, breaks); n < 0 {
			n = len(l.rest)
		}
	}
	return token{string(l.take(n)), at}
}

func (l *lexer) skip() {
	for len(l.rest) > 0 {
		switch c := l.rest[0]; {
		case c == '#':
			n := bytes.IndexByte(l.rest, '\n')
			if n < 0 {
				n = len(l.rest)
			}
			l.take(n)
		case c == '\n':
			l.rest = l.rest[1:]
			l.at = position{l.at.line + 1, 1}
		case strings.IndexByte(spaces, c) >= 0:
			l.take(1)
		default:
			return
		}
	}
}

// take removes the next n bytes, which must not contain a newline, and returns them.
func (l *lexer) take(n int) []byte {
	cut := l.rest[:n]
	l.rest = l.rest[n:]
	l.at.col += n
	return cut
}

// validName reports whether a string follows Ceph's rule for names in a text map.
func validName(s string) bool {
	for i := range len(s) {
		switch c := s[i]; {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9':
		case c == '-', c == '_', c == '.':
		default:
			return false
		}
	}
	return s != ""
}
