package osd

import (
	"fmt"
	"time"

	"zeph/internal/text/units"
)

// ParseLength parses a positive duration.
//
// Deprecated: use units.ParseDuration, which also accepts zero.
func ParseLength(s string) (time.Duration, error) {
	d, err := units.ParseDuration(s)
	if err == nil && d == 0 {
		err = fmt.Errorf("%q: expected a duration above zero", s)
	}
	return d, err
}
