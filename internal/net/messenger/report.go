package messenger

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"zeph/pkg/wire"
)

// reporter sends reports, which are best-effort one-way messages, to one peer. Each report identifies its sender by
// carrying the id of the sender's control session with that peer. Without such a session, reports are dropped.
// The reporter connects only when it has a new report, so it is silent while its owner is idle.
type reporter struct {
	m           *Messenger
	to          Peer
	control     atomic.Pointer[Link] // replaced if the caller closes the link and opens another
	ctx         context.Context
	cancel      context.CancelFunc
	queueFilled chan struct{}

	mu      sync.Mutex
	conn    Conn
	ended   bool // the run goroutine has exited, so it will not free any newly queued reports
	queue   []outgoing
	queued  int
	pong    []byte // unsent reply to a PING
	dropped uint64
	item    uint64
	items   uint64
	written uint64
}

// Report sends a message that may be lost. When the queue is full, the oldest report is dropped. Without a control
// session with the peer, all reports are dropped. Body and Bulk must not change until Free is called.
func (m *Messenger) Report(to Peer, msg *Message) error {
	if msg.size() > wire.MaxHintFrame {
		msg.free()
		return ErrTooLarge
	}
	r := m.reporter(to)
	if r == nil {
		msg.free()
		return ErrClosed
	}
	r.push(outgoing{header: msg.Header, body: msg.Body, bulk: msg.Bulk, free: msg.Free})
	return nil
}

// reporter returns the reporter for a peer, creating it if necessary. It stops any reporter for an earlier endpoint of
// the same peer. It returns nil if the messenger is closed.
func (m *Messenger) reporter(to Peer) *reporter {
	control := m.Link(to, wire.Control)
	key := linkKey{entity: to.Entity, gid: to.GID, endpoint: to.Addrs[Reports]}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return nil
	}
	r, ok := m.reporters[key]
	if !ok {
		for k, old := range m.reporters {
			if k.entity == key.entity && k.gid == key.gid {
				old.stop()
				delete(m.reporters, k)
			}
		}
		r = &reporter{m: m, to: to, queueFilled: make(chan struct{}, 1)}
		r.ctx, r.cancel = context.WithCancel(m.ctx)
		m.reporters[key] = r
		m.spawn(r.run)
	}
	r.control.Store(control)
	return r
}

func (r *reporter) push(w outgoing) {
	var dropped []outgoing
	r.mu.Lock()
	if r.ended {
		r.mu.Unlock()
		freeAll([]outgoing{w})
		return
	}
	for len(r.queue) > 0 && r.queued+w.size() > r.m.limits.ReportBytes {
		dropped = append(dropped, r.queue[0])
		r.queued -= r.queue[0].size()
		r.queue = r.queue[1:]
	}
	r.queue = append(r.queue, w)
	r.queued += w.size()
	r.dropped += uint64(len(dropped))
	r.mu.Unlock()
	freeAll(dropped)
	r.wake()
}

func (r *reporter) wake() {
	select {
	case r.queueFilled <- struct{}{}:
	default:
	}
}

func freeAll(ws []outgoing) {
	for _, w := range ws {
		if w.free != nil {
			w.free()
		}
	}
}

func (r *reporter) run() {
	pause := redial{limits: r.m.limits}
	for r.awaitReport() {
		began := time.Now()
		err := r.serve()
		if time.Since(began) > r.m.limits.RedialMax {
			pause.reset()
		}
		r.m.logger.Debug("report connection closed", "peer", r.to, "err", err)
		if !pause.wait(r.ctx.Done(), nil) {
			break
		}
	}
	r.mu.Lock()
	r.ended = true
	r.mu.Unlock()
	q, _ := r.takeQueue()
	freeAll(q)
}

// awaitReport waits until a new report is queued. It returns false if the reporter is stopped first.
func (r *reporter) awaitReport() bool {
	select {
	case <-r.queueFilled:
		return true
	case <-r.ctx.Done():
		return false
	}
}

// serve connects and writes the queued reports until the connection closes.
func (r *reporter) serve() error {
	ctx, cancel := context.WithTimeout(r.ctx, r.m.limits.Hello)
	defer cancel()
	conn, err := r.m.dialEndpoint(ctx, r.to, Reports, Push)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(r.ctx, func() { conn.Close() })()
	if err := conn.Handshake(time.Now().Add(r.m.limits.Hello)); err != nil {
		return err
	}
	r.mu.Lock()
	r.conn, r.pong = conn, nil
	r.mu.Unlock()
	r.m.watchdog.add(r)
	defer r.m.watchdog.remove(r)
	ended := make(chan error, 1)
	r.m.spawn(func() { ended <- r.listen(conn) })
	r.wake() // signal again, because awaitReport consumed the signal but the reports are still queued
	for {
		select {
		case <-r.queueFilled:
		case err := <-ended:
			return err
		case <-r.ctx.Done():
			return ErrClosed
		}
		if err := r.write(conn); err != nil {
			return err
		}
	}
}

