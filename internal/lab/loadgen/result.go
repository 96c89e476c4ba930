package loadgen

import (
	"errors"
	"fmt"
	"time"

	"zeph/internal/lab/stats"
)

// Result describes the operations that finished within a period.
type Result struct {
	Elapsed time.Duration   // length of the period
	Latency stats.Histogram // successful operations only
	Stall   time.Duration   // longest time without a success, including a stall that is still in progress
	Failed  int             // number of operations that failed
	Errors  []error         // errors of the first failed operations, at most keptErrors

	began time.Time
	last  time.Time // time of the latest success
}

const keptErrors = 5

func newResult(began time.Time) *Result { return &Result{began: began, last: began} }

func (r *Result) add(s success) {
	r.Latency.Add(s.took)
	r.Stall, r.last = max(r.Stall, s.at.Sub(r.last)), s.at
}

func (r *Result) addFailure(err error) {
	if r.Failed++; r.Failed <= keptErrors {
		r.Errors = append(r.Errors, err)
	}
}

func (r *Result) finish(now time.Time) *Result {
	r.Elapsed, r.Stall = now.Sub(r.began), max(r.Stall, now.Sub(r.last))
	return r
}

// Rate returns the number of successful operations per second.
func (r *Result) Rate() float64 { return float64(r.Latency.Count()) / r.Elapsed.Seconds() }

// Err returns an error if any operation failed.
func (r *Result) Err() error {
	if r.Failed == 0 {
		return nil
	}
	return fmt.Errorf("failed operations: %d: %w", r.Failed, errors.Join(r.Errors...))
}
