package crush

import (
	"fmt"
	"math/big"
	"strconv"
	"strings"
)

// Weight is a number in 16.16 fixed point: 0x10000 is 1.0. By convention a weight of 1.0 represents 1 TiB. OSD
// reweights and primary affinities also use this type, and are at most 1.0.
type Weight uint32

// One is the weight 1.0.
const One Weight = 0x10000

// Float returns the weight as a floating-point number, for display.
func (w Weight) Float() float64 { return float64(w) / float64(One) }

// String returns the shortest decimal that ParseWeight converts back to the same weight, with at least three digits
// after the point. (A 16-bit fraction needs at most 16 decimal digits.)
func (w Weight) String() string {
	exact := strconv.FormatFloat(w.Float(), 'f', -1, 64)
	for digits := 3; digits < 16; digits++ {
		s := strconv.FormatFloat(w.Float(), 'f', digits, 64)
		if back, err := ParseWeight(s); err == nil && back == w {
			return s
		}
	}
	return exact
}

// ParseWeight converts a decimal such as "1.5". It rounds down to 16 fractional bits.
func ParseWeight(s string) (Weight, error) {
	if s == "" || strings.Trim(s, "0123456789.") != "" || strings.Count(s, ".") > 1 {
		return 0, fmt.Errorf("weight %q: expected a decimal number such as 1.5", s)
	}
	if len(s) > 40 {
		return 0, fmt.Errorf("weight %q: expected at most 40 characters", s)
	}
	r, ok := new(big.Rat).SetString(s)
	if !ok {
		return 0, fmt.Errorf("weight %q: expected a decimal number such as 1.5", s)
	}
	r.Mul(r, new(big.Rat).SetInt64(int64(One)))
	fixed := new(big.Int).Quo(r.Num(), r.Denom())
	if !fixed.IsUint64() || fixed.Uint64() > 0xffffffff {
		return 0, fmt.Errorf("weight %s: must be below 65536", s)
	}
	return Weight(fixed.Uint64()), nil
}
