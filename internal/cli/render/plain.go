package render

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"zeph/internal/run/terminal"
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

// IsTerminal reports whether w is a terminal. It returns false for the null device, even though that is also a
// character device.
func IsTerminal(w io.Writer) bool {
	if runtime.GOOS == "windows" { // where os.SameFile cannot tell a console from the null device
		return terminal.Is(w)
	}
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return false
	}
	null, err := os.Stat(os.DevNull)
	return err != nil || !os.SameFile(info, null)
}
