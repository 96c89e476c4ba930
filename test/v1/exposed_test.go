package v1

import (
	"go/types"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// frozen lists the internal packages whose types a released API exposes. Programs can use those types' fields and
// methods without importing the package, so they fall under the promise of compatibility. Do not add to this list.
var frozen = []string{
	"zeph/gateway/s3/internal/clock",
	"zeph/internal/core/balance",
	"zeph/internal/view/browse",
	"zeph/internal/sim/hardware",
	"zeph/internal/sim/measure",
	"zeph/internal/view/pgview",
	"zeph/internal/sim/policy",
	"zeph/internal/sim/realmap",
	"zeph/internal/backup/s3backup",
	"zeph/internal/core/sched",
	"zeph/internal/learn/osdlab",
}

// TestAPIExposesNoMoreInternalPackages keeps the other internal packages free to change.
func TestAPIExposesNoMoreInternalPackages(t *testing.T) {
	begin(t)
	e := exposure{through: make(map[string]string), seen: make(map[types.Type]bool)}
	for _, module := range []string{root, filepath.Join(root, "gateway/s3")} {
		packages := readPackages(t, module)
		for _, path := range slices.Sorted(maps.Keys(packages)) {
			scope := packages[path].Scope()
			for _, name := range scope.Names() {
				e.visitExported(scope.Lookup(name), path)
			}
		}
	}
	for path, name := range e.through {
		if !slices.Contains(frozen, path) {
			t.Errorf("%s exposes a type of %s; unexport it, or give it a type of an importable package", name, path)
		}
	}
	for _, path := range frozen {
		if e.through[path] == "" {
			t.Errorf("no exported name exposes %s any more, which breaks a released API", path)
		}
	}
}

// exposure finds the types that a program can reach from exported names.
type exposure struct {
	through map[string]string // for each internal package, a name that leads to one of its types
	seen    map[types.Type]bool
}

func (e exposure) visitExported(o types.Object, parent string) {
	if o.Exported() {
		e.visit(o.Type(), parent+"."+o.Name())
	}
}

func (e exposure) visit(t types.Type, name string) {
	t = types.Unalias(t)
	if e.seen[t] {
		return
	}
	e.seen[t] = true
	switch t := t.(type) {
	case *types.Named:
		e.visitNamed(t, name)
	case *types.Struct:
		e.visitFields(t, name)
	case *types.Interface:
		for m := range t.Methods() {
			e.visitExported(m, name)
		}
	case *types.Signature:
		for v := range t.Params().Variables() {
			e.visit(v.Type(), name)
		}
		for v := range t.Results().Variables() {
			e.visit(v.Type(), name)
		}
	case *types.TypeParam:
		e.visit(t.Constraint(), name)
	case *types.Map:
		e.visit(t.Key(), name)
		e.visit(t.Elem(), name)
	case interface{ Elem() types.Type }: // a pointer, slice, array or channel
		e.visit(t.Elem(), name)
	}
}

func (e exposure) visitNamed(t *types.Named, name string) {
	for argument := range t.TypeArgs().Types() {
		e.visit(argument, name)
	}
	pkg := t.Obj().Pkg()
	if pkg == nil || !strings.HasPrefix(pkg.Path(), "zeph/") {
		return
	}
	if strings.Contains(pkg.Path()+"/", "/internal/") && e.through[pkg.Path()] == "" {
		e.through[pkg.Path()] = name
	}
	for m := range types.NewMethodSet(types.NewPointer(t.Origin())).Methods() {
		e.visitExported(m.Obj(), name)
	}
	e.visit(t.Origin().Underlying(), name)
}

// visitFields includes the fields that are promoted from embedded structs with unexported names.
func (e exposure) visitFields(s *types.Struct, name string) {
	for field := range s.Fields() {
		e.visitExported(field, name)
		if !field.Embedded() {
			continue
		}
		embedded := field.Type()
		if pointer, ok := embedded.(*types.Pointer); ok {
			embedded = pointer.Elem()
		}
		e.visit(embedded.Underlying(), name)
	}
}
