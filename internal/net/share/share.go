// Package share divides an HTTP server's memory among its requests, for the S3 gateway and the web UI.
//
// A request takes its part of a Share, or waits in line for it. While requests are waiting, clients that hold a part and
// have stalled are disconnected. A client has stalled if it has made no progress for MaxStall, so a slow client keeps
// its part, and so does a paused one as long as no request needs it.
//
// A request that waits for the cluster is not stalled, and nothing takes its part away. Servers therefore wait for the
// cluster first wherever they can, and take their part afterwards.
package share

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// MaxStall is how long a client may make no progress. It is generous, because a client that limits its rate transfers
// megabytes at once and then sleeps.
const MaxStall = 30 * time.Second

// evictInterval is how often a waiting request looks for stalled clients.
const evictInterval = time.Second

// ErrFull means that a request has waited too long, or that too many others are waiting.
var ErrFull = errors.New("the server is busy with too many requests of this kind: try again")

// Share is an amount of memory, or a number of turns. Requests that do not fit wait in order of arrival.
type Share struct {
	Size      int64         // bytes or turns
	MaxQueued int           // how many requests may wait
	MaxWait   time.Duration // how long they may wait
	Stall     time.Duration // replaces MaxStall in tests on the wall clock; otherwise 0

	mu    sync.Mutex
	used  int64 // the sum of held; may exceed Size after a Resize
	held  map[*Hold]struct{}
	queue []*Hold
}

// Hold is one request's part of a Share. The methods of a nil Hold do nothing.
type Hold struct {
	share   *Share
	client  *Client       // nil if the request never waits for its client
	granted chan struct{} // closed when a queued hold gets its part

	// Guarded by share.mu.
	size      int64
	isEvicted bool
}

// Take reserves a part, or all of the share if that is smaller. It returns ErrFull if it gives up, or if ctx is done. If
// it has to wait, it first calls beforeWait, in which the request gives up whatever else it holds. Both client and
// beforeWait may be nil.
func (s *Share) Take(ctx context.Context, size int64, client *Client, beforeWait func()) (*Hold, error) {
	h := &Hold{share: s, client: client, size: min(size, s.Size)}
	isQueued, err := s.enter(h)
	if err != nil {
		return nil, err
	}
	if !isQueued {
		return h, nil
	}
	if beforeWait != nil {
		beforeWait()
	}
	ctx, cancel := context.WithTimeout(ctx, s.MaxWait)
	defer cancel()
	for tick := time.Tick(evictInterval); ; {
		s.evict()
		select {
		case <-h.granted:
			return h, nil
		case <-ctx.Done():
			h.Release()
			return nil, ErrFull
		case <-tick:
		}
	}
}

// Used returns how much of the share is held.
func (s *Share) Used() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.used
}

// enter grants a hold, or adds it to the queue.
func (s *Share) enter(h *Hold) (isQueued bool, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.queue) == 0 && s.fits(h) {
		s.grant(h)
		return false, nil
	}
	if len(s.queue) >= s.MaxQueued {
		return false, ErrFull
	}
	h.granted = make(chan struct{})
	s.queue = append(s.queue, h)
	return true, nil
}

func (s *Share) fits(h *Hold) bool { return s.used+h.size <= s.Size }

func (s *Share) grant(h *Hold) {
	if s.held == nil {
		s.held = map[*Hold]struct{}{}
	}
	s.held[h] = struct{}{}
	s.used += h.size
}

// advance grants the holds at the head of the queue that fit. The caller must hold s.mu.
func (s *Share) advance() {
	for len(s.queue) > 0 && s.fits(s.queue[0]) {
		s.grant(s.queue[0])
		close(s.queue[0].granted)
		s.queue = slices.Delete(s.queue, 0, 1)
	}
}

// evict disconnects as many stalled clients as it takes to make room for the queue, the longest stalled first.
func (s *Share) evict() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.queue) == 0 {
		return
	}
	missing := s.used - s.Size
	for _, h := range s.queue {
		missing += h.size
	}
	type candidate struct {
		*Hold
		stall time.Duration
	}
	var candidates []candidate
	now := time.Now()
	for h := range s.held {
		if h.isEvicted {
			missing -= h.size
		} else if stall := h.client.stall(now); stall >= cmp.Or(s.Stall, MaxStall) {
			candidates = append(candidates, candidate{h, stall})
		}
	}
	slices.SortFunc(candidates, func(a, b candidate) int { return cmp.Compare(b.stall, a.stall) })
	for _, c := range candidates {
		if missing <= 0 {
			return
		}
		missing -= c.size
		c.isEvicted = true
		c.client.disconnect()
	}
}

// Resize replaces the estimate of a hold that has not been released with the real size. It never waits, because that
// memory is in use.
func (h *Hold) Resize(size int64) {
	if h == nil {
		return
	}
	s := h.share
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used += size - h.size
	h.size = size
	s.advance()
}

// Release returns the part, after which the share does not disconnect the client. It is safe to call more than once.
func (h *Hold) Release() {
	if h == nil {
		return
	}
	s := h.share
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, isHeld := s.held[h]; isHeld {
		delete(s.held, h)
		s.used -= h.size
	} else if i := slices.Index(s.queue, h); i >= 0 {
		s.queue = slices.Delete(s.queue, i, i+1)
	}
	s.advance()
}
