package hardware

import (
	"testing"

	"zeph/internal/test/numbertest"
)

func TestRatesAreExact(t *testing.T) {
	t.Parallel()
	units := map[string]int64{}
	for _, u := range rateUnits {
		units[u.name+"/s"], units[" "+u.name+"ps"] = int64(u.rate), int64(u.rate)
	}
	parse := func(text string) (int64, error) {
		var r Rate
		err := r.UnmarshalText([]byte(text))
		return int64(r), err
	}
	numbertest.Check(t, numbertest.Parser{
		Parse: parse, Units: units, Min: int64(slowest), Max: int64(fastest),
		Places: 6, Whole: 12, Precision: "six decimals", Rounds: true,
	})
}

func TestFactorsAreExact(t *testing.T) {
	t.Parallel()
	parse := func(text string) (int64, error) {
		var f Factor
		err := f.UnmarshalText([]byte(text))
		return int64(f), err
	}
	numbertest.Check(t, numbertest.Parser{
		Parse: parse, Units: map[string]int64{"": int64(Once)}, Min: int64(Once), Max: int64(MaxFactor),
		Places: 2, Precision: "two decimals",
	})
}
