package manual

import (
	"strings"
	"testing"
	"unicode"
)

const manualWords = 111_000

// countWords counts only what has a letter or a digit, because the bars of tables and the bullets of lists are no prose.
func countWords(text string) (n int) {
	for word := range strings.FieldsSeq(text) {
		if strings.ContainsFunc(word, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }) {
			n++
		}
	}
	return n
}

func TestManualIsShort(t *testing.T) {
	words := 0
	for name, text := range documents(t) {
		if strings.HasPrefix(name, "docs/") {
			words += countWords(text)
		}
	}
	t.Logf("docs/ has %d words", words)
	if words >= manualWords {
		t.Errorf("docs/ must stay under %d words: move what only maintainers need beside the code", manualWords)
	}
}