// listen replies to PINGs, and returns when the connection closes. The peer sends nothing else.
func (r *reporter) listen(c Conn) error {
	in := frameReader{conn: c}
	for {
		fr, b, err := in.next(wire.MaxCommand)
		if err != nil {
			return err
		}
		if !fr.command {
			return errors.New("unexpected message from a report receiver")
		}
		answer, err := commandReply(b)
		if err != nil {
			return err
		}
		r.mu.Lock()
		r.pong = answer // if PINGs arrive faster than they are handled, only the last one gets a reply
		r.mu.Unlock()
		r.wake()
	}
}

// takeQueue returns the queued reports and the reply to a PING, and clears both.
func (r *reporter) takeQueue() (q []outgoing, pong []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	q, pong = r.queue, r.pong
	r.queue, r.queued, r.pong = nil, 0, nil
	return q, pong
}

// write writes the queued reports. It drops them if no control session is open, because each report must carry that
// session's id.
func (r *reporter) write(c Conn) error {
	q, pong := r.takeQueue()
	defer freeAll(q)
	if err := writeAll(c, pong); err != nil {
		r.countDropped(len(q))
		return err
	}
	s := r.control.Load().Session()
	if !s.isOpen() {
		r.countDropped(len(q))
		return nil
	}
	var frames []byte
	for _, w := range q {
		var fits bool
		if frames, fits = s.appendReport(frames, &w); fits {
			r.m.logOutsideSession(logSent, r.to, Reports, &w.header, w.body)
		} else {
			r.countDropped(1)
		}
	}
	if err := r.writeAll(c, frames); err != nil {
		r.countDropped(len(q)) // count all as dropped, although some may have been delivered
		return err
	}
	return nil
}

func (r *reporter) countDropped(n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.dropped += uint64(n)
}

func (r *reporter) writeAll(c Conn, b []byte) error {
	r.mu.Lock()
	r.items++
	r.item = r.items
	r.mu.Unlock()
	for len(b) > 0 {
		n, err := c.Writev([][]byte{b}, true)
		if err != nil {
			return err
		}
		b = b[n:]
		r.mu.Lock()
		r.written += uint64(n)
		r.mu.Unlock()
	}
	r.mu.Lock()
	r.item = 0
	r.mu.Unlock()
	return nil
}

func (r *reporter) stop() { r.cancel() }

// end closes the current connection.
func (r *reporter) end(error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.conn.Close()
}

func (r *reporter) progress() (in, out progress) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return progress{}, progress{r.item, r.written}
}

// puller is the receiving (PULL) end of a connection that carries reports.
type puller struct {
	m  *Messenger
	in frameReader
}

// servePusher receives the reports that arrive on one connection.
func (m *Messenger) servePusher(st *stranger) {
	p := &puller{m: m, in: frameReader{conn: st.conn}}
	m.watchdog.add(p)
	defer m.watchdog.remove(p)
	for {
		fr, b, err := p.in.next(wire.MaxHintFrame)
		switch {
		case err != nil:
		case fr.command:
			err = p.in.answerCommand(b)
		case p.deliver(b):
			st.promote()
		}
		if err != nil {
			m.countRefused(Reports, st.conn, err)
			return
		}
	}
}

// deliver passes a report to the handler, or drops it and returns false. A report is dropped unless an open control
// session accepts it.
func (p *puller) deliver(b []byte) bool {
	h, err := wire.ParseHeader(b, len(b))
	s := p.m.inbound.reporting(h.Session)
	ok := err == nil && s != nil && allowedOutsideSession(h.Type)
	if ok {
		b, ok = s.acceptReport(&h, b)
	}
	if !ok {
		p.m.stats.droppedReports.Add(1)
		return false
	}
	handler := p.m.cfg.OnReport
	if handler == nil {
		handler = p.m.cfg.Handler
	}
	if handler != nil {
		handler(p.m.messageOutsideSession(&h, b, s, Reports))
	}
	return true
}

func (p *puller) end(error) { p.in.conn.Close() }

func (p *puller) progress() (in, out progress) {
	return progress{p.in.item.Load(), p.in.moved.Load()}, progress{}
}
