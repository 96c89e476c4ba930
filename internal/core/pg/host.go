package pg

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// host is the PG's interface to its OSD. It collects the PG's effects, and passes their results to callbacks, unless
// the interval has changed in the meantime.
type host struct {
	env

	effects []core.Effect // effects of the current step
	tokens  uint64        // last token issued
	// txns is the number of submitted transactions plus one. Starting at 1 makes the cached store statistics look stale
	// (see localReplica.statsTxns), so that they are read on the first step.
	txns           uint64
	submitted      []submission                       // transactions that are not durable yet, in order
	durableWaiters []durableWaiter                    // callbacks waiting for earlier transactions to be durable
	reads          map[uint64]callback[any]           // callbacks of in-flight reads, by token
	calls          map[uint64]callback[core.Answered] // callbacks of in-flight calls, by token

	chain       *store.Chain // makes the store reject every transaction after a rejected one
	omaps       *omapUsage   // nil unless this OSD is the primary
	sample      spaceSample  // taken while this OSD was the primary
	measureNext bool         // whether to time the next store operation, for a traced request
	took        wire.Micros  // duration of the last completed store operation; 0 if not timed
	buggifyRand *core.Rand   // random source for fault injection (buggify); created on first use
}

// submission is a transaction that is not durable yet.
type submission struct {
	token        uint64
	txn          *store.Txn
	intervalSeq  uint64
	then         func() // called once durable, unless the interval has changed; may be nil
	always       func() // called once durable, even if the interval has changed; may be nil
	onlyInterval bool   // the transaction only records a new interval; see afterWrites
}

// durableWaiter is a callback that runs once earlier transactions are durable.
type durableWaiter struct {
	token uint64 // token of the last transaction to wait for
	then  func()
}

// callback is a function that waits for the result of a read or call.
type callback[T any] struct {
	intervalSeq uint64 // the callback is dropped if the interval changes
	then        func(T)
}

// emit adds an effect to the result of the current step.
func (h *host) emit(e core.Effect) { h.effects = append(h.effects, e) }

// newToken returns a fresh token.
func (h *host) newToken() core.Token {
	h.tokens++
	return core.Token{PG: h.cfg.PG, N: h.tokens}
}

// submit submits a transaction to the store, after which the caller must not use it. The callback runs once the
// transaction is durable, unless the interval has changed. A change to the PG's metadata may have any size (5.18).
func (h *host) submit(t *store.Txn, then func()) { h.submitAcrossIntervals(t, then, nil) }

// submitAcrossIntervals is like submit, but takes a second callback, always, which runs once the transaction is durable
// even if the interval has changed.
func (h *host) submitAcrossIntervals(t *store.Txn, then, always func()) {
	if h.rejection != nil {
		return
	}
	// Check here, because a store that rejects a transaction before queueing it would still apply the later ones.
	err := t.Check()
	switch {
	case (errors.Is(err, store.ErrTooBig) || historyRows(t) > h.settings.TxnRows) && isDivisible(t):
		h.submitStaged(t, then, always)
	case err != nil:
		h.reject(err)
	default:
		h.submitChecked(t, then, always)
	}
}

// submitStaged submits a transaction in slices.
func (h *host) submitStaged(t *store.Txn, then, always func()) {
	h.sometimes("pg stages a change in slices")
	txns := stage(h.cfg.PG, t, h.settings.TxnRows)
	for _, t := range txns {
		if err := t.Check(); err != nil {
			h.reject(err)
			return
		}
	}
	for _, t := range txns[:len(txns)-1] {
		h.submitChecked(t, nil, nil)
	}
	h.submitChecked(txns[len(txns)-1], then, always)
}

func (h *host) submitChecked(t *store.Txn, then, always func()) {
	t.Chain = h.chain
	h.space.AddSubmitted(t)
	h.txns++
	h.noteOmapChanges(t)
	tok := h.newToken()
	h.submitted = append(h.submitted, submission{token: tok.N, txn: t, intervalSeq: h.intervalSeq, then: then, always: always})
	h.emitMeasured(tok, core.Submit{Token: tok, Txn: t})
}

// transactionDurable handles the completion of the oldest transaction and runs the callbacks that were waiting for it.
func (h *host) transactionDurable(d core.Durable) {
	if rejectionIn(d.Err) != nil {
		h.space.withdraw()
		if h.rejection == nil {
			h.reject(d.Err)
		}
		return
	}
	if d.Err != nil { // the store is full or dead, which affects every PG (7.4)
		h.emit(core.Exit{Err: fmt.Errorf("pg %v: transaction: %w", h.cfg.PG, d.Err)})
		return
	}
	if len(h.submitted) == 0 || h.submitted[0].token != d.Token.N {
		return // the transaction was submitted by an earlier incarnation
	}
	h.took = d.Took
	s := h.submitted[0]
	h.submitted = dropFirst(h.submitted, 1)
	h.cfg.Txns.put(s.txn)
	if s.always != nil {
		s.always()
	}
	if s.then != nil && s.intervalSeq == h.intervalSeq {
		s.then()
	}
	for len(h.durableWaiters) > 0 && (len(h.submitted) == 0 || h.submitted[0].token > h.durableWaiters[0].token) {
		w := h.durableWaiters[0]
		h.durableWaiters = h.durableWaiters[1:]
		w.then()
	}
}

