//go:build !unix

package fault

import (
	"errors"
	"os"
)

func lockFile(string) (unlock func(), err error) { return nil, errors.ErrUnsupported }

func lockByte(*os.File, int64, uint32) {}

func lockedByte(*os.File, int64) (uint32, error) { return 0, errors.ErrUnsupported }
