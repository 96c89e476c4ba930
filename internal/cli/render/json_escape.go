package render

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"unicode"
)

// NewJSONEncoder returns an encoder whose output is safe to show on a terminal. It escapes the control characters that
// encoding/json leaves unescaped: DEL, the C1 range, and the bidirectional text controls.
func NewJSONEncoder(w io.Writer) *json.Encoder { return json.NewEncoder(controlEscaper{w}) }

// controlEscaper escapes control characters in JSON text. It relies on the encoder to write whole values, so that no
// UTF-8 sequence is split across writes.
type controlEscaper struct{ w io.Writer }

func (e controlEscaper) Write(text []byte) (int, error) {
	if !bytes.ContainsFunc(text, needsEscape) {
		return e.w.Write(text)
	}
	var escaped bytes.Buffer
	for _, r := range string(text) {
		if needsEscape(r) {
			fmt.Fprintf(&escaped, `\u%04x`, r)
		} else {
			escaped.WriteRune(r)
		}
	}
	if _, err := e.w.Write(escaped.Bytes()); err != nil {
		return 0, err
	}
	return len(text), nil
}

func needsEscape(r rune) bool {
	return r >= 0x7f && (unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r))
}
