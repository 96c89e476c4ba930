package messenger

import (
	"container/list"
	"sync"
	"time"

	"zeph/pkg/wire"
)

// clientSessions enforces Limits.Clients. It finds idle sessions with the clock algorithm, so that sessions need not
// record when they were last used. Closing one does no harm, because clients reconnect when they have a request.
type clientSessions struct {
	mu    sync.Mutex
	order list.List // of *clientSession, in the order in which they were last inspected
	by    map[*Session]*list.Element
}

type clientSession struct {
	*Session
	read  uint64    // bytes that the session had read when it was last inspected
	since time.Time // when it was first seen with that count
}

// maxInspected bounds the work for one new session.
const maxInspected = 64

// admit adds a session if there is room, or if it can close an idle one.
func (c *clientSessions) admit(s *Session, limit int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.order.Len() >= limit && !c.closeIdle() {
		return wire.Busy.Errorf("all %d connections that this daemon allows clients are in use; "+
			"raise its limit on open files (ulimit -n, LimitNOFILE=) or on memory", limit)
	}
	if c.by == nil {
		c.by = make(map[*Session]*list.Element)
	}
	c.by[s] = c.order.PushBack(&clientSession{Session: s, since: time.Now()})
	return nil
}

// closeIdle closes a session that has been idle for minSilence, and reports whether it found one. mu is held.
func (c *clientSessions) closeIdle() bool {
	for range min(maxInspected, c.order.Len()) {
		e := c.order.Front()
		s := e.Value.(*clientSession)
		if read := s.in.moved.Load(); read != s.read || s.in.unanswered.Load() > 0 {
			s.read, s.since = read, time.Now()
		} else if time.Since(s.since) >= minSilence {
			delete(c.by, c.order.Remove(e).(*clientSession).Session)
			s.end(wire.Busy.Errorf("the idle connection was closed to make room for another client"))
			return true
		}
		c.order.MoveToBack(e)
	}
	return false
}

func (c *clientSessions) remove(s *Session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.by[s]; e != nil {
		c.order.Remove(e)
		delete(c.by, s)
	}
}
