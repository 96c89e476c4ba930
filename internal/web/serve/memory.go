package serve

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"
)

// The limits of one route. Each has its own, so that a crowd at one route does not keep others from being served.
const (
	maxBuilding = 8        // responses that are being built
	maxUnsent   = 32 << 20 // bytes of built responses that clients have not received yet
	freeBytes   = 32 << 10 // a response up to this size is covered by the limit on connections

	turnWait = 10 * time.Second // how long a request waits for its turn
	// A client that has not received progressBytes within maxStall is disconnected if another needs its memory.
	progressBytes = 64 << 10
	maxStall      = 5 * time.Second
)

var errOverloaded = errors.New("the server is busy with too many requests of this kind: try again")

// routeMemory bounds the memory of the requests to one route.
type routeMemory struct {
	turns chan struct{} // has an element for each request that is being processed

	mu      sync.Mutex
	unsent  int // the sum of the sizes in sending
	sending map[*unsentResponse]struct{}
}

// unsentResponse is a response that is being sent.
type unsentResponse struct {
	size       int
	progressAt time.Time // guarded by routeMemory.mu
	abort      func()
}

func newRouteMemory(atOnce int) *routeMemory {
	return &routeMemory{turns: make(chan struct{}, atOnce), sending: make(map[*unsentResponse]struct{})}
}

// buffered returns a handler that runs h for a few requests at a time. They must have short bodies, and responses that
// fit in memory. A request needs its turn only while h runs, which never waits for the client.
func buffered(h http.HandlerFunc) http.HandlerFunc {
	m := newRouteMemory(maxBuilding)
	return bufferedIn(func([]byte) *routeMemory { return m }, h)
}

// bufferedSteps is like buffered, for requests that hold a step. Repairs have turns of their own, because other steps
// may be waiting for the quorum that only a repair can restore.
func bufferedSteps(h http.HandlerFunc) http.HandlerFunc {
	repairs, others := newRouteMemory(maxBuilding), newRouteMemory(maxBuilding)
	return bufferedIn(func(body []byte) *routeMemory {
		var step struct{ Do string }
		if json.Unmarshal(body, &step) == nil && slices.Contains([]string{"heal", "resume", "start"}, step.Do) {
			return repairs
		}
		return others
	}, h)
}

// bufferedIn is like buffered, but a request's body decides which limits apply to it.
func bufferedIn(memoryFor func(body []byte) *routeMemory, h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxStep))
		if err != nil {
			refuse(w, http.StatusBadRequest, err)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		m := memoryFor(body)
		built := &builtResponse{header: http.Header{}, status: http.StatusOK}
		if !m.inTurn(r, func() { h(built, r) }) || !m.send(w, built) {
			refuseOverloaded(w)
		}
	}
}

func refuseOverloaded(w http.ResponseWriter) {
	w.Header().Set("Retry-After", "1")
	refuse(w, http.StatusServiceUnavailable, errOverloaded)
}

// inTurn calls f once it is the request's turn. It returns false if that takes too long.
func (m *routeMemory) inTurn(r *http.Request, f func()) bool {
	select {
	case m.turns <- struct{}{}:
	case <-time.After(turnWait):
		return false
	case <-r.Context().Done():
		return false
	}
	defer func() { <-m.turns }()
	f()
	return true
}

// send writes a response. It returns false, with nothing written, if there is no room for it.
func (m *routeMemory) send(w http.ResponseWriter, built *builtResponse) bool {
	control := http.NewResponseController(w)
	u := &unsentResponse{size: built.body.Cap(), abort: func() { _ = control.SetWriteDeadline(time.Now()) }}
	if built.body.Len() > freeBytes && !m.add(u) {
		return false
	}
	defer m.remove(u)
	maps.Copy(w.Header(), built.header)
	w.Header().Set("Content-Length", strconv.Itoa(built.body.Len()))
	w.WriteHeader(built.status)
	for part := range slices.Chunk(built.body.Bytes(), progressBytes) {
		if _, err := w.Write(part); err != nil {
			break
		}
		m.noteProgress(u)
	}
	return true
}

// add counts a response if it fits once stalled clients are disconnected. One response of any size always fits.
func (m *routeMemory) add(u *unsentResponse) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	fits := func() bool { return m.unsent == 0 || m.unsent+u.size <= maxUnsent }
	for other := range m.sending {
		if !fits() && time.Since(other.progressAt) >= maxStall {
			other.abort()
			m.removeLocked(other)
		}
	}
	if !fits() {
		return false
	}
	u.progressAt = time.Now()
	m.sending[u] = struct{}{}
	m.unsent += u.size
	return true
}

func (m *routeMemory) noteProgress(u *unsentResponse) {
	m.mu.Lock()
	defer m.mu.Unlock()
	u.progressAt = time.Now()
}

func (m *routeMemory) remove(u *unsentResponse) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.removeLocked(u)
}

func (m *routeMemory) removeLocked(u *unsentResponse) {
	if _, isCounted := m.sending[u]; isCounted {
		delete(m.sending, u)
		m.unsent -= u.size
	}
}

// builtResponse is an http.ResponseWriter that keeps the response in memory.
type builtResponse struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (b *builtResponse) Header() http.Header         { return b.header }
func (b *builtResponse) WriteHeader(status int)      { b.status = status }
func (b *builtResponse) Write(p []byte) (int, error) { return b.body.Write(p) }
