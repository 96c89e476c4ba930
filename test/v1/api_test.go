package v1

import (
	"bytes"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
)

// TestAPI compares every importable package with its released versions. There must be no incompatible change since 0.2,
// apart from those that the changelog announces.
func TestAPI(t *testing.T) { forEachSince(t, v02, testAPI) }

func testAPI(t *testing.T, r release) {
	for _, module := range []string{".", "gateway/s3"} {
		old := readPackages(t, filepath.Join(r.source(t), module))
		for name, change := range incompatible(old, readPackages(t, filepath.Join(root, module))) {
			if !isBreakAnnounced(t, name) {
				t.Error(change)
			}
		}
	}
}

// TestAPI01 checks that the incompatible changes since 0.1, which 0.2 introduced, are exactly those that the upgrade
// notes list.
func TestAPI01(t *testing.T) {
	begin(t)
	changes, listed := incompatible(readPackages(t, v01.source(t)), readPackages(t, root)), upgradeNotes(t)
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		if !slices.Contains(listed, name) {
			t.Errorf("%s; restore it in the package's deprecated.go", changes[name])
		}
	}
	for _, name := range listed {
		if changes[name] == "" {
			t.Errorf("CHANGELOG.md lists %s, which is compatible with 0.1", name)
		}
	}
}

// upgradeNotes returns the names in the first column of the table of changes since 0.1.
func upgradeNotes(t *testing.T) (names []string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "CHANGELOG.md"))
	must(t, err)
	_, table, _ := strings.Cut(string(text), "| name in 0.1 |")
	table, _, _ = strings.Cut(table, "\n\n")
	for _, row := range regexp.MustCompile(`(?m)^\| (.+?) \| .+ \|$`).FindAllStringSubmatch(table, -1) {
		names = append(names, strings.Split(strings.ReplaceAll(row[1], "`", ""), ", ")...)
	}
	return names
}

// readPackages compiles the importable packages of a module, and returns them by import path.
func readPackages(t *testing.T, module string) map[string]*types.Package {
	t.Helper()
	goList := func(args ...string) []byte {
		out, err := goCommand("list", module, args...)
		must(t, err)
		return out
	}
	paths := strings.Fields(string(goList("-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`, "./...")))
	paths = slices.DeleteFunc(paths, func(path string) bool { return strings.Contains(path+"/", "/internal/") })
	if len(paths) == 0 {
		t.Fatalf("%s has no importable packages", module)
	}
	compiled := make(map[string]string)
	for line := range bytes.Lines(goList(append([]string{"-export", "-f", "{{.ImportPath}} {{.Export}}"}, paths...)...)) {
		path, file, _ := strings.Cut(strings.TrimSpace(string(line)), " ")
		compiled[path] = file
	}
	open := func(path string) (io.ReadCloser, error) { return os.Open(compiled[path]) }
	packages, from := make(map[string]*types.Package), importer.ForCompiler(token.NewFileSet(), "gc", open)
	for _, path := range paths {
		p, err := from.Import(path)
		must(t, err)
		packages[path] = p
	}
	return packages
}

// incompatible describes the changes that can break a program, keyed by a name such as crush.Map.Rules.
func incompatible(old, now map[string]*types.Package) map[string]string {
	changes := make(map[string]string)
	for path, was := range old {
		is := now[path]
		if is == nil {
			changes[path] = "package " + path + ": removed"
			continue
		}
		messages := changedMembers(was, is)
		for _, c := range apidiff.Changes(was, is).Changes {
			if !c.Compatible && !harmless(c.Message, was, is) {
				messages = append(messages, c.Message)
			}
		}
		for _, message := range messages {
			name := message[:strings.IndexAny(message, ":,")]
			name = was.Name() + "." + strings.NewReplacer("(*", "", ")", "").Replace(name)
			changes[name] = path + ": " + message
		}
	}
	return changes
}

// movedTo returns the target type if name has become an alias for a type in another package, and nil otherwise.
func movedTo(name string, old, now *types.Package) *types.Named {
	was, _ := old.Scope().Lookup(name).(*types.TypeName)
	is, _ := now.Scope().Lookup(name).(*types.TypeName)
	if was == nil || is == nil || was.IsAlias() || !is.IsAlias() {
		return nil
	}
	if named, ok := types.Unalias(is.Type()).(*types.Named); ok && named.Obj().Pkg() != now {
		return named
	}
	return nil
}

// harmless reports whether an apidiff message is one of two known false positives: an unexported type that is no longer
// comparable, or a type that moved to another package and left an alias behind. changedMembers checks the moved types
// separately.
func harmless(message string, old, now *types.Package) bool {
	name, change, _ := strings.Cut(message, ": ")
	if change == "old is comparable, new is not" {
		return !token.IsExported(name)
	}
	from, to, ok := strings.Cut(strings.TrimPrefix(change, "changed from "), " to ")
	if !ok || !strings.HasPrefix(change, "changed from ") {
		return false
	}
	mentionsMoved := false
	for _, name := range old.Scope().Names() {
		if moved := movedTo(name, old, now); moved != nil {
			to = strings.ReplaceAll(to, moved.String(), name)
			mentionsMoved = mentionsMoved || strings.Contains(from, name)
		}
	}
	return mentionsMoved && from == to
}

// changedMembers describes what apidiff does not see: JSON keys that a struct no longer has, and fields and methods
// that a type lost when it moved to another package.
func changedMembers(old, now *types.Package) (messages []string) {
	for _, name := range old.Scope().Names() {
		was, is := old.Scope().Lookup(name), now.Scope().Lookup(name)
		if _, isType := was.(*types.TypeName); !isType || !was.Exported() || is == nil {
			continue
		}
		kept := members(is.Type())
		for member, tag := range members(was.Type()) {
			switch newTag, ok := kept[member]; {
			case !ok && movedTo(name, old, now) != nil:
				messages = append(messages, name+"."+member+": removed")
			case ok && tag != "" && tag != "-" && !slices.Contains(slices.Collect(maps.Values(kept)), tag):
				messages = append(messages, name+"."+member+": JSON tag changed from "+tag+" to "+newTag)
			}
		}
	}
	return messages
}

// members returns the exported fields and methods of a type, with the fields' JSON tags.
func members(t types.Type) map[string]string {
	tags := make(map[string]string)
	if s, ok := t.Underlying().(*types.Struct); ok {
		for i := range s.NumFields() {
			tags[s.Field(i).Name()] = reflect.StructTag(s.Tag(i)).Get("json")
		}
	}
	for _, receiver := range []types.Type{t, types.NewPointer(t)} {
		for m := range types.NewMethodSet(receiver).Methods() {
			tags[m.Obj().Name()] = ""
		}
	}
	maps.DeleteFunc(tags, func(name, _ string) bool { return !token.IsExported(name) })
	return tags
}
