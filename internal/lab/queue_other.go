//go:build !linux

package lab

import (
	"errors"
	"time"
)

// Queue is a netfilter queue, which exists only on Linux.
type Queue struct{ Number int }

// OpenQueue works on Linux only.
func OpenQueue(string, time.Duration) (*Queue, error) { return nil, errors.ErrUnsupported }

// OpenThrottle works on Linux only.
func OpenThrottle(string, int) (*Queue, error) { return nil, errors.ErrUnsupported }

// Close does nothing.
func (*Queue) Close() error { return nil }
