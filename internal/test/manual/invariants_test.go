package manual

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

var (
	named    = regexp.MustCompile("`(Test\\w+)` in `([\\w/]+)`")
	checkers = regexp.MustCompile("checker `([^`]+)`")
	scripts  = regexp.MustCompile("`([a-z0-9_]+)`")
)

// TestInvariantsAreChecked checks that each invariant names tests, and that those tests, their scripts and their
// checkers exist.
func TestInvariantsAreChecked(t *testing.T) {
	page := documents(t)["docs/internals/invariants.md"]
	for i := 1; i <= 10; i++ {
		_, section, ok := strings.Cut(page, fmt.Sprintf("\n## I%d ", i))
		section, _, _ = strings.Cut(section, "\n## ")
		_, items, some := strings.Cut(section, "\n- ")
		if !ok || !some {
			t.Errorf("I%d: no section with a list of tests", i)
			continue
		}
		for _, item := range strings.Split(items, "\n- ") {
			checkItem(t, fmt.Sprintf("I%d", i), item)
		}
	}
}

// checkItem checks that the names in one list item of invariants.md exist. Each name is either a test, or a script or
// checker used by the test named before it.
func checkItem(t *testing.T, invariant, item string) {
	tests := named.FindAllStringSubmatch(item, -1)
	if len(tests) == 0 {
		t.Errorf("%s: no test in %q", invariant, item)
		return
	}
	for _, m := range tests {
		if !strings.Contains(sources(t, m[2], "_test.go"), "\nfunc "+m[1]+"(") {
			t.Errorf("%s: %s is not in %s", invariant, m[1], m[2])
		}
	}
	dir := tests[len(tests)-1][2]
	for _, checker := range matches(checkers, item) {
		if !strings.Contains(sources(t, dir, ".go"), `"`+checker+`"`) {
			t.Errorf("%s: checker %q is not in %s", invariant, checker, dir)
		}
	}
	_, list, ok := strings.Cut(item, "script")
	if !ok {
		return
	}
	for _, script := range matches(scripts, list) {
		if _, err := os.Stat(filepath.Join(root, dir, "testdata", script+".txt")); err != nil {
			t.Errorf("%s: %v", invariant, err)
		}
	}
}

var (
	rule  = regexp.MustCompile(`(?m)^- \*\*(\d+\.\d+)\*\*`)
	cited = regexp.MustCompile(`protocol (\d+\.\d+)`)
	// short matches protocol rule numbers cited without the word "protocol", as comments in internal/core/pg do.
	short = regexp.MustCompile(`(?m)// .*\(([1-9]\d*\.[1-9]\d*)[,)]`)
)

// TestCitedRulesExist checks that each rule number in a comment is in docs/internals/protocol.md.
func TestCitedRulesExist(t *testing.T) {
	rules := matches(rule, documents(t)["docs/internals/protocol.md"])
	for _, dir := range sourceDirs(t) {
		text := sources(t, dir, ".go")
		numbers := matches(cited, text)
		if dir == "internal/core/pg" {
			numbers = append(numbers, matches(short, text)...)
		}
		for _, number := range numbers {
			if !slices.Contains(rules, number) {
				t.Errorf("%s cites rule %s, which is not in docs/internals/protocol.md", dir, number)
			}
		}
	}
}

// sourceDirs returns the directories of the product's packages, as paths from the root.
func sourceDirs(t *testing.T) (dirs []string) {
	t.Helper()
	tree := testenv.SourceTree(root)
	for _, top := range []string{"cmd", "gateway", "internal", "pkg", "zephtest"} {
		err := fs.WalkDir(tree, top, func(name string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil || !entry.IsDir():
				return err
			case entry.Name() == "testdata" || entry.Name() == "node_modules":
				return fs.SkipDir
			}
			dirs = append(dirs, name)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return dirs
}

// sources returns the text of a package's files whose names end in the given suffix.
func sources(t *testing.T, dir, end string) string {
	files, err := filepath.Glob(filepath.Join(root, dir, "*"+end))
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(text)
	}
	return all.String()
}
