package login

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"
)

// retryTime is the total time that a request spends waiting for a busy or failing issuer. It is short enough for the last attempt
// to finish within the monitor's login timeout.
const retryTime = 6 * time.Second

// busyError represents a response in which an issuer asks the caller to try again later.
type busyError struct {
	code int           // HTTP status
	wait time.Duration // from Retry-After, but at least a second
}

func (e *busyError) Error() string {
	return fmt.Sprintf("it responded with \"%d %s\"; try again in %v", e.code, http.StatusText(e.code), e.wait)
}

// busyErrorOf returns a busyError if the response has a transient HTTP status, and nil otherwise.
func busyErrorOf(resp *http.Response, now time.Time) *busyError {
	switch resp.StatusCode {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
	default:
		return nil
	}
	var wait time.Duration
	header := resp.Header.Get("Retry-After")
	if n, err := strconv.ParseInt(header, 10, 64); err == nil {
		wait = seconds(n)
	} else if at, err := http.ParseTime(header); err == nil {
		wait = at.Sub(now.Truncate(time.Second))
	}
	return &busyError{resp.StatusCode, max(wait, time.Second)}
}

// seconds converts a number of seconds sent by an issuer to a Duration, clamping it to [0, maxInterval] to avoid
// overflow.
func seconds(n int64) time.Duration {
	return time.Duration(min(max(n, 0), int64(maxInterval/time.Second))) * time.Second
}

// issuerPause returns how long to wait before asking an issuer again after an error, or 0 if the error is not the
// issuer's failure.
func issuerPause(err error) time.Duration {
	if busy, ok := errors.AsType[*busyError](err); ok {
		return busy.wait
	}
	if errors.As(err, new(*IssuerError)) {
		return failureTime
	}
	return 0
}

// retry calls f again while pause returns a time for its error, with exponential backoff, until retryTime is used up.
func retry[T any](ctx context.Context, pause func(error) time.Duration, f func() (T, error)) (T, error) {
	for left, backoff := retryTime, time.Second; ; backoff *= 2 {
		result, err := f()
		if pause(err) == 0 {
			return result, err
		}
		wait := max(pause(err), backoff)
		if left -= wait; left < 0 {
			return result, err
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return result, err
		}
	}
}
