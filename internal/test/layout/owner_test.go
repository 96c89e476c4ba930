package layout

import (
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

// TestHelpersAreShared checks that no package in internal/text or internal/test has just one owner, under which it
// would belong. An owner is a directory such as internal/cli or pkg/client, with everything below it.
func TestHelpersAreShared(t *testing.T) {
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

	for name, importers := range owners {
		isHelper := within(name, "internal/text") || within(name, "internal/test")
		if only := slices.Collect(maps.Keys(importers)); isHelper && len(only) == 1 && !within(name, only[0]) {
			t.Errorf("only %s imports %s: move it there", only[0], name)
		}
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
