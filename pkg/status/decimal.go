package status

import (
	"fmt"
	"strconv"
	"strings"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// Decimal is a fixed-point number in millionths, encoded in JSON as a decimal. It avoids floating point, which could
// give different digits on different machines.
type Decimal int64

// Unit is the Decimal representation of 1.
const Unit Decimal = 1_000_000

// OfWeight converts a CRUSH weight to a Decimal, truncating it to six decimal places.
func OfWeight(w crush.Weight) Decimal { return Decimal(uint64(w) * uint64(Unit) / uint64(crush.One)) }

// OfRatio converts a ratio to a Decimal.
func OfRatio(r osdmap.Ratio) Decimal { return Decimal(r) }

// Share returns part divided by whole, or 0 if whole is 0.
func Share(part, whole uint64) Decimal {
	if whole == 0 {
		return 0
	}
	for part > 1<<43 || whole > 1<<43 { // scale both down so that part*Unit stays below 2^63
		part, whole = part>>1, whole>>1
	}
	return Decimal(part * uint64(Unit) / max(whole, 1))
}

// Percent formats the number as a percentage with one decimal place.
func (d Decimal) Percent() string {
	tenths := (int64(d)*1000 + int64(Unit)/2) / int64(Unit)
	return fmt.Sprintf("%d.%d", tenths/10, tenths%10)
}

// String returns the shortest exact decimal.
func (d Decimal) String() string {
	sign, n := "", int64(d)
	if n < 0 {
		sign, n = "-", -n
	}
	s := fmt.Sprintf("%s%d.%06d", sign, n/int64(Unit), n%int64(Unit))
	return strings.TrimSuffix(strings.TrimRight(s, "0"), ".")
}

// MarshalJSON encodes the number in the same form as String.
func (d Decimal) MarshalJSON() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalJSON parses a decimal, ignoring digits beyond the sixth decimal place.
func (d *Decimal) UnmarshalJSON(b []byte) error {
	whole, rest, _ := strings.Cut(string(b), ".")
	n, err := strconv.ParseInt(whole+(rest + "000000")[:6], 10, 64)
	if err != nil || strings.Trim(rest, "0123456789") != "" { // an exponent must not be ignored with the last digits
		return fmt.Errorf("%q: expected a decimal", b)
	}
	*d = Decimal(n)
	return nil
}
