package workload

import (
	"errors"
	"testing"
	"time"

	"zeph/internal/test/numbertest"
)

func TestTimesAreExact(t *testing.T) {
	t.Parallel()
	for _, unit := range []time.Duration{time.Second, time.Millisecond, time.Microsecond, 100, 1} {
		parse := func(text string) (int64, error) {
			c := clock{unit: unit, started: true}
			if at, ok := c.parse(text); ok && at/unit*unit <= longestTrace {
				return int64(at), nil
			}
			return 0, errors.New("not a time")
		}
		numbertest.Check(t, numbertest.Parser{
			Parse: parse, Units: map[string]int64{"": int64(unit)}, Max: int64(longestTrace + unit - 1),
			Places: 19, Rounds: true,
		})
	}
}
