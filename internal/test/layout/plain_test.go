package layout

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The constructs that save a line, but cost every reader. Non-test code has none of them.
const (
	unrelatedInit = "the condition does not read what the statement in front of it assigns: give that statement its own line"
	mixedLogic    = "&& inside ||: name the parts, or add parentheses"
	boolMap       = "a map[bool] literal as a conditional: use if"
)

var miscompiled = []string{"bits.Reverse", "bits.Reverse8", "bits.Reverse16", "bits.Reverse32", "bits.Reverse64"}

// denseCode reports each of the constructs above.
func denseCode(tree ast.Node, report func(ast.Node, string)) {
	ast.Inspect(tree, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.IfStmt:
			if n.Init != nil && !readsResultOf(n.Init, n.Cond) {
				report(n, unrelatedInit)
			}
		case *ast.SwitchStmt:
			if n.Init != nil && !readsResultOf(n.Init, conditions(n)...) {
				report(n, unrelatedInit)
			}
		case *ast.BinaryExpr:
			if n.Op == token.LOR && (isAnd(n.X) || isAnd(n.Y)) {
				report(n, mixedLogic)
			}
		case *ast.IndexExpr:
			if literal, ok := ast.Unparen(n.X).(*ast.CompositeLit); ok && isBoolMap(literal.Type) {
				report(n, boolMap)
			}
		}
		return true
	})
}

// conditions returns the expressions by which a switch decides.
func conditions(s *ast.SwitchStmt) (all []ast.Expr) {
	if s.Tag != nil {
		all = append(all, s.Tag)
	}
	for _, clause := range s.Body.List {
		all = append(all, clause.(*ast.CaseClause).List...)
	}
	return all
}

// readsResultOf reports whether one of the conditions mentions something that the statement assigns.
func readsResultOf(init ast.Stmt, conditions ...ast.Expr) bool {
	var assigned []string
	switch init := init.(type) {
	case *ast.AssignStmt:
		for _, left := range init.Lhs {
			assigned = append(assigned, types.ExprString(left))
		}
	case *ast.IncDecStmt:
		assigned = []string{types.ExprString(init.X)}
	}
	for _, condition := range conditions {
		for n := range ast.Preorder(condition) {
			if e, ok := n.(ast.Expr); ok && slices.Contains(assigned, types.ExprString(e)) {
				return true
			}
		}
	}
	return false
}

func isAnd(e ast.Expr) bool {
	binary, ok := e.(*ast.BinaryExpr)
	return ok && binary.Op == token.LAND
}

func isBoolMap(e ast.Expr) bool {
	m, ok := e.(*ast.MapType)
	return ok && types.ExprString(m.Key) == "bool"
}

// TestCodeIsPlain checks the non-test code of all modules for dense constructs. It also checks that tests ask
// internal/test/testenv about -short, because make test-all would otherwise not run their full size.
func TestCodeIsPlain(t *testing.T) {
	t.Parallel()
	files := token.NewFileSet()
	for _, name := range goFiles(t) {
		tree, err := parser.ParseFile(files, filepath.Join(root, name), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		report := func(n ast.Node, problem string) { t.Errorf("%s:%d: %s", name, files.Position(n.Pos()).Line, problem) }
		if !strings.HasSuffix(name, "_test.go") {
			denseCode(tree, report)
		}
		if strings.HasPrefix(name, "internal/test/testenv/") {
			continue
		}
		for n := range ast.Preorder(tree) {
			if s, ok := n.(*ast.SelectorExpr); ok && s.Sel.Name == "Short" && types.ExprString(s.X) == "testing" {
				report(n, "testing.Short: use Long, Short or Size of internal/test/testenv")
			}
			if s, ok := n.(*ast.SelectorExpr); ok && slices.Contains(miscompiled, types.ExprString(s)) {
				report(n, "Go 1.26 gives this function's result the wrong type on arm64: use internal/core/bitrev")
			}
		}
	}
}

func TestDenseCode(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]string{
		"if err = ErrNoKey; !dry {}":           unrelatedInit,
		"if n := len(a); dry {}":               unrelatedInit,
		"if a {} else if n++; dry {}":          unrelatedInit,
		"if f(); dry {}":                       unrelatedInit,
		"if m.x = false; !reaches(m) {}":       unrelatedInit,
		"switch r := f(); { case dry: g(r) }":  unrelatedInit,
		"if err := f(); err != nil {}":         "",
		"if m.x++; m.x > 1 {}":                 "",
		"switch r := f(); { case r.ok: g(r) }": "",
		"_ = a || b && c":                      mixedLogic,
		"_ = a && b || c":                      mixedLogic,
		"_ = (a && b) || c":                    "",
		"_ = a && (b || c)":                    "",
		"_ = map[bool]int{true: 1}[c]":         boolMap,
		"_ = map[string]int{}[c]":              "",
	} {
		tree, err := parser.ParseExpr(fmt.Sprintf("func() { %s }", code))
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		denseCode(tree, func(_ ast.Node, problem string) { got += problem })
		if got != want {
			t.Errorf("%s: got %q, want %q", code, got, want)
		}
	}
}
