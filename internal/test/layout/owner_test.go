package layout

import (
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

// TestInternalPackagesAreShared checks that no package in the top-level internal/ has just one owner, and that
// pkg/README.md lists exactly these packages. An owner is a directory such as internal/cli, with everything below it.
func TestInternalPackagesAreShared(t *testing.T) {
	t.Parallel()
	owners := make(map[string]map[string]bool) // by imported package
	for _, name := range goFiles(t) {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, name), nil, parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		dirs := strings.Split(name, "/")
		owner := strings.Join(dirs[:min(2, len(dirs)-1)], "/")
		for _, spec := range file.Imports {
			imported := strings.TrimPrefix(strings.Trim(spec.Path.Value, `"`), module)
			if owners[imported] == nil {
				owners[imported] = make(map[string]bool)
			}
			if imported != owner {
				owners[imported][owner] = true
			}
		}
	}

	readme, err := os.ReadFile(root + "/pkg/README.md")
	if err != nil {
		t.Fatal(err)
	}
	listed := make(map[string]bool)
	for _, match := range regexp.MustCompile("`(internal/\\w+)`").FindAllSubmatch(readme, -1) {
		listed[string(match[1])] = true
	}
	entries, err := fs.ReadDir(testenv.SourceTree(root), "internal")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if !entry.IsDir() {
			continue
		}
		name := "internal/" + entry.Name()
		if only := slices.Collect(maps.Keys(owners[name])); len(only) == 1 {
			t.Errorf("only %s imports %s: move it to %[1]s/%[2]s", only[0], name)
		}
		if !listed[name] {
			t.Errorf("pkg/README.md does not list `%s`", name)
		}
		delete(listed, name)
	}
	for name := range listed {
		t.Errorf("pkg/README.md lists `%s`, which does not exist", name)
	}
}

// goFiles returns the Go files of all modules in the tree, including tests, as paths from its root.
func goFiles(t *testing.T) []string {
	t.Helper()
	var names []string
	err := fs.WalkDir(testenv.SourceTree(root), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name != "." && hasNoSource(entry.Name()):
			return fs.SkipDir
		case strings.HasSuffix(name, ".go"):
			names = append(names, name)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// hasNoSource reports whether the go command ignores a directory, or a build or npm creates it. A test that read a
// generated directory would lose its cached result with every build.
func hasNoSource(dir string) bool {
	return dir[0] == '.' || dir[0] == '_' || slices.Contains([]string{"testdata", "bin", "dist", "node_modules"}, dir)
}
