package serve

import (
	"context"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	maxTransfers = 4                      // uploads or downloads of objects at once, which buffer several chunks each
	stallCheck   = 250 * time.Millisecond // how often a waiting request looks for a stalled client

	// A client that limits its rate reads megabytes at once and then sleeps, so a short pause is not a stall.
	transferStall = 30 * time.Second
	// transferWait is how long a request waits for its turn: longer than any upload, but shorter than responseTime.
	transferWait = uploadTime + 5*time.Second
)

// transfers are the requests to one route that hold their memory while they wait for their clients.
type transfers struct {
	turns chan struct{} // has an element for each running transfer

	mu      sync.Mutex
	blocked map[*transfer]time.Time // since when each has been waiting for its client, if it is
}

// streamed returns a handler that runs h for a few requests at a time. A stalled client loses its turn to one that waits.
func streamed(h http.HandlerFunc) http.HandlerFunc {
	all := &transfers{turns: make(chan struct{}, maxTransfers), blocked: make(map[*transfer]time.Time)}
	return func(w http.ResponseWriter, r *http.Request) {
		if !all.awaitTurn(r.Context()) {
			refuseOverloaded(w)
			return
		}
		defer func() { <-all.turns }()
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(responseTime)) // the wait does not count
		t := &transfer{ResponseWriter: w, ReadCloser: r.Body, all: all}
		r = r.WithContext(r.Context()) // a copy, because the server still needs the original body
		r.Body = t
		h(t, r)
	}
}

// awaitTurn returns false if that takes too long.
func (all *transfers) awaitTurn(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, transferWait)
	defer cancel()
	for {
		select {
		case all.turns <- struct{}{}:
			return true
		case <-time.After(stallCheck):
			all.dropStalled()
		case <-ctx.Done():
			return false
		}
	}
}

// dropStalled disconnects one client that has stalled, if there is any.
func (all *transfers) dropStalled() {
	all.mu.Lock()
	defer all.mu.Unlock()
	for t, since := range all.blocked {
		if time.Since(since) >= transferStall {
			control := http.NewResponseController(t.ResponseWriter)
			_ = control.SetReadDeadline(time.Now())
			_ = control.SetWriteDeadline(time.Now())
			delete(all.blocked, t)
			return
		}
	}
}

// transfer is a request's body and its response, which note when they wait for the client.
type transfer struct {
	http.ResponseWriter
	io.ReadCloser
	all *transfers
}

// Unwrap is for http.ResponseController.
func (t *transfer) Unwrap() http.ResponseWriter { return t.ResponseWriter }

func (t *transfer) Read(p []byte) (int, error) { return t.await(t.ReadCloser.Read, p) }

func (t *transfer) Write(p []byte) (written int, _ error) {
	for part := range slices.Chunk(p, progressBytes) {
		n, err := t.await(t.ResponseWriter.Write, part)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

func (t *transfer) await(call func([]byte) (int, error), p []byte) (int, error) {
	t.all.mu.Lock()
	t.all.blocked[t] = time.Now()
	t.all.mu.Unlock()
	defer func() {
		t.all.mu.Lock()
		defer t.all.mu.Unlock()
		delete(t.all.blocked, t)
	}()
	return call(p)
}
