package manual

import (
	"io/fs"
	"os"
	"strings"
	"testing"
	"unicode/utf8"
)

// maxWords limits the size of the manual, so that a new page has to displace something less useful.
const maxWords = 80_000

// TestLength counts the words of every text file under docs as "wc -w" does, including tables, schemas and examples.
func TestLength(t *testing.T) {
	tree, words := os.DirFS(root), 0
	err := fs.WalkDir(tree, "docs", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(tree, name)
		if utf8.Valid(text) || strings.HasSuffix(name, ".md") {
			words += len(strings.Fields(string(text)))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d words", words)
	if words > maxWords {
		t.Errorf("docs has %d words, and the limit is %d: explain each feature once, and leave the details to --help and doc.go",
			words, maxWords)
	}
}
