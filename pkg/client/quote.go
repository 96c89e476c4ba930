package client

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// QuoteName returns a printable form of a name. A name that consists of printable characters is returned unchanged;
// others are quoted as $'a\nb', which shells also understand. Distinct names have distinct forms, so UnquoteName can
// recover the original.
func QuoteName(name string) string {
	if _, quoted := unquote(name); !quoted && utf8.ValidString(name) && strings.IndexFunc(name, unprintable) < 0 {
		return name
	}
	var b strings.Builder
	b.WriteString("$'")
	for i, width := 0, 0; i < len(name); i += width {
		var r rune
		r, width = utf8.DecodeRuneInString(name[i:])
		switch {
		case r == '\n':
			b.WriteString(`\n`)
		case r == '\t':
			b.WriteString(`\t`)
		case r == '\'':
			b.WriteString(`\'`)
		case r == '\\', unprintable(r), r == utf8.RuneError && width == 1:
			// Escape a backslash in octal, as \134. The usual \\ would not survive being pasted inside double quotes,
			// where a shell turns it into a single backslash.
			for _, c := range []byte(name[i : i+width]) {
				fmt.Fprintf(&b, `\%03o`, c)
			}
		default:
			b.WriteRune(r)
		}
	}
	b.WriteByte('\'')
	return b.String()
}

func unprintable(r rune) bool { return !unicode.IsPrint(r) }

// UnquoteName reverses QuoteName. It returns any other text unchanged.
func UnquoteName(shown string) string {
	if name, ok := unquote(shown); ok {
		return name
	}
	return shown
}

// unquote parses the shell quoting form $'a\nb'. A string that contains no escape sequence is not treated as quoted.
func unquote(s string) (name string, ok bool) {
	s, begins := strings.CutPrefix(s, "$'")
	s, ends := strings.CutSuffix(s, "'")
	if !begins || !ends {
		return "", false
	}
	var b strings.Builder
	for s != "" {
		if s[0] == '\'' {
			return "", false
		}
		if s[0] != '\\' {
			b.WriteByte(s[0])
			s = s[1:]
			continue
		}
		c, width := unescape(s)
		if width == 0 {
			return "", false
		}
		b.WriteByte(c)
		s, ok = s[width:], true
	}
	return b.String(), ok
}

// unescape decodes the escape at the start of s and returns its byte and length. The length is 0 if there is no valid
// escape.
func unescape(s string) (c byte, width int) {
	if len(s) < 2 {
		return 0, 0
	}
	switch s[1] {
	case 'n':
		return '\n', 2
	case 't':
		return '\t', 2
	case '\'':
		return '\'', 2
	}
	if len(s) < 4 || s[1] > '3' {
		return 0, 0
	}
	for _, digit := range []byte(s[1:4]) {
		if digit < '0' || digit > '7' {
			return 0, 0
		}
		c = c<<3 | (digit - '0')
	}
	return c, 4
}
