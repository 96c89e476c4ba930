package realtime

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/auth"
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// tickets obtains the authentication tickets that this process presents to its peers, and caches the newest one. It
// requests a ticket only when a session is opened or an OSD boots, so an idle process generates no traffic.
type tickets struct {
	id *identity

	mu      sync.Mutex
	ticket  []byte        // nil if the monitors issued none because the cluster has no auth database
	got     time.Duration // when the monitors last replied, on the world's clock; 0 if never
	renewAt time.Duration // when to request a new ticket
	asking  chan struct{} // closed when the in-flight request completes; nil if there is none
	failed  bool          // a request has got no reply
	areSlow bool          // a request has timed out, and no monitor said why
}

// ticketTick is the resolution of the coarse clock in which ticket timestamps are expressed.
const ticketTick = 10 * time.Minute

// noMonitorFor is how long an old ticket remains in use when no monitor replies.
const noMonitorFor = 10 * time.Second

// noTicketFor is how long to wait before asking again after the monitors have replied that they issue no tickets.
const noTicketFor = 10 * time.Second

// ticketError reports that the monitors denied a ticket.
type ticketError struct{ why *wire.Error }

func (e *ticketError) Error() string { return "no ticket: " + e.why.Error() }

func (e *ticketError) Unwrap() error { return e.why }

// forPeer returns the ticket to present to a peer. Monitors know every entity's key, so a ticket is presented to a
// monitor only if this process authenticated by logging in.
func (t *tickets) forPeer(ctx context.Context, peer wire.Entity) ([]byte, error) {
	switch {
	case t.id.own != nil:
		return t.id.own, nil
	case t.id.Login != nil:
		return t.id.Login()
	case peer.Kind() == wire.Mon:
		return nil, nil
	}
	ticket, err := t.current(ctx)
	// Another OSD would reject a welcome without a ticket, and take this OSD for failed. It does wait for a busy one.
	isRequired := peer.Kind() == wire.OSD && t.id.demand.Load().OSDs
	if err == nil && ticket == nil && isRequired && t.isAwaitingFirst() {
		return nil, wire.Busy.Errorf("%v is waiting for its first ticket", t.id.w.cfg.Entity)
	}
	return ticket, err
}

