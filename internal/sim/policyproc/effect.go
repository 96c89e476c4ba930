package policyproc

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/sim/policy"
)

// effect is a line of a program's output.
type effect struct {
	Effect string          `json:"effect"`
	ID     json.RawMessage `json:"id,omitempty"`
	MS     float64         `json:"ms,omitempty"`
	Text   string          `json:"text,omitempty"`

	Name    string              `json:"name,omitempty"` // of a command or a measurement
	Args    map[string]argument `json:"args,omitempty"`
	Value   float64             `json:"value,omitempty"`
	Summary string              `json:"summary,omitempty"`

	Op        policy.Op `json:"op,omitempty"`
	Pool      string    `json:"pool,omitempty"`
	Object    string    `json:"object,omitempty"`
	Namespace *string   `json:"namespace,omitempty"`
	Data      *string   `json:"data,omitempty"`
	Size      *uint32   `json:"size,omitempty"`
	IfAbsent  bool      `json:"if_absent,omitempty"`
	IfVersion *string   `json:"if_version,omitempty"`
}

// effectKinds has the fields of each effect, and the check of their values.
var effectKinds = map[string]struct {
	required, optional []string
	check              func(*effect) error
}{
	"done":    {},
	"log":     {required: []string{"text"}},
	"osds":    {required: []string{"id"}},
	"timer":   {[]string{"id", "ms"}, nil, (*effect).checkTimer},
	"command": {[]string{"id", "name"}, []string{"args"}, nil},
	"measure": {[]string{"name", "value"}, []string{"summary"}, (*effect).checkMeasure},
	"request": {[]string{"id", "op", "pool", "object"}, []string{"namespace", "data", "size", "if_absent", "if_version"},
		func(e *effect) error { _, err := e.request(); return err }},
}

var (
	validID       = regexp.MustCompile(`^(-?\d{1,18}|"[^"\\]{0,64}")$`)
	floatNotation = regexp.MustCompile(`(\.0|[eE][-+]\d+)$`)
	measureName   = regexp.MustCompile(`^[a-z][a-z0-9_]{0,39}$`)
)

// parseEffect parses a line. It rejects whatever the protocol does not define.
func parseEffect(line []byte) (*effect, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(line, &fields); err != nil || fields == nil {
		return nil, errors.New("expected one JSON object on a line; write other output to standard error")
	}
	e := new(effect)
	_ = json.Unmarshal(fields["effect"], &e.Effect) // anything but a string leaves it empty
	kind, ok := effectKinds[e.Effect]
	if !ok {
		return nil, fmt.Errorf(`expected "effect" to be one of %s`, keysOf(effectKinds))
	}
	known := slices.Concat([]string{"effect"}, kind.required, kind.optional)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("unknown field %.40q; the effect %s has %s", name, e.Effect, strings.Join(known, ", "))
		}
	}
	for _, name := range kind.required {
		if fields[name] == nil || string(fields[name]) == "null" {
			return nil, fmt.Errorf("the effect %s needs the field %q", e.Effect, name)
		}
	}
	err := json.Unmarshal(line, e)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return nil, fmt.Errorf("%s: expected %s", wrong.Field, typeNames[wrong.Type.Kind().String()])
	}
	switch {
	case err != nil:
		return nil, err
	case e.ID != nil && !validID.Match(e.ID):
		return nil, errors.New("id: expected a whole number, or a string of up to 64 characters without escapes")
	case kind.check != nil:
		return e, kind.check(e)
	}
	return e, nil
}

// typeNames describes the kinds of an effect's fields.
var typeNames = map[string]string{
	"string": "a string", "float64": "a number", "uint32": "a whole number of bytes", "bool": "true or false", "map": "an object",
}

func keysOf[V any](m map[string]V) string { return strings.Join(slices.Sorted(maps.Keys(m)), ", ") }

func (e *effect) checkTimer() error {
	const year = 365 * 24 * 3600 * 1000
	if e.MS < 1 || e.MS > year {
		return errors.New("ms: expected at least 1, and at most a year")
	}
	return nil
}

func (e *effect) checkMeasure() error {
	switch {
	case !measureName.MatchString(e.Name):
		return errors.New("name: expected up to 40 lowercase letters, digits and underscores, starting with a letter")
	case e.Name == Actions:
		return fmt.Errorf("name: %s is reserved for the number of the policy's changes", Actions)
	case math.Abs(e.Value) > 1e18:
		return errors.New("value: expected a number between -1e18 and 1e18")
	case e.Summary != "" && summaries[e.Summary] == nil:
		return fmt.Errorf("summary: expected one of %s", keysOf(summaries))
	}
	return nil
}

// String returns the effect in a form that does not depend on how the program wrote it.
func (e *effect) String() string {
	text, _ := json.Marshal(e) // it was parsed from JSON
	return string(text)
}

// argument is the value of a command's argument, which the monitors take as text.
type argument string

// UnmarshalJSON accepts a string, a number, a boolean, or a list of them, which it joins with spaces.
func (a *argument) UnmarshalJSON(text []byte) error {
	var value any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&value); err != nil {
		return err
	}
	items, isList := value.([]any)
	if !isList {
		items = []any{value}
	}
	var words []string
	for _, item := range items {
		switch item := item.(type) {
		case json.Number:
			words = append(words, plainNumber(item))
		case string, bool:
			words = append(words, fmt.Sprint(item))
		default:
			return errors.New("args: expected each value to be a string, a number, true, false, or a list of those")
		}
	}
	*a = argument(strings.Join(words, " "))
	return nil
}

// plainNumber writes a computed number as the monitors expect it, such as 4 for 4.0, and 0.00001 for 1e-05. It leaves
// other numbers alone, because 1.10 may be a PG.
func plainNumber(n json.Number) string {
	value, err := n.Float64()
	if err != nil || !floatNotation.MatchString(n.String()) {
		return n.String()
	}
	return strconv.FormatFloat(value, 'f', -1, 64)
}
