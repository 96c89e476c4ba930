package scenario

import (
	"encoding"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"zeph/internal/text/units"
)

// decoder fills structs from YAML and records the position of each key. A field's yaml tag names its key, with dots
// separating nested keys. The tag "unit" lets an integer be written with a unit (see parseInt), and zeros.go explains
// the tag "zero".
type decoder struct {
	lines []string
	// positions holds the source position of each key, indexed by its path, such as steps[2].do. The map is never
	// iterated, so its random order cannot affect the results.
	positions map[string]token.Position
	problems  []Problem
	isStored  bool // see ParseStored

	settings map[string]string // see Scenario.Settings
	zeros    []string          // see Scenario.Zeros
}

// problem records a problem at a position.
func (d *decoder) problem(at token.Position, format string, args ...any) {
	p := Problem{Line: at.Line, Column: at.Column, Text: fmt.Sprintf(format, args...)}
	if at.Line >= 1 && at.Line <= len(d.lines) {
		p.Source = strings.TrimRight(d.lines[at.Line-1], "\r")
	}
	d.problems = append(d.problems, p)
}

// positionOf returns the position of a path, or of the nearest enclosing path that is present in the file.
func (d *decoder) positionOf(path string) token.Position {
	for path != "" {
		if at, ok := d.positions[path]; ok {
			return at
		}
		path = path[:max(0, strings.LastIndexAny(path, ".["))]
	}
	return token.Position{Line: 1, Column: 1}
}

// position returns the position of a node's first token.
func position(n ast.Node) token.Position {
	if m, ok := n.(*ast.MappingNode); ok && len(m.Values) > 0 && !m.IsFlowStyle {
		n = m.Values[0].Key // the parser positions a block mapping at its first colon, so use the first key
	}
	if m, ok := n.(*ast.MappingValueNode); ok {
		n = m.Key
	}
	if t := n.GetToken(); t != nil && t.Position != nil {
		return *t.Position
	}
	return token.Position{Line: 1, Column: 1}
}

// decode fills a struct from a document.
func (d *decoder) decode(n ast.Node, into any) { d.fillStruct(n, "", "", reflect.ValueOf(into).Elem()) }

// fields returns the keys allowed in a mapping, taken from the struct tags that start with prefix. index maps each key
// to its field's index, or to -1 if the key holds nested keys instead of a value.
func fields(t reflect.Type, prefix string) (names []string, index map[string]int) {
	index = make(map[string]int)
	for i := range t.NumField() {
		tag, ok := strings.CutPrefix(t.Field(i).Tag.Get("yaml"), prefix)
		if !ok || tag == "-" || tag == "" || (t.Field(i).Type.Kind() == reflect.Map && prefix == settingsKey+".") {
			continue
		}
		name, _, deeper := strings.Cut(tag, ".")
		if _, known := index[name]; known {
			continue
		}
		names = append(names, name)
		index[name] = i
		if deeper {
			index[name] = -1
		}
	}
	return names, index
}

// mappingOf returns the keys and values of a mapping.
func (d *decoder) mappingOf(n ast.Node, path string) ([]*ast.MappingValueNode, bool) {
	switch n := n.(type) {
	case *ast.MappingNode:
		return n.Values, true
	case *ast.MappingValueNode:
		return []*ast.MappingValueNode{n}, true
	}
	if path == "" {
		d.problem(position(n), "expected keys and values")
	} else {
		d.problem(position(n), "%s: expected keys and values", path)
	}
	return nil, false
}

