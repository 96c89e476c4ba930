package daemon

import "zeph/internal/text/units"

// Validate is the 0.1 name of Complete.
//
// Deprecated: use Complete.
func (c *Common) Validate(places []string) error { return c.Complete(places) }

// ParseSize is the 0.1 name of units.ParseSize.
//
// Deprecated: use units.ParseSize.
func ParseSize(s string) (uint64, error) { return units.ParseSize(s) }
