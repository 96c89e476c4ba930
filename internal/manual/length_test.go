package manual

import (
	"strings"
	"testing"
)

// maxWords limits the size of the user's guide, so that a new page has to displace something less useful.
const maxWords = 33_000

// TestLength counts the words of the user's guide as "wc -w" does. The reference and the internals have no limit,
// because they must be complete.
func TestLength(t *testing.T) {
	words := 0
	for page, text := range documents(t) {
		if inGuide.MatchString(page) {
			words += len(strings.Fields(text))
		}
	}
	t.Logf("%d words", words)
	if words > maxWords {
		t.Errorf("the guide has %d words, and the limit is %d: explain each feature once, and leave the details to --help and doc.go",
			words, maxWords)
	}
}
