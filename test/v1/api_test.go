package v1

import (
	"bytes"
	"cmp"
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

// public lists the packages that other programs may import, by module.
var public = map[string][]string{
	".": {
		"zeph/pkg/client", "zeph/pkg/crush", "zeph/pkg/osdmap", "zeph/pkg/placement", "zeph/pkg/status", "zeph/pkg/store",
		"zeph/pkg/store/disk", "zeph/pkg/store/mem", "zeph/pkg/wire", "zeph/zephtest",
	},
	"gateway/s3": {"zeph/gateway/s3/s3test"},
}

// TestAPI compares the public packages with the last release. There must be no incompatible change, apart from those
// that the changelog announces.
func TestAPI(t *testing.T) { forEachSince(t, releases[len(releases)-1], testAPI) }

func testAPI(t *testing.T, r release) {
	for name, change := range incompatible(readPackages(t, r.source(t)), readPackages(t, root)) {
		if !isBreakAnnounced(t, name) {
			t.Errorf("%s (%s)", change, name)
		}
	}
}

// readPackages compiles the public packages of a source tree, and returns them by import path.
func readPackages(t *testing.T, source string) map[string]*types.Package {
	t.Helper()
	compiled := make(map[string]string)
	for module, paths := range public {
		args := append([]string{"-export", "-f", "{{.ImportPath}} {{.Export}}"}, paths...)
		list, err := goCommand("list", filepath.Join(source, module), args...)
		must(t, err)
		for line := range bytes.Lines(list) {
			path, file, _ := strings.Cut(strings.TrimSpace(string(line)), " ")
			compiled[path] = file
		}
	}
	open := func(path string) (io.ReadCloser, error) { return os.Open(compiled[path]) }
	packages, from := make(map[string]*types.Package), importer.ForCompiler(token.NewFileSet(), "gc", open)
	for _, path := range slices.Sorted(maps.Keys(compiled)) {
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
		messages := changedMembers(was, is)
		for _, c := range apidiff.Changes(was, is).Changes {
			if !c.Compatible && !harmless(c.Message, was, is) && !isOnlyRelocated(c.Message, path, old, now) {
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

var (
	typeChange = regexp.MustCompile(`: changed from (.+) to (.+)`)
	typeName   = regexp.MustCompile(`(?:(zeph/[\w/]+)\.)?\b([A-Z]\w*)`)
)

// isOnlyRelocated reports whether an apidiff message about the package in path says only that an internal type is in
// another package now, or is called by its alias. Programs cannot import that package, so they do not notice.
func isOnlyRelocated(message, path string, old, now map[string]*types.Package) bool {
	withoutLocations := func(text string, packages map[string]*types.Package) string {
		return typeName.ReplaceAllStringFunc(text, func(full string) string {
			m := typeName.FindStringSubmatch(full)
			in, name := cmp.Or(m[1], path), m[2]
			if !isPublic(in) {
				return "internal." + name
			}
			if o := packages[in].Scope().Lookup(name); o != nil {
				if t, ok := types.Unalias(o.Type()).(*types.Named); ok && t.Obj().Pkg() != nil && !isPublic(t.Obj().Pkg().Path()) {
					return "internal." + t.Obj().Name()
				}
			}
			return full
		})
	}
	m := typeChange.FindStringSubmatch(message)
	if m == nil {
		return false
	}
	was := withoutLocations(m[1], old)
	return strings.Contains(was, "internal.") && was == withoutLocations(m[2], now)
}

func isPublic(path string) bool {
	return slices.Contains(public["."], path) || slices.Contains(public["gateway/s3"], path)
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
