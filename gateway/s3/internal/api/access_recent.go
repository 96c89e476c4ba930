package api

import (
	"context"
	"sync"
	"time"
)

// recent caches a value read from the cluster, to avoid a read on every request. While the value is unavailable, such
// as during a monitor election, the last known value is served for a limited time.
type recent[T any] struct {
	read func(context.Context) (T, error)

	mu      sync.Mutex
	value   T
	at      time.Time     // start time of the read that produced value; zero if there is no value
	err     error         // error of the last read
	reading chan struct{} // closed when the read in flight finishes; nil if there is none
}

const (
	maxAge   = 2 * time.Second        // how long a cached value counts as fresh
	maxOld   = time.Minute            // how long a stale value is served while reads fail
	patience = 500 * time.Millisecond // how long a request waits for a read before using a stale value
)

// get returns the value, reading it from the cluster again unless the cached copy is newer than the "after" timestamp.
// If the cluster does not respond, it falls back to a stale value no older than maxOld.
func (r *recent[T]) get(after time.Time) (T, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for range 2 { // Try twice, because a read that is already in flight may have started before the "after" timestamp.
		if r.at.After(after) {
			return r.value, nil
		}
		if r.reading == nil {
			r.reading = make(chan struct{})
			go r.renew(r.reading)
		}
		if !r.wait(r.reading) {
			break
		}
	}
	if r.usable() {
		return r.value, nil
	}
	var none T
	return none, r.err
}

// wait waits for a read and reports whether it finished. It waits only briefly if a stale value is available. The
// caller must hold r's lock.
func (r *recent[T]) wait(done chan struct{}) bool {
	var enough <-chan time.Time
	if r.usable() {
		enough = time.After(patience)
	}
	r.mu.Unlock()
	defer r.mu.Lock()
	select {
	case <-done:
		return true
	case <-enough:
		return false
	}
}

// usable reports whether there is a cached value younger than maxOld.
func (r *recent[T]) usable() bool { return !r.at.IsZero() && time.Since(r.at) < maxOld }

// renew refreshes the value. The read is bounded by the client's timeout.
func (r *recent[T]) renew(done chan struct{}) {
	began := time.Now()
	value, err := r.read(context.Background())
	r.mu.Lock()
	defer r.mu.Unlock()
	r.err = err
	if err == nil {
		r.value, r.at = value, began
	}
	r.reading = nil
	close(done)
}