// fillStruct decodes a YAML mapping into the struct fields whose yaml tags start with prefix.
func (d *decoder) fillStruct(n ast.Node, path, prefix string, into reflect.Value) {
	pairs, _ := d.mappingOf(n, path)
	names, index := fields(into.Type(), prefix)
	for _, p := range pairs {
		t := p.Key.GetToken()
		key := t.Value
		at := strings.TrimPrefix(path+"."+key, ".")
		field, known := index[key]
		if !known && path == settingsKey {
			d.setting(p, names)
			continue
		}
		if !known {
			d.unknown(*t.Position, path, key, names)
			continue
		}
		d.positions[at] = *t.Position
		if isEmpty(p.Value) {
			continue
		}
		if field < 0 {
			d.fillStruct(p.Value, at, prefix+key+".", into)
			continue
		}
		d.fillField(p.Value, at, into.Type().Field(field).Tag, into.Field(field))
	}
}

// isEmpty reports whether a key has no value, in which case it counts as absent.
func isEmpty(n ast.Node) bool {
	_, null := n.(*ast.NullNode)
	return null || n == nil
}

// lastKey returns the innermost key of a path.
func lastKey(path string) string { return path[strings.LastIndexByte(path, '.')+1:] }

// fillField fills a struct's field as its tags specify.
func (d *decoder) fillField(n ast.Node, path string, tag reflect.StructTag, into reflect.Value) {
	before := len(d.problems)
	share, isShare := into.Addr().Interface().(*Percent)
	switch unit := tag.Get("unit"); {
	case unit != "":
		d.parse(n, path, func(text string) error { return parseInt(text, unit, into) })
	case isShare && strings.HasPrefix(path, settingsKey+"."):
		d.parse(n, path, share.parseRatio)
	default:
		d.fillValue(n, path, into)
	}
	isNumber := into.CanInt() || into.CanUint() || into.CanFloat()
	if len(d.problems) == before && into.IsZero() && (isNumber || tag.Get("zero") != "") {
		d.noteZero(path, tag)
	}
}

// parse passes the text of a single value to a parser, and records its error.
func (d *decoder) parse(n ast.Node, path string, parser func(text string) error) {
	if text, ok := d.scalar(n, path); ok {
		if err := parser(text); err != nil {
			d.problem(position(n), "%s: %v", lastKey(path), err)
		}
	}
}

// unknown reports an unknown key, and either suggests the closest known key or lists them all.
func (d *decoder) unknown(at token.Position, path, key string, names []string) {
	where := ""
	if path != "" {
		where = " in " + path
	}
	if near := Nearest(key, names); near != "" {
		d.problem(at, "unknown key %q%s: did you mean %s?", key, where, near)
		return
	}
	d.problem(at, "unknown key %q%s: expected one of: %s", key, where, strings.Join(names, ", "))
}

var (
	textual      = reflect.TypeFor[encoding.TextUnmarshaler]()
	scenarioType = reflect.TypeFor[Scenario]()
)

// fillValue fills a field of any type.
func (d *decoder) fillValue(n ast.Node, path string, into reflect.Value) {
	switch {
	case into.Kind() == reflect.Pointer:
		fresh := reflect.New(into.Type().Elem())
		d.fillValue(n, path, fresh.Elem())
		into.Set(fresh)
	case d.fillShorthand(n, path, into):
	case into.Type() == reflect.TypeFor[Selectors]():
		d.words(n, path, into)
	case into.Addr().Type().Implements(textual):
		if text, ok := d.scalar(n, path); ok {
			value := into.Addr().Interface().(encoding.TextUnmarshaler)
			if _, isShare := value.(*Percent); d.isStored && (isShare || isAboutShare(value, text)) {
				text = withPercentSign(text)
			}
			if err := value.UnmarshalText([]byte(text)); err != nil {
				d.problem(position(n), "%v", err)
			}
		}
	case into.Kind() == reflect.Struct:
		d.fillStruct(n, path, "", into)
	case into.Type() == reflect.TypeFor[[]string]():
		d.words(n, path, into)
	case into.Kind() == reflect.Slice:
		d.fillList(n, path, into)
	default:
		d.parse(n, path, func(text string) error { return parseScalar(text, into) })
	}
}

