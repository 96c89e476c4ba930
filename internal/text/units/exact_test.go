package units

import (
	"math"
	"testing"

	"zeph/internal/test/numbertest"
)

func TestSizesAreExact(t *testing.T) {
	t.Parallel()
	numbertest.Check(t, numbertest.Parser{
		Parse: func(text string) (int64, error) {
			n, err := ParseSize(text)
			return int64(n), err
		},
		Units: map[string]int64{"": 1, " B": 1, "K": 1 << 10, "m": 1 << 20, "gb": 1 << 30, " TiB": 1 << 40, "PB": 1 << 50},
		Max:   math.MaxInt64, Places: 19, Precision: "19 digits", Rounds: true, Exponents: true,
	})
}

func TestDurationsAreExact(t *testing.T) {
	t.Parallel()
	units := map[string]int64{"": 1e9}
	for _, u := range durations {
		units[u.name] = int64(u.unit)
	}
	numbertest.Check(t, numbertest.Parser{
		Parse: func(text string) (int64, error) {
			d, err := ParseDuration(text)
			return int64(d), err
		},
		Units: units, Max: int64(longest), Places: 19, Precision: "19 digits", Rounds: true,
	})
}

func TestMillionthsAreExact(t *testing.T) {
	t.Parallel()
	numbertest.Check(t, numbertest.Parser{
		Parse: func(text string) (int64, error) {
			n, err := ParseMillionths(text)
			return int64(n), err
		},
		Units: map[string]int64{"": 1e6}, Max: 1e18 - 1, Places: 6, Precision: "six decimal places",
	})
}
