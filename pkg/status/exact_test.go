package status

import (
	"math"
	"testing"

	"zeph/internal/test/numbertest"
)

func TestDecimalsAreExact(t *testing.T) {
	t.Parallel()
	parse := func(text string) (int64, error) {
		var d Decimal
		err := d.UnmarshalJSON([]byte(text))
		return int64(d), err
	}
	numbertest.Check(t, numbertest.Parser{
		Parse: parse, Units: map[string]int64{"": 1e6}, Max: math.MaxInt64, Places: 19, Rounds: true,
	})
	if n, err := parse("1.0000005e3"); err == nil {
		t.Errorf("the exponent was ignored: %d", n)
	}
}
