package units

import (
	"fmt"
	"math/big"
	"strings"
)

// CheckShare returns an error if text is a number above 0 and up to 1 without a percent sign, because some people mean
// a fraction by that, and others a percentage. It leaves all other checks to the caller's parser.
func CheckShare(text string) error {
	text = strings.TrimSpace(text)
	x, ok := new(big.Rat).SetString(text)
	if !ok || x.Sign() <= 0 || x.Cmp(big.NewRat(1, 1)) > 0 {
		return nil
	}
	asFraction := new(big.Rat).Mul(x, big.NewRat(100, 1))
	return fmt.Errorf("%s is ambiguous as a share: write %s%% or %s%%", text, shortDecimal(asFraction), shortDecimal(x))
}

// shortDecimal formats a number without trailing zeros.
func shortDecimal(x *big.Rat) string {
	const places = 12 // more than any share needs
	return strings.TrimSuffix(strings.TrimRight(x.FloatString(places), "0"), ".")
}
