package messenger

import (
	"container/list"
	"sync"
	"time"
)

// strangers is the bounded set of an endpoint's accepted connections whose peers have not sent a hello yet.
//
// When the set is full, the oldest connection that has sent nothing is closed, or failing that, the oldest connection
// whose handshake has taken too long. If neither exists, the next connection waits for a free slot, and further
// connections wait in the listen backlog. This lets a peer that has started its handshake finish it even during a
// connection storm.
type strangers struct {
	limits *Limits

	mu      sync.Mutex
	order   list.List     // of *stranger, the oldest first
	removed chan struct{} // signaled when a stranger is removed
	stopped bool
}

// stranger is a connection whose peer has not sent a hello yet.
type stranger struct {
	conn       Conn
	set        *strangers
	element    *list.Element // its entry in strangers.order; nil once removed
	acceptedAt time.Time
	timer      *time.Timer // closes the connection on timeout
	silent     bool        // the peer has sent nothing yet
}

// peeker is an optional Conn interface for waiting for the peer's first byte without consuming it. A connection that
// does not implement it is never evicted for having sent nothing.
type peeker interface {
	// AwaitPeer waits until the peer has sent something, or the connection has closed.
	AwaitPeer() error

	// Silent reports whether there is nothing to read.
	Silent() bool
}

// maxHelloTimes multiplies Limits.Hello to give the hello timeout that applies while fewer than Limits.Strangers
// connections are pending. The timeout is generous because the peer's machine may be busy, and reconnecting would cost
// both sides more than waiting.
const maxHelloTimes = 5

// minSilence is how long a new connection may send nothing before it can be evicted to make room for another. This
// grace period is needed because the peer sees the connection complete slightly later than this side does, and then
// needs time to send its first byte.
const minSilence = 250 * time.Millisecond

func newStrangers(l *Limits) *strangers {
	return &strangers{limits: l, removed: make(chan struct{}, 1)}
}

// add adds a connection, blocking until there is room for it.
func (s *strangers) add(c Conn) *stranger {
	_, canBeSilent := c.(peeker)
	st := &stranger{conn: c, set: s, silent: canBeSilent}
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.stopped && s.order.Len() >= s.limits.Strangers && !s.makeSpace() {
		s.waitForRemoval(minSilence / 4)
	}
	st.acceptedAt = time.Now()
	st.element = s.order.PushBack(st)
	st.timer = time.AfterFunc(maxHelloTimes*s.limits.Hello, st.expire)
	if s.stopped {
		s.drop(st)
	}
	return st
}

// waitForRemoval waits up to d for a pending connection to be removed from the list. mu is held, but is released during
// the wait.
func (s *strangers) waitForRemoval(d time.Duration) {
	s.mu.Unlock()
	defer s.mu.Lock()
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-s.removed:
	case <-timer.C:
	}
}

func (s *strangers) oldest() *stranger { return s.order.Front().Value.(*stranger) }

// makeSpace evicts the oldest silent connection or, failing that, the oldest connection if its handshake has taken
// longer than Limits.Hello. It reports whether it evicted one. mu is held.
func (s *strangers) makeSpace() bool {
	for at := s.order.Front(); at != nil; at = at.Next() {
		st := at.Value.(*stranger)
		if time.Since(st.acceptedAt) < minSilence {
			break
		}
		if st.silent && st.conn.(peeker).Silent() {
			s.drop(st)
			return true
		}
	}
	if s.order.Len() == 0 || time.Since(s.oldest().acceptedAt) < s.limits.Hello {
		return false
	}
	s.drop(s.oldest())
	return true
}

// dropOne closes one connection that has not sent a hello, to free a file descriptor.
func (s *strangers) dropOne() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.makeSpace() && s.order.Len() > 0 {
		s.drop(s.oldest())
	}
}

// stop closes all connections that are awaiting a hello, including any that are added later.
func (s *strangers) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped = true
	for s.order.Len() > 0 {
		s.drop(s.oldest())
	}
}

// drop closes a connection that has not sent a hello. mu is held.
func (s *strangers) drop(st *stranger) {
	s.remove(st)
	st.conn.Close()
}

// remove removes a pending connection from the list. mu is held.
func (s *strangers) remove(st *stranger) {
	s.order.Remove(st.element)
	st.element = nil
	st.timer.Stop()
	select {
	case s.removed <- struct{}{}:
	default:
	}
}

// awaitFirstByte waits until the peer has sent something.
func (st *stranger) awaitFirstByte() error {
	if c, ok := st.conn.(peeker); ok {
		if err := c.AwaitPeer(); err != nil {
			return err
		}
	}
	st.set.mu.Lock()
	defer st.set.mu.Unlock()
	st.silent = false
	return nil
}

// expire closes the connection if its peer still has not sent a hello.
func (st *stranger) expire() {
	st.set.mu.Lock()
	defer st.set.mu.Unlock()
	if st.element != nil {
		st.set.drop(st)
	}
}

// promote removes the connection from the set of those awaiting a hello, once its peer has identified itself. It
// returns false if the connection has already been closed or removed.
func (st *stranger) promote() bool {
	st.set.mu.Lock()
	defer st.set.mu.Unlock()
	if st.element == nil {
		return false
	}
	st.set.remove(st)
	return true
}

// close closes the connection, whether or not its peer has sent a hello.
func (st *stranger) close() {
	st.promote()
	st.conn.Close()
}
