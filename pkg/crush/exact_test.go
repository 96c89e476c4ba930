package crush

import (
	"math"
	"testing"

	"zeph/internal/test/numbertest"
)

func TestWeightsAreExact(t *testing.T) {
	t.Parallel()
	parse := func(text string) (int64, error) {
		w, err := ParseWeight(text)
		return int64(w), err
	}
	numbertest.Check(t, numbertest.Parser{
		Parse: parse, Units: map[string]int64{"": int64(One)}, Max: math.MaxUint32,
		Places: 19, Precision: "40 characters", Rounds: true,
	})
}
