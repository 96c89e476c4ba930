// Package layout tests the structure of the source tree: which packages import which, that pure packages do no I/O, and
// that Go accepts the files as a module. It contains only tests. The README of each directory in internal/ says which
// other directories it may import, and table_test.go has the finer rules for single packages.
package layout

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"zeph/internal/test/testenv"
)

const root = "../../.."

// parsed holds one package's non-test files, keyed by their path from the root of the tree.
type parsed map[string]*ast.File

// gateway is a separate module that ships to users, so the table covers its packages too.
const gateway = "gateway/s3"

// ourPackages parses all packages of the tree, including the files for other operating systems. It leaves out
// directories with a go.mod, since they are separate modules, except for the gateway.
func ourPackages(t *testing.T) map[string]parsed {
	t.Helper()
	packages := make(map[string]parsed)
	tree := testenv.SourceTree(root)
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			isOtherModule := name != gateway && isModule(tree, name)
			if name != "." && (hasNoSource(entry.Name()) || isOtherModule) {
				return fs.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		dir := path.Dir(name)
		if packages[dir] == nil {
			packages[dir] = make(parsed)
		}
		packages[dir][name] = file
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return packages
}

func isModule(tree fs.FS, dir string) bool {
	_, err := fs.Stat(tree, path.Join(dir, "go.mod"))
	return err == nil
}

// TestTree checks every package against the import table in table_test.go.
func TestTree(t *testing.T) {
	rows := readTable(t)
	packages := ourPackages(t)
	for _, name := range slices.Sorted(maps.Keys(packages)) {
		t.Run(name, func(t *testing.T) {
			for _, problem := range rows.check(name, packages[name]) {
				t.Error(problem)
			}
		})
	}
	for name := range floats {
		if file := packages[path.Dir(name)][name]; file == nil || !hasFloats(file) {
			t.Errorf("%s has no floating point: remove it from floats in internal/test/layout", name)
		}
	}
}

// dependencies returns the transitive imports of each package and each test binary (named like
// zeph/internal/core/osd.test).
var dependencies = sync.OnceValues(func() (map[string][]string, error) {
	const format = `{{.ImportPath}}:{{join .Deps " "}}`
	all := make(map[string][]string)
	for _, dir := range []string{root, filepath.Join(root, gateway)} {
		// With -e, a package whose module is missing has no imports. The gateway's modules need not be downloaded,
		// because it has no pure packages, and no library imports ours.
		cmd := exec.Command("go", "list", "-C", dir, "-e", "-test", "-f", format, "./...")
		if dir != root {
			cmd.Env = append(os.Environ(), "GOPROXY=off")
		}
		var stderr strings.Builder
		cmd.Stderr = &stderr
		list, err := cmd.Output()
		if err != nil {
			return nil, fmt.Errorf("%v: %w\n%s", cmd, err, &stderr)
		}
		for line := range strings.Lines(string(list)) {
			name, deps, _ := strings.Cut(line, ":")
			all[name] = strings.Fields(deps)
		}
	}
	return all, nil
})

// TestDependenciesOfPurePackages checks that no pure package depends on a package in farOff, not even through a
// library.
func TestDependenciesOfPurePackages(t *testing.T) {
	t.Parallel()
	all, err := dependencies()
	if err != nil {
		t.Fatal(err)
	}
	for name := range purePackages(t, readTable(t)) {
		if _, listed := all[module+name]; !listed {
			t.Errorf("go list does not know %s", name)
		}
		for _, dep := range all[module+name] {
			if slices.ContainsFunc(farOff, func(far string) bool { return within(dep, far) }) {
				t.Errorf("%s is pure, but depends on %s", name, dep)
			}
		}
	}
}

// TestTestsAreIsolated checks that tests which could read the user's settings or labs import internal/test/testenv.
func TestTestsAreIsolated(t *testing.T) {
	t.Parallel()
	all, err := dependencies()
	if err != nil {
		t.Fatal(err)
	}
	ours := make(map[string]bool)
	for _, name := range goFiles(t) {
		ours[module+path.Dir(name)+".test"] = true
	}
	for name, deps := range all {
		uses := func(pkg string) bool { return slices.Contains(deps, module+pkg) }
		exposed := uses("internal/net/messenger") || uses("internal/run/runninglab") || uses("internal/test/programs")
		if ours[name] && exposed && !uses("internal/test/testenv") {
			t.Errorf(`%s: add import _ "zeph/internal/test/testenv" to one test file`, name)
		}
	}
}

// TestReadmesListEverything checks that the READMEs of scripts/ and test/ describe everything in their directories.
func TestReadmesListEverything(t *testing.T) {
	lists := func(readme string, names []string) {
		text, err := os.ReadFile(root + "/" + readme)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			if !strings.Contains(string(text), "`"+name+"`") {
				t.Errorf("%s does not list `%s`", readme, name)
			}
		}
	}
	for _, dir := range []string{"scripts", "test"} {
		entries, err := fs.ReadDir(testenv.SourceTree(root), dir)
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, entry := range entries {
			if name := entry.Name(); name != "README.md" && name[0] != '.' && name[0] != '_' {
				names = append(names, name)
			}
		}
		lists(dir+"/README.md", names)
	}
}

// purePackages returns the packages that the import table marks as pure and that exist in the source tree.
func purePackages(t *testing.T, rows rows) map[string]bool {
	t.Helper()
	found := make(map[string]bool)
	for name := range ourPackages(t) {
		if row, ok := rows.of(name); ok && row.pure() {
			found[name] = true
		}
	}
	return found
}
