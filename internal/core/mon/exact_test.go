package mon

import (
	"testing"
	"time"

	"zeph/internal/test/numbertest"
	"zeph/pkg/osdmap"
)

func TestNumbersAreExact(t *testing.T) {
	t.Parallel()
	share := func(text string) (int64, error) {
		r, err := parseShare(text)
		return int64(r), err
	}
	numbertest.Check(t, numbertest.Parser{
		Parse: share, Units: map[string]int64{"": int64(osdmap.Whole)}, Max: int64(osdmap.Whole),
		Places: 6, Precision: "six decimal places",
	})
	millis := func(text string) (int64, error) {
		d, err := parseDuration(text)
		return int64(d / time.Millisecond), err
	}
	numbertest.Check(t, numbertest.Parser{
		Parse: millis, Units: map[string]int64{"": 1000, "ms": 1, "m": 60_000}, Max: 36_500 * 86_400_000,
		Places: 19, Precision: "19 digits", Rounds: true,
	})
}
