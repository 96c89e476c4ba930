package wire

import (
	"reflect"
	"testing"
)

func TestPGStatEqual(t *testing.T) {
	t.Parallel()
	var same, other PGStat
	if !same.Equal(&other) {
		t.Error("two empty PGStats differ")
	}
	of := reflect.TypeFor[PGStat]()
	for i := range of.NumField() {
		var one PGStat
		field := reflect.ValueOf(&one).Elem().Field(i)
		if field.Kind() == reflect.Slice {
			field.Set(reflect.MakeSlice(field.Type(), 1, 1))
		} else {
			setOne(field)
		}
		if one.Equal(&other) || other.Equal(&one) {
			t.Errorf("%s is not compared", of.Field(i).Name)
		}
	}
}

// setOne sets a value, or the first field of a struct, to a nonzero value.
func setOne(v reflect.Value) {
	switch {
	case v.Kind() == reflect.Struct:
		setOne(v.Field(0))
	case v.Kind() == reflect.String:
		v.SetString("x")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(1)
	default:
		v.SetUint(1)
	}
}
