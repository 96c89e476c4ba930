//go:build !linux && !darwin

package blockio

import (
	"errors"
	"os"
)

// Punch returns errors.ErrUnsupported, because holes cannot be punched on this platform.
func Punch(*os.File, int64, int64) error { return errors.ErrUnsupported }
