package v1

import (
	"go/types"
	"maps"
	"slices"
	"strings"
	"testing"
)

// TestAPIExposesOnlyNamedTypes checks that a public package has an alias for each internal type that the API takes or
// returns. Without one, a program outside the module could not declare a value of that type.
func TestAPIExposesOnlyNamedTypes(t *testing.T) {
	begin(t)
	e := exposure{through: make(map[string]string), seen: make(map[types.Type]bool)}
	aliased := make(map[string]bool)
	packages := readPackages(t, root)
	for _, path := range slices.Sorted(maps.Keys(packages)) {
		scope := packages[path].Scope()
		for _, name := range scope.Names() {
			o := scope.Lookup(name)
			e.visitExported(o, path)
			if _, isType := o.(*types.TypeName); isType && o.Exported() {
				aliased[types.Unalias(o.Type()).String()] = true
			}
		}
	}
	if len(e.through) == 0 {
		t.Error("no internal type was found, not even the one behind client.Cluster")
	}
	for internal, name := range e.through {
		if !aliased[internal] {
			t.Errorf("%s exposes %s; unexport it, or give that type an alias", name, internal)
		}
	}
}

// exposure finds the internal types that exported names mention.
type exposure struct {
	through map[string]string // for each internal type, a name that leads to it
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
	if !isPublic(pkg.Path()) {
		e.through[t.String()] = name
		return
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
