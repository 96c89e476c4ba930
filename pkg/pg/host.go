package pg

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// host is the OSD as its PG sees it: clock, settings and map come in, effects go out. Callbacks of an older interval are not
// called. The PG and all of its parts embed the same host.
type host struct {
	cfg      Config
	settings Settings
	now      core.Time
	m        *osdmap.Map // newest map that the PG has processed
	pool     osdmap.Pool
	space    *SpaceTracker

	iv          *interval // the present interval, which is part of the copy's info
	intervalSeq uint64    // rises with each interval in this run; callbacks of older intervals are ignored

	effects        []core.Effect                      // effects of the present step
	tokens         uint64                             // newest token
	txns           uint64                             // number of transactions so far, plus one, so that the first step reads stats
	submitted      []submission                       // transactions that are not durable yet, in order
	durableWaiters []durableWaiter                    // functions that wait for transactions before them
	reads          map[uint64]callback[any]           // callbacks of reads that are under way, by token
	calls          map[uint64]callback[core.Answered] // callbacks of calls that are under way, by token

	counts      counts
	measureNext bool        // the next effect of the store is measured, because a request is traced
	took        wire.Micros // how long the effect took whose end is being handled; 0: it was not measured
	buggifyRand *core.Rand  // random numbers for buggify; nil until they are needed
}

// counts are statistics since this run began.
type counts struct {
	readOps, readBytes, writeOps, writeBytes uint64 // operations of clients
	recovered                                uint64 // bytes that recovery and backfill copied
	damaged                                  uint64 // how often damaged data was found
}

// submission is a transaction that is not durable yet.
type submission struct {
	token       uint64
	intervalSeq uint64
	then        func() // called when it is durable, if the interval is still the same; may be nil
	always      func() // called when it is durable, in any interval; may be nil
}

// durableWaiter is a function that waits for transactions.
type durableWaiter struct {
	token uint64 // newest transaction that it waits for
	then  func()
}

// callback is a function that waits for the result of a read or call.
type callback[T any] struct {
	intervalSeq uint64 // it is called only in this interval
	then        func(T)
}

// newHost returns the host of a PG that keeps its interval at iv.
func newHost(cfg Config, iv *wire.PGInterval) host {
	if cfg.Space = cmp.Or(cfg.Space, cfg.Room); cfg.Space == nil {
		cfg.Space = NewSpaceTracker()
	}
	return host{
		cfg: cfg, settings: cfg.Settings.withDefaults(), space: cfg.Space, iv: (*interval)(iv), txns: 1,
		reads: map[uint64]callback[any]{}, calls: map[uint64]callback[core.Answered]{},
	}
}

// Epoch returns the newest epoch that the PG has processed.
func (h *host) Epoch() osdmap.Epoch {
	if h.m == nil {
		return 0
	}
	return h.m.Epoch()
}

// emit adds an effect to the result of the present step.
func (h *host) emit(e core.Effect) { h.effects = append(h.effects, e) }

// newToken creates a token that was not used before.
func (h *host) newToken() core.Token {
	h.tokens++
	return core.Token{PG: h.cfg.PG, N: h.tokens}
}

// submit passes a transaction to the store, and calls then when it is durable, if the interval is still the same.
func (h *host) submit(t *store.Txn, then func()) { h.submitAcrossIntervals(t, then, nil) }

// submitAcrossIntervals is like submit, and also calls always when the transaction is durable, in any interval.
func (h *host) submitAcrossIntervals(t *store.Txn, then, always func()) {
	h.space.AddSubmitted(t)
	h.txns++
	tok := h.newToken()
	h.submitted = append(h.submitted, submission{token: tok.N, intervalSeq: h.intervalSeq, then: then, always: always})
	h.emitMeasured(tok, core.Submit{Token: tok, Txn: t})
}

