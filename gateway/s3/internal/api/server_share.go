package api

import (
	"cmp"
	"io"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/versity/versitygw/s3err"
)

var errOverloaded = s3err.APIError{
	Code:           "SlowDown",
	Description:    "The gateway is serving too many requests of this kind. Please retry the request.",
	HTTPStatusCode: http.StatusServiceUnavailable,
}

// evictInterval is how often a waiting request looks for stalled clients.
const evictInterval = time.Second

// share is a part of the gateway's memory. Requests that do not fit wait in order of arrival, and clients that have
// stalled are disconnected to make room for them. As long as no request waits, a client may stall for any length of time.
type share struct {
	size      int64         // bytes
	maxQueued int           // how many requests may wait
	maxWait   time.Duration // how long they may wait
	maxStall  time.Duration // how long a client may stall before it can be disconnected

	mu    sync.Mutex
	used  int64 // the sum of held; may exceed size after a resize
	held  map[*hold]struct{}
	queue []*hold
}

// hold is one request's part of a share. The methods of a nil hold do nothing.
type hold struct {
	share   *share
	conn    io.Closer
	granted chan struct{}             // closed when a queued hold gets its bytes
	stalled atomic.Pointer[time.Time] // since when the request has been waiting for its client; nil if it is not

	// Guarded by share.mu.
	bytes   int64
	evicted bool
}

// take reserves memory for a request on conn, or returns errOverloaded. If it has to wait, it first calls beforeWait.
func (s *share) take(bytes int64, conn io.Closer, beforeWait func()) (*hold, error) {
	h := &hold{share: s, conn: conn, bytes: min(bytes, s.size)}
	isQueued, err := s.enter(h)
	if err != nil {
		return nil, err
	}
	if !isQueued {
		return h, nil
	}
	beforeWait()
	timeout, tick := time.After(s.maxWait), time.Tick(evictInterval)
	for {
		s.evict()
		select {
		case <-h.granted:
			return h, nil
		case <-timeout:
			h.Close()
			return nil, errOverloaded
		case <-tick:
		}
	}
}

// enter grants a hold, or adds it to the queue.
func (s *share) enter(h *hold) (isQueued bool, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.queue) == 0 && s.fits(h) {
		s.grant(h)
		return false, nil
	}
	if len(s.queue) >= s.maxQueued {
		return false, errOverloaded
	}
	h.granted = make(chan struct{})
	s.queue = append(s.queue, h)
	return true, nil
}

func (s *share) fits(h *hold) bool { return s.used+h.bytes <= s.size }

func (s *share) grant(h *hold) {
	if s.held == nil {
		s.held = map[*hold]struct{}{}
	}
	s.held[h] = struct{}{}
	s.used += h.bytes
}

// advance grants the holds at the head of the queue that fit. The caller must hold s.mu.
func (s *share) advance() {
	for len(s.queue) > 0 && s.fits(s.queue[0]) {
		s.grant(s.queue[0])
		close(s.queue[0].granted)
		s.queue = slices.Delete(s.queue, 0, 1)
	}
}

// evict disconnects as many stalled clients as it takes to make room for the queue, the longest stalled first.
func (s *share) evict() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.queue) == 0 {
		return
	}
	missing := s.used - s.size
	for _, h := range s.queue {
		missing += h.bytes
	}
	type candidate struct {
		*hold
		stall time.Duration
	}
	var candidates []candidate
	now := time.Now()
	for h := range s.held {
		since := h.stalled.Load()
		if h.evicted {
			missing -= h.bytes
		} else if since != nil && now.Sub(*since) >= s.maxStall {
			candidates = append(candidates, candidate{h, now.Sub(*since)})
		}
	}
	slices.SortFunc(candidates, func(a, b candidate) int { return cmp.Compare(b.stall, a.stall) })
	for _, c := range candidates {
		if missing <= 0 {
			return
		}
		missing -= c.bytes
		c.evicted = true
		go c.conn.Close() // closing a TLS connection can block
	}
}

// awaitClient notes that from now on, the request waits for its client to send or receive.
func (h *hold) awaitClient() {
	if h != nil {
		h.stalled.Store(new(time.Now()))
	}
}

// resume notes that the request no longer waits for its client.
func (h *hold) resume() {
	if h != nil {
		h.stalled.Store(nil)
	}
}

// resize replaces the estimate of an open hold with the real size. It never waits, because that memory is in use.
func (h *hold) resize(bytes int64) {
	if h == nil {
		return
	}
	s := h.share
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used += bytes - h.bytes
	h.bytes = bytes
	s.advance()
}

// Close returns the memory, or leaves the queue. It is safe to call more than once.
func (h *hold) Close() error {
	if h == nil {
		return nil
	}
	s := h.share
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, isHeld := s.held[h]; isHeld {
		delete(s.held, h)
		s.used -= h.bytes
	} else if i := slices.Index(s.queue, h); i >= 0 {
		s.queue = slices.Delete(s.queue, i, i+1)
	}
	s.advance()
	return nil
}