// current returns a ticket, requesting one if necessary. Among concurrent callers, one makes the request and the others
// wait for it. If ctx is already done, current returns the cached ticket and renews it in the background. Without this
// renewal, a cluster's only OSD would never get a new ticket, because it accepts sessions from clients but never dials
// another OSD.
func (t *tickets) current(ctx context.Context) ([]byte, error) {
	for {
		t.mu.Lock()
		now, asking := t.id.w.cfg.Clock(), t.asking
		switch {
		case t.got > 0 && now < t.renewAt:
			defer t.mu.Unlock()
			return t.ticket, nil
		case ctx.Err() != nil:
			defer t.mu.Unlock()
			if asking == nil {
				t.asking = make(chan struct{})
				go t.request(background) // if the request fails, the next caller retries
			}
			return t.ticket, nil
		}
		if asking == nil {
			t.asking = make(chan struct{})
			t.mu.Unlock()
			return t.request(ctx)
		}
		t.mu.Unlock()
		select {
		case <-asking:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// isAwaitingFirst reports whether this process has asked for a ticket, and no monitor has ever replied with one.
func (t *tickets) isAwaitingFirst() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.got == 0 && (t.asking != nil || t.failed)
}

// withNoTicket adds core.ErrNoTicket to the error of a call that has found no session.
func withNoTicket(err error) error {
	if errors.Is(err, core.ErrDown) || errors.Is(err, core.ErrTimeout) {
		return fmt.Errorf("%w: %w", err, core.ErrNoTicket)
	}
	return err
}

// request gets a ticket from a monitor and stores it. If no monitor replies, the old ticket remains in use, and the
// peer that receives it decides whether it has expired.
func (t *tickets) request(ctx context.Context) ([]byte, error) {
	r, err := t.ask(ctx)
	t.mu.Lock()
	defer t.mu.Unlock()
	close(t.asking)
	t.asking = nil
	now := t.id.w.cfg.Clock()
	switch {
	case errors.Is(err, wire.NoHandler), errors.Is(err, wire.UnknownType), err == nil && len(r.Ticket) == 0:
		// The cluster has no auth database, or its monitors predate authentication.
		t.ticket, t.got, t.renewAt = nil, now, now+noTicketFor
		return nil, nil
	case err != nil && t.ticket != nil && !errors.As(err, new(*ticketError)):
		t.renewAt = now + noMonitorFor
		return t.ticket, nil
	case err != nil:
		t.failed = true
		return nil, err
	}
	claims, err := auth.OpenTicket(r.Ticket, t.id.Cluster)
	if err != nil {
		return nil, err
	}
	half := time.Duration(max(claims.Until, r.Time)-r.Time) * ticketTick / 2
	t.id.daemons.Store(r.Daemons)
	t.ticket, t.got, t.renewAt = r.Ticket, now, now+max(half, time.Second)
	return t.ticket, nil
}

// ask tries the monitors in turn until one replies to a ticket request, starting with those that are already connected.
func (t *tickets) ask(ctx context.Context) (*wire.TicketReply, error) {
	r := t.id.w.currentRun()
	if r == nil {
		return nil, core.ErrDown
	}
	var connected, others []*messenger.Link
	for _, d := range *t.id.mons.Load() {
		switch l := r.linkTo(t.id.w.locate(d), wire.Control); {
		case l == nil:
		case l.Up():
			connected = append(connected, l)
		default:
			others = append(others, l)
		}
	}
	links := append(connected, others...)
	if t.shouldAskAll() {
		return askAll(ctx, links, t.patience())
	}
	err, timeout := error(core.ErrDown), t.timeout()
	hasTimedOut, hasReply := false, false
	for _, l := range links {
		var reply *wire.TicketReply
		if reply, err = askOne(ctx, l, timeout); isFinal(err) {
			return reply, err
		}
		hasTimedOut = hasTimedOut || errors.Is(err, context.DeadlineExceeded)
		hasReply = hasReply || errors.As(err, new(*messenger.Refusal))
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.areSlow = hasTimedOut && !hasReply
	return nil, fmt.Errorf("get a ticket: %w", err)
}

// isFinal reports whether a monitor has issued or denied a ticket, so that no other one needs to be asked.
func isFinal(err error) bool {
	return err == nil || errors.As(err, new(*ticketError)) || errors.Is(err, wire.NoHandler)
}

// timeout returns how long each monitor has to reply. If none has replied in time, they may all be slow. An OSD can
// reach no peer without a ticket, so it then waits longer, instead of discarding one late reply after another.
func (t *tickets) timeout() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failed && t.got == 0 && t.id.w.cfg.Entity.Kind() == wire.OSD {
		return slowTicketTimeout
	}
	return ticketTimeout
}

// shouldAskAll reports whether this process still needs its first ticket from monitors that may all be slow.
func (t *tickets) shouldAskAll() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.areSlow && t.got == 0
}

// patience returns how long askAll waits. An OSD has nothing else to do, and would only join the queue again.
func (t *tickets) patience() time.Duration {
	if t.id.w.cfg.Entity.Kind() == wire.OSD {
		return time.Minute
	}
	return barrierTicketTimeout
}

// prefetch requests the first ticket in the background, if an OSD is going to need one for its peers.
func (t *tickets) prefetch() {
	if t.id.own != nil || t.id.Login != nil || !t.id.demand.Load().OSDs {
		return
	}
	atOnce, cancel := context.WithCancel(background)
	cancel()
	_, _ = t.current(atOnce) // it never fails without waiting
}

const (
	ticketTimeout     = time.Second
	slowTicketTimeout = 5 * time.Second
	// barrierTicketTimeout covers two barriers, the one in flight and the request's own, if a commit takes 2 s.
	barrierTicketTimeout = 10 * time.Second
	// ticketRetryDelay is how long askAll waits before it asks a monitor again.
	ticketRetryDelay = 500 * time.Millisecond
)

type ticketResult struct {
	reply *wire.TicketReply
	err   error
}

// askAll gives the monitors enough time for a slow barrier. It asks them all at once, so that one that hangs cannot
// delay the client after the others have recovered.
func askAll(ctx context.Context, links []*messenger.Link, timeout time.Duration) (*wire.TicketReply, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	results := make(chan ticketResult, len(links))
	for _, l := range links {
		go func() {
			reply, err := keepAsking(ctx, l, timeout)
			results <- ticketResult{reply, err}
		}()
	}
	last := ticketResult{err: core.ErrDown}
	for range links {
		if last = <-results; isFinal(last.err) {
			return last.reply, last.err
		}
	}
	return nil, fmt.Errorf("get a ticket: %w", last.err)
}

// keepAsking asks one monitor until its reply is final, the link is closed or ctx is done. A request without a reply
// may be lost or only late, so it is repeated, but not abandoned.
func keepAsking(ctx context.Context, l *messenger.Link, timeout time.Duration) (*wire.TicketReply, error) {
	results := make(chan ticketResult)
	ask := func() {
		reply, err := askOne(ctx, l, timeout)
		select {
		case results <- ticketResult{reply, err}:
		case <-ctx.Done():
		}
	}
	next := time.NewTimer(0)
	defer next.Stop()
	var last ticketResult
	for {
		select {
		case <-next.C:
			go ask()
			next.Reset(slowTicketTimeout)
		case last = <-results:
			if isFinal(last.err) || l.Closed() {
				return last.reply, last.err
			}
			next.Reset(ticketRetryDelay)
		case <-ctx.Done():
			return nil, cmp.Or(last.err, ctx.Err())
		}
	}
}

// askOne requests a ticket from one monitor.
func askOne(ctx context.Context, l *messenger.Link, timeout time.Duration) (*wire.TicketReply, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	m := messenger.Message{Header: wire.Header{Type: wire.TypeTicket, Need: need(wire.TypeTicket)}, Body: wire.AppendBody(nil, &wire.TicketAsk{})}
	a, err := l.Call(ctx, &m)
	if no := (*messenger.Refusal)(nil); errors.As(err, &no) && no.Why.Code.Outcome() == wire.Definite && no.Why.Code != wire.NoHandler {
		return nil, &ticketError{no.Why}
	}
	if err != nil {
		return nil, err
	}
	defer a.Release()
	reply := new(wire.TicketReply)
	return reply, a.Parse(reply)
}

// renew replaces a ticket that an OSD rejected during a request, along with the session on which the ticket was
// presented. The parameter "began" is the time at which the request was sent. Other requests may already have triggered
// a renewal, so a newer ticket or session is left in place.
func (t *tickets) renew(l *messenger.Link, s *messenger.Session, began time.Duration) {
	t.mu.Lock()
	if t.got < began {
		t.renewAt = 0
	}
	t.mu.Unlock()
	if l.Session() == s {
		l.Reset(wire.LogInAgain)
	}
}
