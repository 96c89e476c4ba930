package layout

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The switches that these tests read ignore some input on purpose, so a default case could not report a forgotten one.

// TestEveryPeerMessageIsHandled fails for a message between a PG's members that neither role dispatches. Its sender
// would resend it forever.
func TestEveryPeerMessageIsHandled(t *testing.T) {
	handled := slices.Concat(
		casesOf(t, "internal/core/pg/pg.go", "handleMessage"),
		casesOf(t, "internal/core/pg/primary.go", "handle"),
		casesOf(t, "internal/core/pg/replica.go", "handle"),
		casesOf(t, "internal/core/pg/replica.go", "handleAsMember"),
		[]string{"*wire.PGRemove"}, // handlePeerMessage deals with it before either role
	)
	var messages []string
	for _, file := range ourPackages(t)["pkg/wire"] {
		for node := range ast.Preorder(file) {
			if spec, ok := node.(*ast.TypeSpec); ok && embeds(spec, "PGHead") {
				messages = append(messages, "*wire."+spec.Name.Name)
			}
		}
	}
	if len(messages) == 0 {
		t.Fatal("no type in pkg/wire embeds PGHead")
	}
	for _, message := range messages {
		if !slices.Contains(handled, message) {
			t.Errorf("internal/core/pg has no case for %s", message)
		}
	}
}

// TestEveryFaultIsUndone fails for a fault that a deployment or chaos target injects, but that its Undo ignores. A run
// would report such a fault as healed.
func TestEveryFaultIsUndone(t *testing.T) {
	permanent := []string{"leave", "replace", "rot"}
	for _, file := range []string{
		"internal/lab/faults.go", "internal/lab/deployment/compose_faults.go", "internal/lab/chaos/targets/lab.go",
	} {
		undone := casesOf(t, file, "Undo")
		for _, verb := range casesOf(t, file, "Inject") {
			if !slices.Contains(undone, verb) && !slices.Contains(permanent, verb) {
				t.Errorf("%s: Undo has no case for %q", file, verb)
			}
		}
	}
}

func embeds(spec *ast.TypeSpec, name string) bool {
	s, ok := spec.Type.(*ast.StructType)
	return ok && slices.ContainsFunc(s.Fields.List, func(f *ast.Field) bool {
		return len(f.Names) == 0 && types.ExprString(f.Type) == name
	})
}

// casesOf returns the literals, pointer types and verbs of faults that the case clauses of a function mention.
func casesOf(t *testing.T, file, function string) []string {
	t.Helper()
	tree, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, file), nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, decl := range tree.Decls {
		if f, ok := decl.(*ast.FuncDecl); !ok || f.Name.Name != function {
			continue
		}
		for node := range ast.Preorder(decl) {
			if clause, ok := node.(*ast.CaseClause); ok {
				all = append(all, mentionedBy(clause)...)
			}
		}
	}
	if len(all) == 0 {
		t.Fatalf("%s has no function %s with a switch", file, function)
	}
	return all
}

func mentionedBy(clause *ast.CaseClause) []string {
	var all []string
	for _, expr := range clause.List {
		for node := range ast.Preorder(expr) {
			switch node := node.(type) {
			case *ast.BasicLit:
				all = append(all, strings.Trim(node.Value, `"`))
			case *ast.StarExpr:
				all = append(all, types.ExprString(node))
			case *ast.SelectorExpr:
				if types.ExprString(node.X) == "fault" {
					all = append(all, strings.ToLower(node.Sel.Name))
				} else if node.Sel.Name == "EndsProcess" {
					all = append(all, "kill", "stop")
				}
			}
		}
	}
	return all
}
