//go:build !unix

package connlimit

import "math"

func maxFiles() uint64 { return math.MaxUint64 }
