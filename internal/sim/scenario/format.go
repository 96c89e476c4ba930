package scenario

import (
	"encoding"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/sim/hardware"
)

// Format returns a scenario as a file that Parse accepts, omitting values that Parse would fill in by default.
func (s *Scenario) Format() []byte {
	short := *s
	if len(s.Pools) > 0 {
		short.Pools = s.AllPools()
		// A file may set either these three values or a list of pools, but not both.
		short.PGs, short.Size, short.MinSize, short.K = 0, 0, 0, 0
	}
	// In swarm mode, default values must be written out, because omitted values would be generated from the seed.
	if !s.Swarm {
		short.dropDefaults()
	}
	if short.Workload.Think > 0 { // it overrides the rate, and a file cannot have both
		short.Workload.Rate = 0
	}
	var b strings.Builder
	written := make(map[string]bool)
	fields := reflect.ValueOf(short)
	for i := range fields.NumField() {
		key, _, inGroup := strings.Cut(fields.Type().Field(i).Tag.Get("yaml"), ".")
		f := fields.Field(i)
		switch {
		case inGroup && written[key]:
		case inGroup:
			written[key] = true
			if group := flowMapping(fields, key+".", short.zerosUnder("")); group != "{}" {
				fmt.Fprintf(&b, "%s: %s\n", key, group)
			}
		case key == "-":
		case f.Kind() == reflect.Struct && len(short.zerosUnder(key+".")) > 0:
			fmt.Fprintf(&b, "%s: %s\n", key, flowMapping(f, "", short.zerosUnder(key+".")))
		case f.IsZero() && !short.SetsZero(key):
		case f.IsZero():
			fmt.Fprintf(&b, "%s: %s\n", key, flowValue(f))
		case f.Kind() == reflect.Slice:
			fmt.Fprintf(&b, "%s:\n", key)
			for j := range f.Len() {
				item := flowValue(f.Index(j))
				if zeros := short.zerosUnder(fmt.Sprintf("%s[%d].", key, j)); zeros != nil {
					item = flowMapping(f.Index(j), "", zeros)
				}
				fmt.Fprintf(&b, "  - %s\n", item)
			}
		default:
			fmt.Fprintf(&b, "%s: %s\n", key, flowValue(f))
		}
	}
	return []byte(b.String())
}

// dropDefaults zeroes every value that Fill would restore, except the duration of the run.
func (s *Scenario) dropDefaults() {
	full := *s
	full.Fill()
	var drop func(fields reflect.Value)
	drop = func(fields reflect.Value) {
		for i := range fields.NumField() {
			f := fields.Field(i)
			if f.Kind() == reflect.Struct {
				drop(f)
			}
			if f.Kind() == reflect.Struct || f.Kind() == reflect.Slice || fields.Type().Field(i).Name == "Seconds" {
				continue
			}
			kept := reflect.ValueOf(f.Interface())
			f.SetZero()
			again := *s
			again.Fill()
			if !reflect.DeepEqual(again, full) {
				f.Set(kept)
			}
		}
	}
	drop(reflect.ValueOf(s).Elem())
}

// zerosUnder returns the keys in Zeros that start with prefix, without it.
func (s *Scenario) zerosUnder(prefix string) (keys []string) {
	for _, path := range s.Zeros {
		if key, ok := strings.CutPrefix(path, prefix); ok {
			keys = append(keys, key)
		}
	}
	return keys
}

// flowMapping formats the fields of a struct whose tags start with prefix as a one-line mapping. It omits the fields
// that are zero, unless their tags are in zeros.
func flowMapping(v reflect.Value, prefix string, zeros []string) string {
	var pairs []string
	for i := range v.NumField() {
		key, ok := strings.CutPrefix(v.Type().Field(i).Tag.Get("yaml"), prefix)
		f := v.Field(i)
		if !ok || key == "-" || (f.IsZero() && !slices.Contains(zeros, prefix+key)) {
			continue
		}
		if settings, ok := f.Interface().(map[string]string); ok {
			for _, name := range slices.Sorted(maps.Keys(settings)) {
				pairs = append(pairs, name+": "+yamlText(settings[name]))
			}
		} else {
			pairs = append(pairs, key+": "+flowValue(f))
		}
	}
	return "{" + strings.Join(pairs, ", ") + "}"
}

// flowValue formats a value on one line.
func flowValue(v reflect.Value) string {
	if t, ok := v.Interface().(encoding.TextMarshaler); ok {
		text, err := t.MarshalText()
		if err != nil {
			panic("scenario: Format: " + err.Error()) // unreachable: MarshalText never fails for this package's types
		}
		return yamlText(string(text))
	}
	if d, ok := v.Interface().(time.Duration); ok {
		return d.String()
	}
	if cpu, ok := v.Interface().(hardware.CPU); ok && cpu.Unlimited {
		return unlimitedCPU
	}
	switch v.Kind() {
	case reflect.Struct:
		return flowMapping(v, "", nil)
	case reflect.Slice:
		if v.Len() == 1 && v.Type().Elem().Kind() != reflect.Struct { // Parse treats a scalar as a list of one
			return flowValue(v.Index(0))
		}
		var all []string
		for i := range v.Len() {
			all = append(all, flowValue(v.Index(i)))
		}
		return "[" + strings.Join(all, ", ") + "]"
	case reflect.Pointer:
		return flowValue(v.Elem())
	case reflect.Int:
		return strconv.FormatInt(v.Int(), 10)
	case reflect.Bool:
		return strconv.FormatBool(v.Bool())
	}
	return yamlText(v.String())
}

// plainText matches strings that need no quoting in YAML, even inside brackets.
var plainText = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9 ._%-]*[A-Za-z0-9._%-])?$`)

// yamlText formats a string as YAML, quoting it if necessary.
func yamlText(text string) string {
	if plainText.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	return strconv.Quote(text)
}
