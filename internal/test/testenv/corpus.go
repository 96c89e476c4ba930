package testenv

import (
	"net/url"
	"os"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

// Corpus runs the test cases in a file that is shared with python/tests/test_corpus.py. read is the parser under test:
// it receives the content of one case and returns its result, or an error.
//
// A case is a line "== TITLE -> RESULT" followed by the content, in which %XX is a hex-escaped byte. RESULT is
// "rejected" if read must return an error. Before the first case, a line "$NAME=TEXT" defines an abbreviation. Each
// case is also run in the encodings and line endings that various editors would save it with.
func Corpus(t *testing.T, path string, read func(content []byte) (string, error)) {
	t.Helper()
	text, err := os.ReadFile(path)
	parts := strings.Split(string(text), "\n== ")
	if err != nil || len(parts) == 1 {
		t.Fatalf("%s has no cases: %v", path, err)
	}
	var names []string
	for line := range strings.Lines(parts[0]) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), "="); ok && strings.HasPrefix(name, "$") {
			names = append(names, name, value)
		}
	}
	for _, part := range parts[1:] {
		header, body, _ := strings.Cut(part, "\n")
		title, want, _ := strings.Cut(header, " ->")
		content, err := url.PathUnescape(strings.NewReplacer(names...).Replace(body))
		if err != nil {
			t.Fatalf("%s: %v", title, err)
		}
		for how, saved := range asSaved(content) {
			got, err := read([]byte(saved))
			if err != nil {
				got = "rejected"
			}
			if got != strings.TrimSpace(want) {
				t.Errorf("%s, %s: %s (%v); want%s", title, how, got, err, want)
			}
		}
	}
}

// asSaved returns variants of text as different editors would save it, keyed by a description of the variant.
func asSaved(text string) map[string]string {
	forms := map[string]string{
		"unchanged":           text,
		"Windows":             "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n") + "\r\n",
		"classic Mac OS":      strings.ReplaceAll(text, "\n", "\r"),
		"non-breaking spaces": strings.ReplaceAll(text, " ", "\u00a0"),
	}
	if utf8.ValidString(text) {
		var wide []byte
		for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
			wide = append(wide, byte(unit), byte(unit>>8))
		}
		forms["UTF-16"] = string(wide)
	}
	return forms
}
