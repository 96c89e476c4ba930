//go:build !linux

package diskspace

import "errors"

// Holes fails, because only Linux can tell holes from preallocated ranges.
func Holes(string, int64, func(start, end int64)) error { return errors.ErrUnsupported }
