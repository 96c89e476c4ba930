package page

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"zeph/internal/web/ui"
)

// A loop over nothing checks nothing, so a test would keep passing after a class is renamed or a list is lost. Loops
// therefore get their elements from matching in JavaScript, and from nonEmpty in Go.

// defineMatching is run in every page. matching returns the elements of all its selectors, and throws if any of the
// selectors has none.
const defineMatching = `window.matching = (...selectors) => selectors.flatMap(selector => {
	const elements = [...document.querySelectorAll(selector)]
	if (elements.length === 0) throw new Error('nothing matches ' + selector)
	return elements
})`

// nonEmpty returns a list for the test to loop over, and fails the test if the list is empty.
func nonEmpty[T any](t *testing.T, list []T) []T {
	t.Helper()
	if len(list) == 0 {
		t.Fatalf("there is nothing to check: the %T is empty", list)
	}
	return list
}

func TestMatchingNeedsEverySelector(t *testing.T) {
	p := newTab(t, 1366, 768)
	p.open(record(t, ui.About{}, sick.frame(1000)))
	got := eval[string](p, `try { String(matching('.osd', '.renamed')) } catch (error) { error.message }`)
	if got != "nothing matches .renamed" {
		t.Errorf("got %q", got)
	}
}

// TestLoopsAreGuarded searches these tests for the usual ways of looping over what a page may not have.
func TestLoopsAreGuarded(t *testing.T) {
	unguarded := regexp.MustCompile(`querySelectorAll\('[^']*'\)\]?\s*\.(every|some|filter|flatMap|forEach)\(` +
		`|of \w+\.querySelectorAll|range eval\[`)
	files, err := filepath.Glob("*_test.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range nonEmpty(t, files) {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, at := range unguarded.FindAllIndex(source, -1) {
			line := 1 + strings.Count(string(source[:at[0]]), "\n")
			t.Errorf("%s:%d: this loop may run over nothing: use matching or nonEmpty", file, line)
		}
	}
}
