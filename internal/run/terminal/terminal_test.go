package terminal

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/iotest"

	_ "zeph/internal/test/testenv"
)

func TestOutput(t *testing.T) {
	for data, want := range map[string]error{
		"text\twith\r\nlines\f, \x1b[1mcolor\x1b[0m and b\bbold\a": nil,
		"\xa9 of a split character, and Latin-1: caf\xe9":          nil,
		"a\x00b":     ErrBinary,
		"\x1f\x8b":   ErrBinary,
		"PK\x03\x04": ErrBinary,
	} {
		var shown strings.Builder
		_, err := (&output{&shown, func() bool { return false }}).Write([]byte(data))
		if err != want || (shown.String() == data) != (want == nil) {
			t.Errorf("%q: wrote %q, %v; want %v", data, &shown, err, want)
		}
		shown.Reset()
		if _, err := (&output{&shown, func() bool { return true }}).Write([]byte(data)); err == nil || shown.Len() > 0 {
			t.Errorf("%q: wrote %q to a redirected terminal, %v", data, &shown, err)
		}
	}
}

func TestInput(t *testing.T) {
	longest := strings.Repeat("x", maxLine-2) + "\n"
	for data, want := range map[string]error{longest + longest + "end": nil, "a\nx" + longest: errLongLine, "a\n\x00": ErrBinary} {
		for _, r := range []io.Reader{strings.NewReader(data), iotest.OneByteReader(strings.NewReader(data))} {
			if got, err := io.ReadAll(&input{r: r}); !errors.Is(err, want) || err == nil && string(got) != data {
				t.Errorf("%.10q: read %d of %d bytes, %v; want %v", data, len(got), len(data), err, want)
			}
		}
	}
}

// A tape drive or /dev/zero is a character device too, but carries binary data.
func TestOtherDevices(t *testing.T) {
	null, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	if Is(null) || Is(new(strings.Builder)) || Is(nil) {
		t.Error("something else counts as a terminal")
	}
}
