// Package cause attaches a record.Cause to an error, and finds the cause of any error, so that a verdict does not depend
// on the words of a message or on the names in it.
package cause

import (
	"context"
	"errors"
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/internal/lab/chaos/record"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

type causedError struct {
	error
	cause record.Cause
}

func (e causedError) Unwrap() error { return e.error }

// Is matches any error of this package that has the same cause.
func (e causedError) Is(target error) bool {
	other, ok := target.(causedError)
	return ok && other.cause == e.cause
}

// Errorf returns an error with a cause, which does not show in its text.
func Errorf(c record.Cause, format string, args ...any) error {
	return causedError{fmt.Errorf(format, args...), c}
}

// WithLimit returns a context that ends after a time limit, with the cause record.Late.
func WithLimit(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, limit, Errorf(record.Late, "not within %v", limit))
}

// Of returns the cause of an error. Of several, it returns the most serious.
func Of(err error) record.Cause {
	if errors.Is(err, client.ErrDamaged) {
		return record.Corrupt
	}
	all := []record.Cause{record.Corrupt, record.Exited, record.Unmet, record.Late, record.NoReply, record.NotInjected}
	for _, c := range all {
		if errors.Is(err, causedError{cause: c}) {
			return c
		}
	}
	for _, silence := range []error{client.ErrTimeout, core.ErrTimeout, context.DeadlineExceeded, wire.NoQuorum, wire.Lost} {
		if errors.Is(err, silence) {
			return record.NoReply
		}
	}
	return record.OtherCause
}
