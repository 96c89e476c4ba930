package layout

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// module is the prefix of the import paths of our own packages.
const module = "zeph/"

// row is a package's row in the import table, which specifies what the package may import.
type row struct {
	kind string
	// Zeph packages that this package may import: those named in its row and, transitively, what they may import.
	ours      []string
	libraries []string
}

func (r row) pure() bool { return r.kind != "io" }

// rows holds the table's rows by package.
type rows map[string]row

func readTable(t *testing.T) rows {
	t.Helper()
	rs := make(rows)
	for i, line := range strings.Split(table, "\n") {
		f := strings.Fields(line)
		if len(f) == 0 || i == 1 { // line 1 is the heading
			continue
		}
		if len(f) != 4 || !slices.Contains([]string{"pure", "core", "io"}, f[1]) {
			t.Fatalf("table: %q: expected package, kind, ours, libraries", line)
		}
		for _, lib := range names(f[3]) {
			if libraries[lib] == "" {
				t.Fatalf("table: %s: unknown library %s", f[0], lib)
			}
		}
		rs[f[0]] = row{f[1], rs.closure(t, f[0], names(f[2])), names(f[3])}
	}
	return rs
}

func names(column string) []string {
	if column == "-" {
		return nil
	}
	return strings.Split(column, ",")
}

