package shell

import (
	"os/exec"
	"testing"

	_ "zeph/internal/test/testenv"
)

var quoted = map[string]string{
	"demo/a.b-c_2": "demo/a.b-c_2",
	"":             "''",
	"two words":    "'two words'",
	"a;b":          "'a;b'",
	"$HOME":        "'$HOME'",
	"~":            "'~'",
	"*":            "'*'",
	`a\b`:          `'a\b'`,
	"it's":         `'it'\''s'`,
	"größe":        "'größe'",
	"a\n1'":        `$'a\0121\047'`,
	"\xff":         `$'\377'`,
}

func TestQuote(t *testing.T) {
	t.Parallel()
	for word, want := range quoted {
		if got := Quote(word); got != want {
			t.Errorf("Quote(%q) = %s, want %s", word, got, want)
		}
	}
}

func TestShellReadsOneWord(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip(err)
	}
	for word := range quoted {
		got, err := exec.CommandContext(t.Context(), "bash", "-c", "printf '<%s>' "+Quote(word)).Output()
		if want := "<" + word + ">"; err != nil || string(got) != want {
			t.Errorf("bash read %s as %q, want %q: %v", Quote(word), got, want, err)
		}
	}
}
