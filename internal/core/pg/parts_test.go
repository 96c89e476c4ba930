package pg

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// parts groups the PG's types into components, called parts. A type's fields may be accessed only by methods of types
// in the same part.
var parts = [][]string{
	{"peering", "authority", "replicatedPeering", "erasurePeering"},
	{"lease", "leaseRound"},
	{"leaseBounds", "bound"},
	{"history"},
	{"queue", "object", "operation", "writer", "write", "lister", "listing", "inquiry", "trimmer", "restorer", "replacer", "encoding", "erasureIO"},
	{"recovery", "transfer", "backfill", "batch", "reverter", "salvager", "revert", "revertRequest", "replicatedRecovery", "erasureRecovery"},
	{"scheduledPace", "turns"},
	{"fixedPace"},
	{"watchers", "watched", "watch", "notify"},
	{"reservations", "reservation"},
	{"scrubber", "scrub", "scrubKind", "schedule", "repairOrder", "erasureScrub"},
	{"gatherer", "gathering", "stretch", "shardRequest"},
	{"settler"},
	{"subWriter"},
	{"subReader"},
	{"recoveryReplica", "incoming"},
	{"scrubReplica"},
	{"grant"},
}

// innerParts lists the fields that are themselves parts. The primary passes events to them.
var innerParts = []string{"queue.writer", "queue.lister", "queue.trimmer", "recovery.backfill", "recovery.reverter"}

// TestPartsKeepTheirState checks that no code outside a part reads or changes its fields, and that no part holds a
// reference to the PG or a role.
func TestPartsKeepTheirState(t *testing.T) {
	fset, files, pkg, info := checkTypes(t)
	partOf := map[string]int{}          // keyed by type name; numbered from 1
	owners := map[types.Object]string{} // name of the type that declares each field
	for i, names := range parts {
		for _, name := range names {
			partOf[name] = i + 1
			for f := range pkg.Scope().Lookup(name).Type().Underlying().(*types.Struct).Fields() {
				owners[f] = name
				if held := nameOf(f.Type()); held == "PG" || held == "primary" || held == "replica" {
					t.Errorf("%s holds a %s: it should use an interface in parts.go", name, held)
				}
			}
		}
	}
	used := 0
	for _, file := range files {
		for _, decl := range file.Decls {
			fn, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}
			receiver := ""
			if fn.Recv != nil {
				receiver = nameOf(info.TypeOf(fn.Recv.List[0].Type))
			}
			for n := range ast.Preorder(fn) {
				sel, ok := n.(*ast.SelectorExpr)
				if !ok || owners[info.Uses[sel.Sel]] == "" {
					continue
				}
				used++
				owner := owners[info.Uses[sel.Sel]]
				if field := owner + "." + sel.Sel.Name; partOf[receiver] != partOf[owner] && !slices.Contains(innerParts, field) {
					t.Errorf("%v: %s uses %s, which belongs to another part", fset.Position(sel.Pos()), fn.Name, field)
				}
			}
		}
	}
	if used == 0 {
		t.Error("no use of a field was found, so nothing was checked")
	}
}

// mayKnowErasure lists the functions outside the erasure*.go files that may use what those files declare.
var mayKnowErasure = slices.Concat(
	[]string{"newEnv", "PG.setPool"}, // construction
	[]string{ // validation
		"PG.checkMessage", "host.checkShardNumber", "host.checkSubWrite", "PG.checkPush", "PG.checkBundle",
		"PG.handleCommand",
	},
	[]string{ // reporting
		"PG.Stat", "PG.Explain", "PG.waitsFor", "peering.blockedBy", "peering.whyPeered", "peering.waitsFor",
	},
	[]string{"PG.handleMessage", "scrubRange"}, // only when given a sub-read or a stored shard
)

// TestErasureStaysBehindItsSeam checks that all other code reaches erasure coding only through the interfaces in
// backend.go, and never tests the pool's type.
func TestErasureStaysBehindItsSeam(t *testing.T) {
	fset, files, _, info := checkTypes(t)
	isBehindSeam := func(pos token.Pos) bool { return strings.HasPrefix(fset.Position(pos).Filename, "erasure") }
	testsType := regexp.MustCompile(`pool\.(K [<>=!]+ \d|Type\b)|\.\((replicated|noExtraParts)`)
	found := map[string]bool{}
	for _, file := range files {
		for _, decl := range file.Decls {
			fn, ok := decl.(*ast.FuncDecl)
			if !ok || isBehindSeam(fn.Pos()) {
				continue
			}
			name := fn.Name.Name
			if fn.Recv != nil {
				name = nameOf(info.TypeOf(fn.Recv.List[0].Type)) + "." + name
			}
			for n := range ast.Preorder(fn) {
				crosses := false
				switch n := n.(type) {
				case *ast.Ident:
					crosses = info.Uses[n] != nil && isBehindSeam(info.Uses[n].Pos())
				case *ast.BinaryExpr, *ast.SelectorExpr, *ast.TypeAssertExpr:
					crosses = testsType.MatchString(types.ExprString(n.(ast.Expr)))
				}
				if found[name] = found[name] || crosses; crosses && !slices.Contains(mayKnowErasure, name) {
					t.Errorf("%v: %s depends on the pool's type: it should call its backend", fset.Position(n.Pos()), name)
				}
			}
		}
	}
	for _, name := range mayKnowErasure {
		if !found[name] {
			t.Errorf("%s does not depend on the pool's type: remove it from mayKnowErasure", name)
		}
	}
}

// checkTypes parses and type-checks this package without its tests. It leaves imports unresolved, which is much faster.
func checkTypes(t *testing.T) (*token.FileSet, []*ast.File, *types.Package, *types.Info) {
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	fset := token.NewFileSet()
	var files []*ast.File
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}, Types: map[ast.Expr]types.TypeAndValue{}}
	config := types.Config{Error: func(error) {}} // ignore errors, since no import can be resolved
	pkg, _ := config.Check("pg", fset, files, info)
	return fset, files, pkg, info
}

// nameOf returns the name of a type, or of the type that it points to. It returns "" for types without a name.
func nameOf(typ types.Type) string {
	if p, ok := typ.(*types.Pointer); ok {
		typ = p.Elem()
	}
	if named, ok := typ.(*types.Named); ok {
		return named.Obj().Name()
	}
	return ""
}