// closure returns the given packages and everything that they may import, transitively. The parameter "of" names the
// importing package; the given packages must be listed above it in the table.
func (rs rows) closure(t *testing.T, of string, packages []string) []string {
	t.Helper()
	all := make(map[string]bool)
	for _, name := range packages {
		for _, omitted := range []string{"pkg/", "internal/"} {
			if _, ok := rs[omitted+name]; ok {
				name = omitted + name
			}
		}
		r, ok := rs[name]
		if !ok {
			t.Fatalf("table: %s names %s, which is not in a row above", of, name)
		}
		all[name] = true
		for _, below := range r.ours {
			all[below] = true
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// of returns a package's row, which may be a wildcard row for a whole directory, such as scripts/*.
func (rs rows) of(name string) (row, bool) {
	r, ok := rs[name]
	if !ok {
		r, ok = rs[path.Dir(name)+"/*"]
	}
	return r, ok
}

// check returns the package's violations of the import table.
func (rs rows) check(name string, files parsed) []string {
	r, ok := rs.of(name)
	if !ok {
		return []string{name + " is in no row of the table in internal/test/layout: which of ours may it import?"}
	}
	var problems []string
	for _, file := range slices.Sorted(maps.Keys(files)) {
		for _, spec := range files[file].Imports {
			imported, _ := strconv.Unquote(spec.Path.Value)
			if why := r.refuses(imported); why != "" {
				problems = append(problems, fmt.Sprintf("%s imports %s: %s", file, imported, why))
			}
		}
		if r.kind == "core" && usesClock(files[file]) {
			problems = append(problems, file+" uses more of package time than durations")
		}
		if r.pure() && startsGoroutines(files[file]) {
			problems = append(problems, file+" starts a goroutine in a pure package")
		}
		if _, excused := floats[file]; r.pure() && !excused && hasFloats(files[file]) {
			problems = append(problems, file+" has floating point, which differs from machine to machine")
		}
	}
	return problems
}

// refuses returns the reason why a package with row r may not import the given package, or "" if the import is allowed.
func (r row) refuses(imported string) string {
	if ours, ok := strings.CutPrefix(imported, module); ok {
		if !slices.Contains(r.ours, ours) {
			return "its row does not allow that"
		}
		return ""
	}
	if first, _, _ := strings.Cut(imported, "/"); strings.Contains(first, ".") {
		for _, lib := range r.libraries {
			if within(imported, libraries[lib]) {
				return ""
			}
		}
		return "its row does not name that library"
	}
	if imported == "time" && r.kind == "core" {
		return ""
	}
	if r.pure() && slices.ContainsFunc(impure, func(std string) bool { return within(imported, std) }) {
		return "the package is pure"
	}
	return ""
}

// within reports whether pkg equals top or is one of its subpackages.
func within(pkg, top string) bool { return pkg == top || strings.HasPrefix(pkg, top+"/") }

// durations lists the identifiers in package time that deal only with durations. All its other identifiers depend on a
// clock or a calendar.
var durations = []string{"Duration", "Nanosecond", "Microsecond", "Millisecond", "Second", "Minute", "Hour"}

func usesClock(file *ast.File) bool {
	return has(file, func(n ast.Node) bool {
		sel, ok := n.(*ast.SelectorExpr)
		if !ok {
			return false
		}
		x, ok := sel.X.(*ast.Ident)
		return ok && x.Name == "time" && !slices.Contains(durations, sel.Sel.Name)
	})
}

func startsGoroutines(file *ast.File) bool {
	return has(file, func(n ast.Node) bool {
		_, ok := n.(*ast.GoStmt)
		return ok
	})
}

// hasFloats reports whether a file uses floating point. It looks for floating-point types and constants, since any such
// code needs one or the other.
func hasFloats(file *ast.File) bool {
	return has(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			return slices.Contains([]string{"float32", "float64", "complex64", "complex128", "ParseFloat"}, n.Name)
		case *ast.BasicLit:
			return n.Kind == token.FLOAT
		}
		return false
	})
}

func has(file *ast.File, wanted func(ast.Node) bool) bool {
	found := false
	ast.Inspect(file, func(n ast.Node) bool {
		found = found || n != nil && wanted(n)
		return !found
	})
	return found
}

// TestCheck verifies that the check method accepts conforming files, and rejects files with one forbidden import or
// statement.
func TestCheck(t *testing.T) {
	tests := []struct {
		file, source string
		want         string // a substring of the expected problem; empty if the file is allowed
	}{
		{"pkg/placement/a.go", `import "zeph/pkg/osdmap"`, ""},
		{"pkg/placement/a.go", `import "zeph/pkg/crush"`, ""}, // placement may import it because osdmap may
		{"pkg/osdmap/a.go", `import "zeph/pkg/placement"`, "imports zeph/pkg/placement"},
		{"pkg/crush/a.go", `import "zeph/pkg/osdmap"`, "imports zeph/pkg/osdmap"},
		{"internal/core/mon/a.go", `import "zeph/internal/core/osd"`, "imports zeph/internal/core/osd"},
		{"pkg/helpers/a.go", ``, "in no row"},
		{"scripts/new/a.go", `import "zeph/pkg/crush"`, ""},
		{"scripts/new/deep/a.go", ``, "in no row"},
		{"pkg/osdmap/a.go", `import "zeph/pkg/helpers"`, "imports zeph/pkg/helpers"},

		{"pkg/crush/a.go", `import "github.com/cespare/xxhash/v2"`, ""},
		{"pkg/placement/a.go", `import "github.com/cespare/xxhash/v2"`, "does not name that library"},
		{"internal/net/messenger/a.go", `import "github.com/go-zeromq/zmq4"`, "does not name that library"},
		{"internal/net/messenger/zmq/a.go", `import "github.com/go-zeromq/zmq4/internal/x"`, ""},
		{"internal/cli/a.go", `import "github.com/spf13/viper"`, "does not name that library"},

		{"pkg/crush/a.go", `import "math/bits"`, ""},
		{"pkg/crush/a.go", `import "os"`, "pure"},
		{"pkg/crush/a.go", `import "net/http"`, "pure"},
		{"pkg/crush/a.go", `import "math/rand/v2"`, "pure"},
		{"pkg/crush/a.go", `import "sync/atomic"`, "pure"},
		{"pkg/crush/a.go", `import "unsafe"`, "pure"},
		{"pkg/crush/a.go", `import "time"; var d time.Duration`, "pure"},
		{"internal/core/pg/a.go", `import "time"; var d time.Duration = 2 * time.Second`, ""},
		{"internal/core/pg/a.go", `import "time"; var d = time.Now()`, "more of package time"},
		{"internal/run/realtime/a.go", `import "time"; var d = time.Now()`, ""},

		{"pkg/crush/a.go", `func f() { go f() }`, "starts a goroutine"},
		{"internal/run/realtime/a.go", `func f() { go f() }`, ""},

		{"pkg/crush/a.go", `var share float64`, "floating point"},
		{"pkg/crush/a.go", `var half = 0.5`, "floating point"},
		{"pkg/crush/weight.go", `var share float64`, ""},
		{"internal/run/realtime/a.go", `var share float64`, ""},
	}
	rows := readTable(t)
	for _, tt := range tests {
		file, err := parser.ParseFile(token.NewFileSet(), tt.file, "package p\n"+tt.source, 0)
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(rows.check(path.Dir(tt.file), parsed{tt.file: file}), "\n")
		if tt.want == "" && got != "" || !strings.Contains(got, tt.want) {
			t.Errorf("%s with %s: got %q, want %q", tt.file, tt.source, got, tt.want)
		}
	}
}
