package osdmap

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"zeph/internal/text/mapfile"
	"zeph/pkg/crush"
)

// dumpReader records the first error and all warnings while reading a dump. After an error, reading continues with zero
// values, so callers do not need to check for an error after each field.
type dumpReader struct {
	err      error
	warnings []string

	nonPrimaryShards map[PoolID][]string // by pool: the shards that cannot be primary, if there are any
}

func (r *dumpReader) warn(format string, args ...any) {
	r.warnings = append(r.warnings, fmt.Sprintf(format, args...))
}

// dumpObject is a JSON object in a dump. Methods whose names start with "try" read fields that do not affect placement,
// and return the zero value if a field is missing or malformed. The other methods report such a field as an error. All
// methods reject an invalid unquoted JSON token, such as nan.
type dumpObject struct {
	r      *dumpReader
	path   string // such as pools[0]; empty for the outermost object
	value  mapfile.Value
	fields map[string]mapfile.Value
}

func (r *dumpReader) object(path string, value mapfile.Value) *dumpObject {
	o := &dumpObject{r: r, path: path, value: value}
	var ok bool
	if o.fields, ok = value.Object(); !ok {
		o.fail(value, path, "%v: expected an object", value)
	}
	return o
}

func (o *dumpObject) fail(at mapfile.Value, path, format string, args ...any) {
	if o.r.err == nil {
		o.r.err = at.Errorf("%s: "+format, append([]any{path}, args...)...)
	}
}

func (o *dumpObject) has(key string) bool { return !o.fields[key].IsNone() }

func (o *dumpObject) at(key string) string { return strings.TrimPrefix(o.path+"."+key, ".") }

// failExpected reports that a field is missing, or is not what was expected.
func (o *dumpObject) failExpected(key, what string) {
	if o.has(key) {
		value := o.fields[key]
		o.fail(value, o.at(key), "%v: expected %s", value, what)
	} else {
		o.fail(o.value, o.at(key), "is missing")
	}
}

// required returns a field that must be present. It is an error for the key to appear more than once with different
// values.
func (o *dumpObject) required(key string) mapfile.Value {
	value := o.fields[key]
	if !o.has(key) {
		o.failExpected(key, "")
	} else if value.Twice() {
		o.fail(value, o.at(key), "appears twice, with different values")
	}
	return value
}

// list returns the elements of a list. A missing list is empty, because older releases omit some lists.
func (o *dumpObject) list(key string) []mapfile.Value {
	if !o.has(key) {
		return nil
	}
	list, ok := o.required(key).List()
	if !ok {
		o.failExpected(key, "a list")
	}
	return list
}

func (o *dumpObject) objects(key string) []*dumpObject {
	var objects []*dumpObject
	for i, value := range o.list(key) {
		objects = append(objects, o.r.object(fmt.Sprintf("%s[%d]", o.at(key), i), value))
	}
	return objects
}

func (o *dumpObject) integer(key string, least, most int64) int64 {
	n, ok := o.required(key).Int()
	if !ok || n < least || n > most {
		o.failExpected(key, fmt.Sprintf("a whole number from %d to %d", least, most))
		return 0
	}
	return n
}

func (o *dumpObject) boolean(key string) bool {
	text := o.required(key).String()
	if text != "true" && text != "false" {
		o.failExpected(key, "true or false")
	}
	return text == "true"
}

// integerOr reads a field that older releases omit. If the field is missing, it returns the given default.
func (o *dumpObject) integerOr(missing int64, key string, least, most int64) int64 {
	if !o.has(key) {
		return missing
	}
	return o.integer(key, least, most)
}

// weight reads a number from 0 to 1.
func (o *dumpObject) weight(key string) crush.Weight {
	n, ok := parseFraction(o.required(key), uint32(crush.One))
	if !ok {
		o.failExpected(key, "a number from 0 to 1")
	}
	return crush.Weight(n)
}

// parseFraction converts a JSON number from 0 to 1 to fixed point. whole is the fixed-point value that represents 1.
func parseFraction(value mapfile.Value, whole uint32) (uint32, bool) {
	digits, ok := value.Number()
	x, err := strconv.ParseFloat(digits, 64)
	if !ok || err != nil || !(x >= 0 && x <= 1) {
		return 0, false
	}
	return roundTo(x, whole), true
}

func roundTo(x float64, whole uint32) uint32 { return uint32(math.Round(x * float64(whole))) }

func (o *dumpObject) osd(key string) OSDID { return OSDID(o.integer(key, 0, int64(NoOSD))) }

func (o *dumpObject) osdList(key string) []OSDID {
	var osds []OSDID
	list, ok := o.required(key).List()
	for _, value := range list {
		id, isInt := value.Int()
		ok = ok && isInt && id >= math.MinInt32 && id <= int64(NoOSD)
		osds = append(osds, OSDID(id))
	}
	if !ok {
		o.failExpected(key, "a list of osd ids")
	}
	return osds
}

func (o *dumpObject) pgid(key string) PGID {
	s, _ := o.required(key).Text()
	pg, err := ParsePGID(s)
	if err != nil {
		o.fail(o.fields[key], o.at(key), "%v", err)
	}
	return pg
}

// optional returns a field that may be missing. The what parameter describes the expected value for error messages.
func (o *dumpObject) optional(key, what string) mapfile.Value {
	if o.fields[key].IsBareWord() {
		o.failExpected(key, what)
	}
	return o.fields[key]
}

func (o *dumpObject) tryText(key string) string {
	s, _ := o.optional(key, "a string").Text()
	return s
}

func (o *dumpObject) tryTexts(key string) []string {
	var texts []string
	list, _ := o.optional(key, "a list").List()
	for _, value := range list {
		s, _ := value.Text()
		texts = append(texts, s)
	}
	return texts
}

func (o *dumpObject) tryInteger(key string, most int64) int64 {
	n, ok := o.optional(key, "a whole number").Int()
	if !ok || n < 0 || n > most {
		return 0
	}
	return n
}

func (o *dumpObject) tryEpoch(key string) Epoch { return Epoch(o.tryInteger(key, math.MaxUint32)) }

func (o *dumpObject) tryRatio(key string, missing Ratio) Ratio {
	n, ok := parseFraction(o.optional(key, "a number from 0 to 1"), uint32(Whole))
	if !ok {
		return missing
	}
	return Ratio(n)
}
