package units

import (
	"fmt"
	"strconv"
	"strings"
)

// CheckShare returns an error if text is a number above 0 and up to 1 without a percent sign, because some people mean
// a fraction by that, and others a percentage. It leaves all other checks to the caller's parser.
func CheckShare(text string) error {
	text = strings.TrimSpace(text)
	x, err := strconv.ParseFloat(text, 64)
	if err != nil || !(x > 0 && x <= 1) {
		return nil
	}
	return fmt.Errorf("%s is ambiguous as a share: write %.10g%% or %.10g%%", text, 100*x, x)
}
