package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/pkg/wire"
)

// ArchiveOptions holds the settings that Export and Import share. The zero value selects all objects of all namespaces,
// regardless of the namespace of the Pool, and stops at the first failure.
type ArchiveOptions struct {
	Namespace *string // if not nil, only the objects in this namespace
	Prefix    string  // only the objects whose names start with this prefix
	// Exclude, if not nil, leaves out the objects for which it returns true. It may be called several times for one.
	Exclude func(namespace, name string) bool

	// Done, if not nil, is called with the outcome of each object, one call at a time. If it returns nil for a failure,
	// the work continues with the next object, and ends with ErrIncomplete. If it returns an error, the work stops.
	// Failures that concern the whole pool or stream always stop it.
	Done func(err error) error

	// Unreadable, if not nil, makes Export report to it each object that fails. The archive then looks complete unless
	// it is read with ReportUnsaved, so the caller must keep the record. Import ignores it.
	Unreadable func(namespace, name string)

	// Reached, if not nil, is called with each object that Export has saved or has failed to read, one call at a time.
	// Import ignores it.
	Reached func(namespace, name string)

	// ReportUnsaved makes Import and VerifyArchive count the objects that the export passed to Unreadable as failures.
	// Export ignores it.
	ReportUnsaved bool

	// RiskStaleObjects lets Import and VerifyArchive read on after a long gap in an archive that has also lost its end.
	// If the pool stored one of its own archives as an object, and that object started in the gap, they may then take
	// its members for the archive's own, and so restore objects that had been changed or removed. Export ignores it.
	RiskStaleObjects bool
}

// ArchiveResult says what Export or Import has done, even if it failed.
type ArchiveResult struct {
	Pool     string    // the pool that was exported
	Snapshot string    // the snapshot that was exported; empty if there was none
	Created  time.Time // when the export started

	Objects int    // number of objects that were exported, restored or verified
	Bytes   uint64 // the size of their data, including holes
	Failed  int

	Identical int  // number of objects that Import found in the pool already
	Skipped   int  // number of objects that Import left alone because of SkipExisting
	TimesLost bool // always false, because every supported OSD can set modification times
}

// ErrIncomplete means that Export or Import reached the end, but some objects failed.
var ErrIncomplete = errors.New("some objects failed")

// selects reports whether an object is to be exported or imported.
func (o *ArchiveOptions) selects(namespace, name string) bool {
	return (o.Namespace == nil || *o.Namespace == namespace) && strings.HasPrefix(name, o.Prefix) &&
		(o.Exclude == nil || !o.Exclude(namespace, name))
}

// isReserved reports whether a namespace belongs to the library.
func isReserved(namespace string) bool { return strings.HasPrefix(namespace, ".zeph") }

// tally collects the outcomes of the objects of an export or import.
type tally struct {
	done func(error) error

	mu sync.Mutex
	ArchiveResult
}

// add records an object's outcome, by calling count if it succeeded. It returns an error if the work must stop.
func (t *tally) add(err error, count func(*ArchiveResult)) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	fatal := []error{context.Canceled, ErrClosed, ErrNewCluster, ErrNoPool, ErrNoSnap, ErrFull, wire.NoAccess}
	switch {
	case err == nil:
		count(&t.ArchiveResult)
	case slices.ContainsFunc(fatal, func(e error) bool { return errors.Is(err, e) }):
		return err
	default:
		t.Failed++
	}
	if t.done == nil {
		return err
	}
	return t.done(err)
}

// end returns the result of work that ended with err.
func (t *tally) end(err error) (ArchiveResult, error) {
	if err == nil && t.Failed > 0 {
		err = fmt.Errorf("%w: %d", ErrIncomplete, t.Failed)
	}
	return t.ArchiveResult, err
}

const (
	// objectsInFlight limits reads. Each may hold a page of an omap, whose size is not known in advance.
	objectsInFlight = 48
	// importsInFlight is higher, so that the OSDs can share a journal write among many small objects.
	importsInFlight = 512
	chunksInFlight  = 16 // of one object; a streamed object has the cluster to itself
	// maxBuffered is the size up to which a striped object is held in memory, so that several can be in flight. Larger
	// ones are streamed, one at a time.
	maxBuffered = 32 << 20
)

// budget limits the data that the objects in flight hold in memory. Each element stands for budgetUnit bytes. Smaller
// objects are limited only by their number.
type budget chan struct{}

const budgetUnit = 128 << 10

func newBudget() budget { return make(budget, 64<<20/budgetUnit) }

// take waits until size bytes fit, or until the budget is otherwise unused, and returns what to give back. Only one
// goroutine may call it.
func (b budget) take(size uint64) int {
	n := int(min(size/budgetUnit, uint64(cap(b))))
	for range n {
		b <- struct{}{}
	}
	return n
}

// try is like take, but reports false instead of waiting.
func (b budget) try(size uint64) (int, bool) {
	for n := range int(size / budgetUnit) {
		select {
		case b <- struct{}{}:
		default:
			b.give(n)
			return 0, false
		}
	}
	return int(size / budgetUnit), true
}

func (b budget) give(n int) {
	for range n {
		<-b
	}
}
