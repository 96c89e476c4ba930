package faults

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/record"
)

// Journal writes a run's faults file, and collects the failures of steps, conditions and undo operations.
type Journal struct {
	file     *record.Lines
	now      func() time.Duration
	progress func(format string, args ...any)

	mu        sync.Mutex
	marks     []record.Mark
	lastFault int // sequence number of the most recent fault
	failures  []string
	kinds     []record.FailureKind // of failures
	onFailure func()               // called by Fail if not nil
}

// NewJournal returns a journal that writes to file and prints messages through progress. now is the run's clock.
func NewJournal(file *record.Lines, now func() time.Duration, progress func(format string, args ...any)) *Journal {
	return &Journal{file: file, now: now, progress: progress}
}

// mark timestamps m, assigns it a number if it starts a fault, and appends it to the run's faults file.
func (j *Journal) mark(m record.Mark) record.Mark {
	j.mu.Lock()
	defer j.mu.Unlock()
	m.At = j.now()
	if m.What == "do" {
		j.lastFault++
		m.N = j.lastFault
	}
	j.marks = append(j.marks, m)
	j.file.Write(m)
	return m
}

// Log records a message in the faults file, and prints it.
func (j *Journal) Log(format string, args ...any) {
	j.logMark(record.Mark{Text: fmt.Sprintf(format, args...)})
}

// logMark records a mark as a message, and prints its text.
func (j *Journal) logMark(m record.Mark) {
	m.What = "say"
	j.progress("%6.1f s  %s", j.mark(m).At.Seconds(), m.Text)
}

// Fail logs that a step, a condition or an undo failed, which fails the run. The errors among args determine the
// failure's cause.
func (j *Journal) Fail(format string, args ...any) { j.FailIn(record.Elsewhere, format, args...) }

// FailIn is like Fail, for a failure in a particular stage of the run.
func (j *Journal) FailIn(stage record.Stage, format string, args ...any) {
	var errs []error
	for _, arg := range args {
		if err, ok := arg.(error); ok {
			errs = append(errs, err)
		}
	}
	text := fmt.Sprintf(format, args...)
	j.Log("FAILED: %s", text)
	j.mu.Lock()
	defer j.mu.Unlock()
	j.failures = append(j.failures, text)
	j.kinds = append(j.kinds, record.FailureKind{Cause: cause.Of(errors.Join(errs...)), Stage: stage})
	if j.onFailure != nil {
		j.onFailure()
	}
}

// cancelOnFailure makes every later failure call cancel.
func (j *Journal) cancelOnFailure(cancel func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.onFailure = cancel
}

// Marks returns all marks so far.
func (j *Journal) Marks() []record.Mark {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.marks)
}

// Failures returns the messages of all calls to Fail.
func (j *Journal) Failures() []string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.failures)
}

// AddFailuresTo appends all failures, with their kinds, to a run's facts.
func (j *Journal) AddFailuresTo(f *record.Facts) {
	j.mu.Lock()
	defer j.mu.Unlock()
	f.Failures = append(f.Failures, j.failures...)
	f.FailureKinds = append(f.FailureKinds, j.kinds...)
}
