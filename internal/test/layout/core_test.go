package layout

import (
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var (
	tourFile   = regexp.MustCompile(`(?:pkg|internal)/[\w/]+\.go\b`)
	coreFigure = regexp.MustCompile(`about\s+([\d,]+)\s+lines\s+of\s+Go\s+in\s+about\s+(\d+)\s+files`)
)

// TestTheCore checks what shows a new reader the core: the README's figures must be within a tenth of the tour's files,
// and the reading lists in the package comments must name files that exist, including all that the tour visits.
func TestTheCore(t *testing.T) {
	t.Parallel()
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	tour := read("docs/internals/tour.md")
	visited := slices.Compact(slices.Sorted(slices.Values(tourFile.FindAllString(tour, -1))))
	lines := 0
	for _, name := range visited {
		lines += strings.Count(read(name), "\n")
	}
	figures := coreFigure.FindStringSubmatch(read("README.md"))
	if figures == nil {
		t.Fatalf("README.md has nothing that matches %s", coreFigure)
	}
	for i, actual := range []int{lines, len(visited)} {
		stated, _ := strconv.Atoi(strings.ReplaceAll(figures[i+1], ",", ""))
		if 10*max(stated-actual, actual-stated) > actual {
			t.Errorf("README.md says %q, but the tour has %d lines in %d files", figures[0], lines, len(visited))
		}
	}

	for _, dir := range []string{"internal/core/pg", "internal/core/osd", "internal/core/mon", "internal/core/objecter", "pkg/client"} {
		doc := path.Join(dir, "doc.go")
		file, err := parser.ParseFile(token.NewFileSet(), doc, read(doc), parser.PackageClauseOnly|parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		listed := fileName.FindAllString(readingList.FindString(file.Doc.Text()), -1)
		for _, name := range listed {
			read(path.Join(dir, name))
		}
		for _, name := range visited {
			if path.Dir(name) == dir && name != doc && !slices.Contains(listed, path.Base(name)) {
				t.Errorf("%s: the tour visits %s, but the section \"Where to start\" omits it", doc, name)
			}
		}
	}
}
