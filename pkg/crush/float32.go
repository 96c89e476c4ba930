package crush

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// parseTextWeight converts a decimal in the text format to a weight. Like crushtool, it parses the decimal as a
// float32, whose 24 bits of precision can represent every weight below 256, but only some larger weights.
func parseTextWeight(s string) (Weight, error) {
	f, err := strconv.ParseFloat(s, 32)
	if err != nil || strings.Trim(s, "0123456789.eE+-") != "" {
		return 0, fmt.Errorf("expected a weight such as 1.500, got %q", s)
	}
	fixed := float32(f) * float32(One)
	if fixed < 0 || fixed >= math.MaxUint32+1 {
		return 0, fmt.Errorf("weight %s: must be 0 or more, and below 65536", s)
	}
	return Weight(fixed), nil
}

// formatTextWeight returns the shortest decimal that parseTextWeight converts into w, with at least three digits after
// the point. If a float32 cannot represent w, text is the nearest approximation, and exact is false.
func formatTextWeight(w Weight) (text string, exact bool) {
	const most = 16 // a 16-bit fraction needs at most 16 decimal digits
	for digits := 3; digits <= most; digits++ {
		// Parsing rounds down, so in fixed-point units every decimal in [w, w+1) parses as w. First try the decimal
		// nearest to w. Since that may fall below w, also try the decimal nearest to w+0.5, which lies in the range if
		// any decimal with this many digits does.
		for _, raw := range [...]float64{float64(w), float64(w) + 0.5} {
			s := strconv.FormatFloat(raw/float64(One), 'f', digits, 64)
			if back, err := parseTextWeight(s); err == nil && back == w {
				return s, true
			}
		}
	}
	return strconv.FormatFloat(w.Float(), 'f', 3, 64), false
}
