package layout

import (
	"go/ast"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	layerRow  = regexp.MustCompile(`(?m)^\| \[.(\w+).\]\(\w+/README.md\)`)
	mayImport = regexp.MustCompile(`(?m)^This directory (?:may import (.+)|imports no other .+)\.$`)
	quoted    = regexp.MustCompile("`([\\w/]+)`")
	// listItem matches the packages that an item of a README's list describes.
	listItem = regexp.MustCompile("(?m)^- (`.+?`):")
)

func readText(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(path.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// submatches returns the first group of each match.
func submatches(re *regexp.Regexp, text string) (all []string) {
	for _, m := range re.FindAllStringSubmatch(text, -1) {
		all = append(all, m[1])
	}
	return all
}

// layerOf returns the top directory of a package in internal/, and "" for any other package.
func layerOf(pkg string) string {
	rest, ok := strings.CutPrefix(pkg, "internal/")
	if !ok {
		return ""
	}
	layer, _, _ := strings.Cut(rest, "/")
	return layer
}

// readLayers returns what each top directory of internal/ may import, according to its README. A directory may name
// only the ones that internal/README.md lists before it, so they form no cycle.
func readLayers(t *testing.T) map[string][]string {
	t.Helper()
	layers := make(map[string][]string)
	for _, layer := range submatches(layerRow, readText(t, "internal/README.md")) {
		readme := path.Join("internal", layer, "README.md")
		m := mayImport.FindStringSubmatch(readText(t, readme))
		if m == nil {
			t.Fatalf("%s has no line that matches %s", readme, mayImport)
		}
		allowed := submatches(quoted, m[1])
		for _, lower := range allowed {
			if _, ok := layers[lower]; !ok {
				t.Errorf("%s allows %s, which internal/README.md does not list before it", readme, lower)
			}
		}
		layers[layer] = allowed
	}
	return layers
}

// TestLayers checks that each top directory of internal/ imports only what its README allows, and that the state
// machines and the parsers are pure.
func TestLayers(t *testing.T) {
	t.Parallel()
	layers, rows := readLayers(t), readTable(t)
	for name, files := range ourPackages(t) {
		layer := layerOf(name)
		allowed, known := layers[layer]
		if layer != "" && !known {
			t.Errorf("%s is in no directory that internal/README.md lists", name)
		}
		if row, _ := rows.of(name); (layer == "core" || layer == "text") && !row.pure() {
			t.Errorf("%s does I/O, so it does not belong in internal/%s", name, layer)
		}
		if !known {
			continue
		}
		isSuite := strings.Contains(name+"/", "test/")
		for file, tree := range files {
			for _, spec := range tree.Imports {
				ours, ok := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module)
				to := layerOf(ours)
				switch {
				case !ok, to == "", to == layer, slices.Contains(allowed, to):
				case to == "test" && isSuite:
				default:
					t.Errorf("%s imports %s, which internal/%s/README.md does not allow", file, ours, layer)
				}
			}
		}
	}
}

// TestLayersListTheirPackages checks that the README of each top directory describes exactly the packages in it.
func TestLayersListTheirPackages(t *testing.T) {
	t.Parallel()
	exists, listed := make(map[string]bool), make(map[string]bool)
	for _, name := range goFiles(t) {
		if layerOf(name) != "" {
			exists[path.Dir(name)] = true
		}
	}
	for layer := range readLayers(t) {
		dir := path.Join("internal", layer)
		items := submatches(listItem, readText(t, dir+"/README.md"))
		for _, name := range submatches(quoted, strings.Join(items, " ")) {
			pkg := path.Join(dir, name)
			if name == layer {
				pkg = dir
			}
			listed[pkg] = true
			if !exists[pkg] {
				t.Errorf("%s/README.md lists `%s`, which does not exist", dir, name)
			}
		}
	}
	for pkg := range exists {
		if !listed[pkg] {
			t.Errorf("internal/%s/README.md does not list %s", layerOf(pkg), pkg)
		}
	}
}

// Every importable package and function is a promise to other programs, so their numbers are limited.
const (
	maxPublicPackages  = 12
	maxPublicFunctions = 650
)

var notImportable = regexp.MustCompile(`(^|/)internal/`)

// TestPublicSurface counts the importable packages with their functions and methods, and checks that pkg/README.md
// describes each package.
func TestPublicSurface(t *testing.T) {
	t.Parallel()
	readme := readText(t, "pkg/README.md")
	functions := make(map[string]int) // by package
	total := 0
	for name, files := range ourPackages(t) {
		for _, file := range files {
			if file.Name.Name != "main" && !notImportable.MatchString(name) {
				functions[name] += exportedFunctions(file)
				total += exportedFunctions(file)
			}
		}
	}
	for name := range functions {
		if !strings.Contains(readme, "`"+name+"`") {
			t.Errorf("pkg/README.md does not list `%s`", name)
		}
	}
	t.Logf("%d importable packages have %d functions: %v", len(functions), total, functions)
	if len(functions) > maxPublicPackages || total > maxPublicFunctions {
		t.Errorf("the limits are %d and %d: make something internal", maxPublicPackages, maxPublicFunctions)
	}
}

// exportedFunctions counts a file's exported functions, and the exported methods of its exported types.
func exportedFunctions(file *ast.File) (n int) {
	for _, decl := range file.Decls {
		f, ok := decl.(*ast.FuncDecl)
		if !ok || !f.Name.IsExported() {
			continue
		}
		if f.Recv == nil || receiverType(f).IsExported() {
			n++
		}
	}
	return n
}

func receiverType(f *ast.FuncDecl) *ast.Ident {
	for n := range ast.Preorder(f.Recv.List[0].Type) {
		if id, ok := n.(*ast.Ident); ok {
			return id
		}
	}
	panic("a receiver without a type")
}
