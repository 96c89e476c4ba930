package sim

import (
	"reflect"
	"slices"
	"testing"
)

// partLayers lists the parts of a run, lowest first.
var partLayers = [][]any{
	{Cluster{}},
	{story{}, ledger{}},
	{budget{}},
	{findings{}},
	{checker{}, checkers{}, historyChecker{}},
	{clientSet{}, client{}},
	{operator{}},
	{injector{}, finalChecker{}},
	{narrator{}, conditions{}, gauge{}, phaseMeter{}},
	{stepRun{}, timeline{}, policyHost{}},
	{Running{}},
	{follower{}},
}

// TestPartsPointDown checks that no part holds a higher one, even indirectly.
func TestPartsPointDown(t *testing.T) {
	t.Parallel()
	for height, layer := range partLayers {
		for _, part := range layer {
			held := map[reflect.Type]bool{}
			addReachable(held, reflect.TypeOf(part))
			for _, higher := range slices.Concat(partLayers[height+1:]...) {
				if held[reflect.TypeOf(higher)] {
					t.Errorf("%T holds a %T: it should use an interface in parts.go", part, higher)
				}
			}
		}
	}
}

// addReachable adds a type, and the types of its fields and elements, to a set.
func addReachable(set map[reflect.Type]bool, t reflect.Type) {
	if set[t] {
		return
	}
	set[t] = true
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		addReachable(set, t.Elem())
	case reflect.Struct:
		for field := range t.Fields() {
			addReachable(set, field.Type)
		}
	}
}
