package hardware

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"zeph/internal/text/units"
)

// Factor is a multiple of something, in hundredths.
type Factor int64

// The range of a Factor.
const (
	Once      Factor = 100
	MaxFactor Factor = 1000 * Once
)

// UnmarshalText parses a factor, such as 1.5.
func (f *Factor) UnmarshalText(text []byte) error {
	const step = 1_000_000 / uint64(Once)
	n, err := units.ParseMillionths(strings.TrimSpace(string(text)))
	if *f = Factor(n / step); err != nil || n%step != 0 || *f < Once || *f > MaxFactor {
		return fmt.Errorf("%q: expected a factor from 1 to 1000 with at most two decimals, such as 2.5", text)
	}
	return nil
}

// MarshalText returns the form that UnmarshalText parses.
func (f Factor) MarshalText() ([]byte, error) {
	return []byte(strconv.Itoa(int(f/Once)) + "." + strconv.Itoa(int(Once + f%Once))[1:]), nil
}

// IsSet reports whether the times vary at all.
func (s Spread) IsSet() bool { return s != Spread{} }

// IsValid reports whether the spread is unset, or has all of its percentiles in ascending order.
func (s Spread) IsValid() bool {
	return !s.IsSet() || (Once <= s.P90 && s.P90 <= s.P99 && s.P99 <= s.P999 && s.P999 <= MaxFactor)
}

// Ranks is the number of equally likely values that a Spread has.
const Ranks = 10_000

// knotRanks are the ranks at which a Spread is given. It is linear between them.
var knotRanks = [...]int64{0, 5000, 9000, 9900, 9990, Ranks}

// knots returns the factors at knotRanks. The shortest time is as far below the median as P90 is above it.
func (s Spread) knots() [len(knotRanks)]Factor {
	return [...]Factor{Once * Once / s.P90, Once, s.P90, s.P99, s.P999, s.P999}
}

// Mean returns the mean of times that have the given median.
func (s Spread) Mean(median time.Duration) time.Duration {
	return time.Duration(scale(uint64(median), s.area(), uint64(2*Ranks*Once)))
}

// area returns twice the sum of the factors of all ranks.
func (s Spread) area() (sum uint64) {
	knots := s.knots()
	for i := 1; i < len(knots); i++ {
		sum += uint64(knotRanks[i]-knotRanks[i-1]) * uint64(knots[i-1]+knots[i])
	}
	return sum
}

// At returns the time with a rank below Ranks, among times that have the given mean. The spread must be set and valid.
func (s Spread) At(rank int, mean time.Duration) time.Duration {
	knots, i := s.knots(), 1
	for knotRanks[i] <= int64(rank) {
		i++
	}
	before, after := int64(rank)-knotRanks[i-1], knotRanks[i]-int64(rank)
	factor := (int64(knots[i-1])*after + int64(knots[i])*before) * 2 * Ranks / (before + after)
	return time.Duration(scale(uint64(mean), uint64(factor), s.area()))
}
