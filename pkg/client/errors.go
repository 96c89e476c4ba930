package client

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"zeph/internal/core/objecter"
	"zeph/pkg/wire"
)

// Errors that callers can test for with errors.Is. An error that wraps ErrUnknown may also wrap ErrTimeout, so check
// for ErrUnknown first. If a call's context is done, its error also wraps context.Canceled or context.DeadlineExceeded.
//
// Errors also match their equivalents in the standard library:
//
//	fs.ErrNotExist            ErrNotFound, ErrNoPool and ErrNoSnap
//	fs.ErrExist               ErrExists
//	fs.ErrPermission          the client has no valid key, or its caps do not allow the operation
//	context.DeadlineExceeded  every error that wraps ErrTimeout
var (
	ErrUnknown = objecter.ErrUnknown // the write may have been applied, or may still be applied later
	// the call timed out; unless the error also wraps ErrUnknown, a write was not applied and never will be
	ErrTimeout  = objecter.ErrTimeout
	ErrNotFound = error(wire.NotFound)
	ErrExists   = error(wire.Exists)
	ErrMismatch = error(wire.Mismatch)   // a condition on the object's version or an attribute was not met
	ErrNoPool   = error(wire.NoPool)     // the pool was removed, or never existed
	ErrNoSnap   = error(wire.NoSnapshot) // the snapshot was removed, or never existed
	ErrFull     = error(wire.Full)
	ErrDenied   = error(wire.Denied) // a command was invalid, or was rejected as unsafe
	ErrDamaged  = error(wire.Damaged)
	ErrTooLarge = error(wire.TooLarge) // an object or a request would exceed a limit

	// ErrNewCluster means that the monitors now belong to a new cluster, in which this client's pool ids mean nothing.
	// All later calls fail with it too, so close the client and connect again.
	ErrNewCluster = objecter.ErrNewCluster

	ErrStriped = errors.New("object is striped") // the operation needs an unstriped object
	// The object changed after part of its old data had already been returned to the caller.
	ErrChanged = errors.New("object changed while it was being read")
	ErrSwept   = errors.New("put was removed by garbage collection") // GC mistook a slow put for an interrupted one
	ErrClosed  = errors.New("client is closed")                      // Close was called
	ErrName    = errors.New("name cannot be used")
)

// withProxy adds the proxy, if there is one, to a timeout error, because a dead proxy looks like a dead daemon.
func withProxy(err error, proxy string) error {
	if proxy != "" && errors.Is(err, ErrTimeout) && !strings.Contains(err.Error(), proxy) {
		return fmt.Errorf("%w; also check that the proxy %s is running", err, proxy)
	}
	return err
}

// withDeadline makes a timeout error match context.DeadlineExceeded, regardless of whether the deadline came from the
// context or from Config.Timeout.
func withDeadline(err error) error {
	if errors.Is(err, ErrTimeout) && !errors.Is(err, context.DeadlineExceeded) {
		return &canceledError{context.DeadlineExceeded, err}
	}
	return err
}
