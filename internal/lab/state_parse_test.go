package lab

import (
	"fmt"
	"strings"
	"testing"
)

func TestParseState(t *testing.T) {
	for text, want := range map[string]string{
		"\xef\xbb\xbf{\"osd_args\": [\"a\"],\r\n\"daemons\": [{\"name\": \"x\"}, {\"name\": \"y\"}]}\r\n": "<nil>",

		`{"osd_arg": ["a"]}`:                       `unknown field "osd_arg"`,
		`{"osd_args": ["a"], "osd_args": ["b"]}`:   `"osd_args" is repeated`,
		`{"daemons": [{"name": "x", "Name": ""}]}`: `"Name" is repeated`,
		`{} {}`: "after top-level value",
	} {
		if _, err := parseState([]byte(text)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}
