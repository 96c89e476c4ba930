package render

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Plain escapes unprintable characters other than newlines, using Go syntax. This prevents untrusted text, such as
// object names, from injecting terminal control sequences.
func Plain(s string) string {
	if utf8.ValidString(s) && strings.IndexFunc(s, hidden) < 0 {
		return s
	}
	var b strings.Builder
	for len(s) > 0 {
		r, size := utf8.DecodeRuneInString(s)
		switch {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&b, `\x%02x`, s[0])
		case hidden(r):
			quoted := strconv.QuoteRune(r)
			b.WriteString(quoted[1 : len(quoted)-1])
		default:
			b.WriteRune(r)
		}
		s = s[size:]
	}
	return b.String()
}

func hidden(r rune) bool { return !unicode.IsPrint(r) && r != '\n' }

// OneLine is like Plain, but also escapes newlines.
func OneLine(s string) string { return strings.ReplaceAll(Plain(s), "\n", `\n`) }

// PlainWriter escapes everything written to it with Plain.
type PlainWriter struct{ io.Writer }

func (w PlainWriter) Write(p []byte) (int, error) {
	if _, err := io.WriteString(w.Writer, Plain(string(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}
