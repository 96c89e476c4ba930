package messenger

import (
	"errors"
	"fmt"
)

// Errors that a send or call can return. After ErrDown, ErrQueueFull or ErrTooLarge, nothing was sent. After ErrReset,
// ErrClosed or an expired deadline, the peer may or may not have executed the request.
var (
	ErrDown      = errors.New("peer not connected")
	ErrReset     = errors.New("session reset")
	ErrQueueFull = errors.New("queue full")
	ErrTooLarge  = errors.New("message too large")
	ErrClosed    = errors.New("messenger closed")
	ErrAnswered  = errors.New("request already answered")
	ErrOneWay    = errors.New("a one-way message cannot be answered")
	ErrRequestID = errors.New("request id is in use, or reserved for the messenger")
)

// errStalled is the cause recorded when a connection is closed because its peer stopped transferring data.
var errStalled = errors.New("peer stalled")

// errOverflow is the cause recorded when a peer sends requests, but lets their replies overflow its queue.
var errOverflow = fmt.Errorf("%w: its queue of replies has overflowed", errStalled)

// withCause returns an error that wraps both arguments, or only the first if the cause adds no information.
func withCause(ending, cause error) error {
	if cause == nil || errors.Is(cause, ending) {
		return ending
	}
	return fmt.Errorf("%w: %w", ending, cause)
}