// transactionDurable handles the end of the oldest transaction: it calls the functions that waited for it.
func (h *host) transactionDurable(d core.Durable) {
	if d.Err != nil { // a copy cannot refuse a write (7.4)
		h.emit(core.Exit{Err: fmt.Errorf("pg %v: transaction: %w", h.cfg.PG, d.Err)})
		return
	}
	if len(h.submitted) == 0 || h.submitted[0].token != d.Token.N {
		return // an earlier run submitted it
	}
	h.took = d.Took
	s := h.submitted[0]
	h.submitted = h.submitted[1:]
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

// afterDurable calls then when everything submitted so far is durable (5.2), if the interval is still the same.
func (h *host) afterDurable(then func()) {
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

// read runs do on the store, and calls then with the result, if the interval is still the same.
func (h *host) read(do func(store.Reader) any, then func(any)) { h.readWith(core.Read{Do: do}, then) }

// readWith is like read, for a read with options.
func (h *host) readWith(r core.Read, then func(any)) {
	r.Token = h.newToken()
	h.reads[r.Token.N] = callback[any]{h.intervalSeq, then}
	h.emitMeasured(r.Token, r)
}

// readDone passes the result of a read to the function that waits for it.
func (h *host) readDone(d core.ReadDone) {
	cb, ok := h.reads[d.Token.N]
	delete(h.reads, d.Token.N)
	if ok && cb.intervalSeq == h.intervalSeq {
		h.took = d.Took
		cb.then(d.Result)
	}
}

// call calls another OSD, and passes the end of the call to then, if the interval is still the same.
func (h *host) call(c core.Call, then func(core.Answered)) {
	c.Token = h.newToken()
	h.calls[c.Token.N] = callback[core.Answered]{h.intervalSeq, then}
	h.emitMeasured(c.Token, c)
}

// callAnswered passes the end of a call to the function that waits for it.
func (h *host) callAnswered(a core.Answered) {
	cb, ok := h.calls[a.Token.N]
	delete(h.calls, a.Token.N)
	if ok && cb.intervalSeq == h.intervalSeq {
		cb.then(a)
	}
}

// dest returns the address of an OSD. It reports false if the map shows the OSD as down.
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

// osdOf returns the id of a peer that is an OSD. It reports false unless the map shows this run of the OSD as up.
func (h *host) osdOf(p core.Peer) (osdmap.OSDID, bool) {
	n, ok := p.Entity.Number(wire.OSD)
	if !ok {
		return 0, false
	}
	id := osdmap.OSDID(n)
	o, ok := h.m.OSD(id)
	return id, ok && o.Up && wire.GID(o.GID) == p.GID
}

// send fills in the head of a body, and sends it to an OSD. It does nothing if the OSD is down.
func (h *host) send(id osdmap.OSDID, class wire.Class, t wire.Type, round uint64, body interface{ Head() *wire.PGHead }, bulk []byte) {
	to, ok := h.dest(id)
	if !ok {
		return
	}
	*body.Head() = wire.PGHead{PG: wire.PG(h.cfg.PG), Interval: h.iv.First, Round: round, To: to.GID}
	h.emit(core.Send{To: to, Class: class, Type: t, Epoch: h.m.Epoch(), Body: body, Bulk: bulk, Reserved: class != wire.Bulk})
}

// shouldRepeat reports whether a request that was last sent at that time should be sent again (2.3).
func (h *host) shouldRepeat(sent time.Duration) bool {
	return h.now.Mono >= sent+h.settings.Repeat || h.now.Mono > sent && h.buggify(2)
}

// never is the time of a request that was not sent yet: long before any other time.
const never = -time.Hour

// fail answers a request with an error.
func (h *host) fail(r core.Request, e *wire.Error) {
	h.emit(core.Fail{To: r, Epoch: h.Epoch(), Err: e})
}

// answerJSON answers a command with a text for people, and a value as JSON.
func (h *host) answerJSON(to core.Request, text string, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		h.fail(to, wire.Internal.Errorf("pg %v: %v", h.cfg.PG, err))
		return
	}
	h.emit(core.Reply{To: to, Epoch: h.Epoch(), Body: &wire.CommandReply{Text: text, Epoch: h.Epoch(), Size: uint64(len(b))}, Bulk: b})
}

// recycle makes the bulk of a write available for other data. Short bulk is not worth it.
func (h *host) recycle(bulk []byte) {
	if len(bulk) >= 32<<10 {
		h.emit(core.Recycle{Bulk: bulk})
	}
}

// logWarn writes a warning to the log, with the PG and its epoch.
func (h *host) logWarn(message string, args ...any) {
	h.emit(core.Log{Level: core.Warn, Message: message, Args: append([]any{"pg", h.cfg.PG, "epoch", h.Epoch()}, args...)})
}

// logInfo writes a line to the log, with the PG and its epoch.
func (h *host) logInfo(message string, args ...any) {
	h.emit(core.Log{Level: core.Info, Message: message, Args: append([]any{"pg", h.cfg.PG, "epoch", h.Epoch()}, args...)})
}

// wakeAt sets a timer, so that the PG gets an event at that time.
func (h *host) wakeAt(at time.Duration) {
	h.emit(core.SetTimer{Key: TimerKey{PG: h.cfg.PG, Gen: h.intervalSeq}, At: at})
}
