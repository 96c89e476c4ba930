package lab

import (
	"bytes"
	"strings"
	"testing"
)

// frames returns sample ZMTP data from one side of a connection: a greeting, a command, a two-frame message, and a long
// message.
func frames() (greets, readies, short, large string) {
	return strings.Repeat("g", greeting), "\x04\x05READY", "\x01\x02ab\x00\x01c", "\x02\x00\x00\x00\x00\x00\x00\x01\x00" + strings.Repeat("x", 256)
}

// The repeater duplicates complete messages, but not greetings or commands. Data that is not ZMTP causes an error.
func TestRepeat(t *testing.T) {
	greets, readies, short, large := frames()
	for _, tt := range []struct {
		share     int
		said      string
		heard     string
		malformed bool
	}{
		{0, greets + readies + short + large, greets + readies + short + large, false},
		{1_000_000, greets + readies + short + large, greets + readies + short + short + large + large, false},
		{1_000_000, greets + short + "\x01\x02ab\x00", greets + short + short, false}, // truncated mid-message
		{0, greets + short + "GET / HTTP/1.1", greets + short, true},
	} {
		r := &Repeater{share: tt.share}
		var heard bytes.Buffer
		err := r.repeat(&heard, strings.NewReader(tt.said))
		if heard.String() != tt.heard || (err != nil) != tt.malformed {
			t.Errorf("%q is passed on as %q, %v", tt.said, heard.String(), err)
		}
	}
}