// isAboutShare reports whether value is a claim, and text one of those that end with a share.
func isAboutShare(value any, text string) bool {
	_, isClaim := value.(*Claim)
	return isClaim && strings.HasPrefix(strings.TrimSpace(text), "available")
}

// fillList fills a slice, element by element.
func (d *decoder) fillList(n ast.Node, path string, into reflect.Value) {
	seq, ok := n.(*ast.SequenceNode)
	if !ok {
		d.problem(position(n), "%s: expected a list", path)
		return
	}
	for i, v := range seq.Values {
		at := fmt.Sprintf("%s[%d]", path, i)
		d.positions[at] = position(v)
		element := reflect.New(into.Type().Elem()).Elem()
		d.fillValue(v, at, element)
		into.Set(reflect.Append(into, element))
	}
}

// words decodes a list into a slice. The YAML may give the list as a sequence, a single value, or comma-separated
// values.
func (d *decoder) words(n ast.Node, path string, into reflect.Value) {
	nodes := []ast.Node{n}
	if seq, ok := n.(*ast.SequenceNode); ok {
		nodes = seq.Values
	}
	for _, n := range nodes {
		text, ok := d.scalar(n, path)
		if !ok {
			return
		}
		if into.Kind() == reflect.Slice && into.Type().Elem().Kind() == reflect.String {
			for word := range strings.SplitSeq(text, ",") {
				into.Set(reflect.Append(into, reflect.ValueOf(strings.TrimSpace(word))))
			}
			continue
		}
		if err := into.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(text)); err != nil {
			d.problem(position(n), "%v", err)
		}
	}
}

// scalar returns the text of a single value.
func (d *decoder) scalar(n ast.Node, path string) (string, bool) {
	switch n := n.(type) {
	case *ast.LiteralNode:
		return strings.TrimSpace(n.Value.Value), true
	case *ast.StringNode:
		return n.Value, true
	case *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode:
		return n.GetToken().Value, true
	}
	d.problem(position(n), "%s: expected one value", path)
	return "", false
}

// parseScalar parses a number, boolean, duration or string.
func parseScalar(text string, into reflect.Value) error {
	switch {
	case into.Type() == reflect.TypeFor[time.Duration]():
		v, err := ParseDuration(text)
		if err != nil {
			return err
		}
		into.SetInt(int64(v))
	case into.Kind() == reflect.Int:
		return parseInt(text, "", into)
	case into.Kind() == reflect.Bool:
		truth, ok := parseBool(text)
		into.SetBool(truth)
		if !ok {
			return fmt.Errorf("%q: expected true or false", text)
		}
	default:
		into.SetString(text)
	}
	return nil
}

// parseBool parses the booleans of YAML 1.2.
func parseBool(text string) (truth, ok bool) {
	switch text {
	case "true", "True", "TRUE":
		return true, true
	case "false", "False", "FALSE":
		return false, true
	}
	return false, false
}

// parseInt parses a number of the given unit, which is "seconds" (90 or 1m30s), "bytes" (4096 or 4K), "per second" (200
// or 200/s), or empty.
func parseInt(text, unit string, into reflect.Value) error {
	n, err := strconv.ParseUint(strings.TrimPrefix(text, "+"), 10, 31)
	switch {
	case err == nil:
	case unit == "seconds":
		d, err := ParseDuration(text)
		if err != nil || d%time.Second != 0 {
			return fmt.Errorf("%q: expected a number of whole seconds, such as 20, 20s or 2m", text)
		}
		n = uint64(d / time.Second)
	case unit == "bytes":
		if n, err = units.ParseSize(text); err != nil {
			return err
		}
		if n > math.MaxInt32 {
			return fmt.Errorf("%q: expected less than 2 GiB", text)
		}
	case unit == "per second" && strings.HasSuffix(text, "/s"):
		return parseInt(strings.TrimSpace(strings.TrimSuffix(text, "/s")), "", into)
	default:
		return fmt.Errorf("%q: expected a number", text)
	}
	into.SetInt(int64(n))
	return nil
}