// dropFirst removes the first n elements of a queue. A queue that becomes empty keeps its backing array, so that a PG
// that handles one operation at a time does not allocate for every operation.
func dropFirst[T any](queue []T, n int) []T {
	clear(queue[:n])
	if n == len(queue) {
		return queue[:0]
	}
	return queue[n:]
}

// afterDurable runs the callback once everything submitted so far is durable (5.2), unless the interval has changed.
func (h *host) afterDurable(then func()) {
	if h.rejection != nil {
		return
	}
	if len(h.submitted) == 0 {
		then()
		return
	}
	intervalSeq := h.intervalSeq
	h.durableWaiters = append(h.durableWaiters, durableWaiter{h.submitted[len(h.submitted)-1].token, func() {
		if h.intervalSeq == intervalSeq {
			then()
		}
	}})
}

// read runs do against the store and passes the result to the callback, unless the interval has changed in the
// meantime.
func (h *host) read(do func(store.Reader) any, then func(any)) { h.readWith(core.Read{Do: do}, then) }

// readWith is like read, but takes a core.Read so that the caller can set options.
func (h *host) readWith(r core.Read, then func(any)) {
	r.Token = h.newToken()
	h.reads[r.Token.N] = callback[any]{h.intervalSeq, then}
	h.emitMeasured(r.Token, r)
}

// readDone passes the result of a read to its callback.
func (h *host) readDone(d core.ReadDone) {
	cb, ok := h.reads[d.Token.N]
	delete(h.reads, d.Token.N)
	if ok && cb.intervalSeq == h.intervalSeq {
		h.took = d.Took
		cb.then(d.Result)
	}
}

// call sends a request to another OSD and passes the outcome to the callback, unless the interval has changed.
func (h *host) call(c core.Call, then func(core.Answered)) {
	c.Token = h.newToken()
	h.calls[c.Token.N] = callback[core.Answered]{h.intervalSeq, then}
	h.emitMeasured(c.Token, c)
}

// callAnswered passes the outcome of a call to its callback.
func (h *host) callAnswered(a core.Answered) {
	cb, ok := h.calls[a.Token.N]
	delete(h.calls, a.Token.N)
	if ok && cb.intervalSeq == h.intervalSeq {
		cb.then(a)
	}
}

// dest returns an OSD's address, or false if the map shows the OSD as down.
func (h *host) dest(id osdmap.OSDID) (core.Dest, bool) {
	o, ok := h.m.OSD(id)
	if !ok || !o.Up {
		return core.Dest{}, false
	}
	return core.Dest{Peer: core.Peer{Entity: entityOf(id), GID: wire.GID(o.GID)}, Addrs: o.Addrs}, true
}

func entityOf(id osdmap.OSDID) wire.Entity {
	return wire.Numbered(wire.OSD, int32(id))
}

// osdOf returns a peer's OSD id. It returns false unless the peer is an OSD and the map shows that incarnation as up.
func (h *host) osdOf(p core.Peer) (osdmap.OSDID, bool) {
	n, ok := p.Entity.Number(wire.OSD)
	if !ok {
		return 0, false
	}
	id := osdmap.OSDID(n)
	o, ok := h.m.OSD(id)
	return id, ok && o.Up && wire.GID(o.GID) == p.GID
}

// send fills in the message's PGHead and sends it to an OSD. It does nothing if the OSD is down.
func (h *host) send(id osdmap.OSDID, class wire.Class, t wire.Type, round uint64, body interface{ Head() *wire.PGHead }, bulk []byte) {
	to, ok := h.dest(id)
	if !ok {
		return
	}
	*body.Head() = wire.PGHead{PG: wire.PG(h.cfg.PG), Interval: h.iv.First, Round: round, To: to.GID}
	h.emit(core.Send{To: to, Class: class, Type: t, Epoch: h.m.Epoch(), Body: body, Bulk: bulk, Reserved: class != wire.Bulk})
}

// fail replies to a request with an error.
func (h *host) fail(r core.Request, e *wire.Error) {
	h.emit(core.Fail{To: r, Epoch: h.Epoch(), Err: e})
}

// replyJSON replies to a command with human-readable text and a JSON-encoded value.
func (h *host) replyJSON(to core.Request, text string, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		h.fail(to, wire.Internal.Errorf("pg %v: %v", h.cfg.PG, err))
		return
	}
	h.emit(core.Reply{To: to, Epoch: h.Epoch(), Body: &wire.CommandReply{Text: text, Epoch: h.Epoch(), Size: uint64(len(b))}, Bulk: b})
}

// recycle releases a write's payload buffer for reuse. Buffers below a page are not worth recycling.
func (h *host) recycle(bulk []byte) {
	if len(bulk) >= 4<<10 {
		h.emit(core.Recycle{Bulk: bulk})
	}
}

// logWarn logs a warning tagged with the PG and its epoch.
func (h *host) logWarn(message string, args ...any) {
	h.emit(core.Log{Level: core.Warn, Message: message, Args: append([]any{"pg", h.cfg.PG, "epoch", h.Epoch()}, args...)})
}

// logInfo logs a message tagged with the PG and its epoch.
func (h *host) logInfo(message string, args ...any) {
	h.emit(core.Log{Level: core.Info, Message: message, Args: append([]any{"pg", h.cfg.PG, "epoch", h.Epoch()}, args...)})
}

// wakeAt sets a timer that delivers an event to the PG at the given time.
func (h *host) wakeAt(at time.Duration) {
	h.emit(core.SetTimer{Key: TimerKey{PG: h.cfg.PG, Gen: h.intervalSeq}, At: at})
}
