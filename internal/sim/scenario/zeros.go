package scenario

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
)

// In Go, a field that is zero is unset, and Fill gives it a default. In a file, 0 is a value like any other. The tag
// "zero" of a numeric field says what Parse does with it:
//
//	zero:"plain"  nothing, because the field has no other default
//	zero:"kept"   lists the key in Scenario.Zeros, so that the default does not apply; only for keys such as group.name
//	no tag        rejects it
const (
	plainZero = "plain"
	keptZero  = "kept"
)

// noteZero handles a field that the file sets to zero.
func (d *decoder) noteZero(path string, tag reflect.StructTag) {
	switch tag.Get("zero") {
	case plainZero:
	case keptZero:
		d.zeros = append(d.zeros, path)
	default:
		d.problem(d.positionOf(path), "%s: expected a value above zero; for the default, leave the key out", lastKey(path))
	}
}

// checkZeros rejects the zeros that are valid by themselves, but contradict another key.
func (d *decoder) checkZeros(s *Scenario) {
	var latest time.Duration
	for i := range s.Steps {
		path := fmt.Sprintf("steps[%d].at", i)
		if at, ok := d.positions[path]; ok && s.Steps[i].At == 0 && latest > 0 {
			d.problem(at, "at 0s: a previous step is at %v, and steps are taken in their order", latest)
		}
		latest = max(latest, s.Steps[i].At)
	}
}

// SetsZero reports whether the scenario sets a key, such as workload.think, to zero instead of leaving it at its default.
func (s *Scenario) SetsZero(key string) bool {
	return slices.Contains(s.Zeros, key) && isZeroAt(reflect.ValueOf(s).Elem(), key)
}

// isZeroAt reports whether a struct has a field with the given key, and that field is zero.
func isZeroAt(v reflect.Value, key string) bool {
	for i := range v.NumField() {
		tag := v.Type().Field(i).Tag.Get("yaml")
		if tag == key {
			return v.Field(i).IsZero()
		}
		if rest, ok := strings.CutPrefix(key, tag+"."); ok && v.Field(i).Kind() == reflect.Struct {
			return isZeroAt(v.Field(i), rest)
		}
	}
	return false
}

// orDefault returns the value of a key, or its default if the key is unset.
func orDefault[T comparable](s *Scenario, key string, value, otherwise T) T {
	if s.SetsZero(key) {
		return value
	}
	return cmp.Or(value, otherwise)
}

// IsIdle reports whether the scenario has no client load, because it sets the rate or the number of clients to zero.
func (s *Scenario) IsIdle() bool {
	return s.SetsZero("workload.rate") || (s.Workload.Writers == 0 && s.SetsZero("workload.readers"))
}

// WriteShares returns the shares of compare-and-swap and of removes among the writes that are not appends.
func (s *Scenario) WriteShares() (swap, remove Percent) {
	if w := &s.Workload; w.Swap+w.Remove > 0 || s.SetsZero("workload.cas") || s.SetsZero("workload.remove") {
		return w.Swap, w.Remove
	}
	return 30_00, 10_00
}
