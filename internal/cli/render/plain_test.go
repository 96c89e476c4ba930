package render

import (
	"testing"

	_ "zeph/internal/test/testenv"
)

func TestPlain(t *testing.T) {
	t.Parallel()
	for s, want := range map[string]string{
		"cat.jpg, 日本語\n":  "cat.jpg, 日本語\n",
		"\x1b[31mred":     `\x1b[31mred`,
		"a\u202eb\tc\x07": `a\u202eb\tc\a`,
	} {
		if got := Plain(s); got != want {
			t.Errorf("%q: %q, want %q", s, got, want)
		}
	}
}

func TestPlainBytesThatAreNoText(t *testing.T) {
	for given, want := range map[string]string{"caf\xe9": `caf\xe9`, "\xff\x1b[31m": `\xff\x1b[31m`, "café": "café", "\uFFFD": "\uFFFD"} {
		if got := Plain(given); got != want {
			t.Errorf("plain(%q) is %q, not %q", given, got, want)
		}
	}
}
