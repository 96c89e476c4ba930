package textfile

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	_ "zeph/internal/test/testenv"
)

var texts = map[string]string{ // texts maps raw file contents to the expected decoded text.
	"\ufeffa\r\n\ufeffb\r":                   "a\r\nb\n",
	"\xff\xfea\x00\xa0\x00b\x00":             "a b",
	"a:\u00a0b\u202f#\u200b c\u3000à":        "a: b # c à",
	"a\xa0b\xe9":                             "a b\xe9",
	"\"a\\\"\u00a0\\\\\"\u00a0'b\u00a0'\xa0": "\"a\\\"\u00a0\\\\\" 'b\u00a0' ",
	"it's\u00a0a\n\"b\u00a0\n\u00a0c":        "it's a\n\"b\u00a0\n c",
}

func TestText(t *testing.T) {
	for src, want := range texts {
		if got, err := Text([]byte(src)); err != nil || string(got) != want {
			t.Errorf("%q: %q, %v; want %q", src, got, err, want)
		}
	}
	for _, src := range []string{"abc\x00", "a\x00b\x00", "\x00a\x00b"} { // UTF-16 without a mark is not guessed
		if _, err := Text([]byte(src)); err != ErrBinary {
			t.Errorf("%q: %v", src, err)
		}
	}
}

func TestLines(t *testing.T) {
	want := []string{"a", "", "b\xe9", "c", "d"}
	for src, want := range map[string][]string{
		"a\n\r\nb\xe9\r\ufeffc\r\nd":              want,
		"\ufeffa\r\rb\xe9\nc\nd\r":                want,
		"\xff\xfea\x00\r\x00\n\x00\xe9\x00\n\x00": {"a", "é"},
		"\xfe\xff\x00a\x00\n\x00\xe9":             {"a", "é"},
		"a":                                       {"a"},
		"":                                        nil,
	} {
		var got []string
		lines := Lines(iotest.OneByteReader(strings.NewReader(src)))
		for lines.Scan() {
			got = append(got, lines.Text())
		}
		if lines.Err() != nil || !slices.Equal(got, want) {
			t.Errorf("%q: %q, %v; want %q", src, got, lines.Err(), want)
		}
	}
}

func TestValue(t *testing.T) {
	const want = "a\u00a0b"
	for _, src := range []string{want, "\ufeff\u00a0" + want + "\u200b\r\n", "\xff\xfea\x00\xa0\x00b\x00\r\x00\n\x00"} {
		if got := Value([]byte(src)); got != want {
			t.Errorf("%q: %q", src, got)
		}
	}
}

// FuzzText checks that Text does not modify its input, and that valid UTF-8 stays valid.
func FuzzText(f *testing.F) {
	for src := range texts {
		f.Add(src)
	}
	f.Fuzz(func(t *testing.T, file string) {
		src := []byte(file)
		text, _ := Text(src)
		if string(src) != file || utf8.Valid(src) && !bytes.Contains(src, []byte("\x1b[")) && !utf8.Valid(text) {
			t.Errorf("%q: the input is now %q, and the text is %q", file, src, text)
		}
	})
}
