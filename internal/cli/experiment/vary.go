package experiment

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/text/units"
)

// Vary is a scenario key with the values that a study gives it. Each value is YAML, as the user wrote it.
type Vary struct {
	Key    string   `json:"key"`
	Values []string `json:"values"`
}

// ParseVary parses KEY=VALUE,VALUE. A comma inside brackets or quotes belongs to its value.
func ParseVary(text string) (Vary, error) {
	key, values, ok := strings.Cut(text, "=")
	if !ok || !keyPattern.MatchString(key) {
		return Vary{}, errors.New("expected KEY=VALUE,VALUE, such as cluster.hosts=6,12 or steps[1].after=5s,1m")
	}
	v := Vary{Key: key}
	for _, value := range splitValues(values) {
		switch value = strings.TrimSpace(value); {
		case value == "":
			return Vary{}, errors.New("a value is empty; to leave the key out, write null")
		case slices.Contains(v.Values, value):
			return Vary{}, fmt.Errorf("the value %s is repeated", value)
		case len(v.Values) == maxPoints:
			return Vary{}, fmt.Errorf("expected at most %d values", maxPoints)
		}
		v.Values = append(v.Values, value)
	}
	return v, nil
}

func splitValues(text string) (values []string) {
	var quote byte
	start, depth := 0, 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case quote == '"' && c == '\\':
			i++
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case (c == '"' || c == '\'') && (i == 0 || strings.IndexByte(" ,[{:'", text[i-1]) >= 0): // not an apostrophe
			quote = c
		case c == '[' || c == '{':
			depth++
		case c == ']' || c == '}':
			depth--
		case c == ',' && depth == 0:
			values, start = append(values, text[start:i]), i+1
		}
	}
	return append(values, text[start:])
}

// String returns the form that ParseVary parses.
func (v Vary) String() string { return v.Key + "=" + strings.Join(v.Values, ",") }

// overlaps reports whether one key is the same as the other, or a part of it. A policy's parameters are not part of
// its command line.
func (v Vary) overlaps(other Vary) bool {
	if v.Key == policyKey || other.Key == policyKey {
		return v.Key == other.Key
	}
	a, b := pathOf(v.Key), pathOf(other.Key)
	n := min(len(a), len(b))
	return slices.Equal(a[:n], b[:n])
}

// magnitudes returns the values as positions on an axis, or nil unless they are distinct quantities of one kind.
func (v Vary) magnitudes() []float64 {
	for _, parse := range []func(string) (float64, error){parseAmount, parseSeconds, parseBytes} {
		var all []float64
		for _, text := range v.Values {
			if x, err := parse(text); err == nil && x >= 0 && !math.IsInf(x, 0) && !slices.Contains(all, x) {
				all = append(all, x)
			}
		}
		if len(all) == len(v.Values) {
			return all
		}
	}
	return nil
}

// parseAmount parses a number, a percentage, a size or a rate. As in a scenario, only a prefix with an i is binary.
func parseAmount(text string) (float64, error) {
	text = strings.TrimSpace(strings.TrimSuffix(strings.TrimSuffix(text, "%"), "/s"))
	if x, err := strconv.ParseFloat(text, 64); err == nil {
		return x, nil
	}
	text, bits := strings.CutSuffix(text, "bit")
	number := strings.TrimRight(text, "kKMGTPiB ")
	x, err := strconv.ParseFloat(number, 64)
	if unit := strings.ToUpper(strings.TrimSpace(text[len(number):])); unit != "" {
		base := 1000.0
		if strings.Contains(unit, "I") {
			base = 1024
		}
		x *= math.Pow(base, float64(strings.IndexByte("KMGTP", unit[0])+1))
	}
	if bits {
		x /= 8
	}
	return x, err
}

func parseSeconds(text string) (float64, error) {
	d, err := units.ParseDuration(text)
	return d.Seconds(), err
}

// parseBytes parses a size. It is tried after parseSeconds, so that 1m is a minute unless another value is a size.
func parseBytes(text string) (float64, error) {
	n, err := units.ParseSize(text)
	return float64(n), err
}
