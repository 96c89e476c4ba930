package osd

import (
	"fmt"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// env is what all parts of an OSD have in common: the facts about the OSD as a whole, and the way to return effects. It knows none of the parts. All
// parts read the facts; the comments name the one that changes each.
type env struct {
	cfg   Config
	now   core.Time        // of the present event
	set   Settings         // changed by clusterSettings
	phase phase            // changed by lifecycle, by exit, and at start and end by Core
	gid   wire.GID         // of this run, used in messages after Rename; changed by lifecycle
	cur   *placement.Table // the osdmap in force, nil until the store is read; changed by maps
	super superblock       // maps changes its epochs, and lifecycle its gids
	stats store.Stats      // the latest from the store
	space *pg.SpaceTracker // free space in the stores of this OSD and of its peers

	out []core.Effect // the effects of the present step

	// What to do when an effect without a PG has its result.
	tokens   uint64 // number of the last token
	answers  map[core.Token]func(core.Answered)
	durables map[core.Token]func(error)
	reads    map[core.Token]func(any)
	slices   map[core.Token]func()
}

func newEnv(cfg Config) *env {
	if cfg.Atlas == nil {
		cfg.Atlas = new(placement.Atlas)
	}
	return &env{
		cfg: cfg, set: cfg.Settings.filled(), space: pg.NewSpaceTracker(),
		answers: map[core.Token]func(core.Answered){}, durables: map[core.Token]func(error){},
		reads: map[core.Token]func(any){}, slices: map[core.Token]func(){},
	}
}

// phase is the state of an OSD between its start and its end.
type phase uint8

const (
	created  phase = iota // before the first event
	loading               // reading its store
	joining               // fetching the newest osdmap
	noting                // storing the gid of its next run
	booting               // asking the monitors to be marked up
	up                    // marked up in the osdmap
	stopping              // not serving any more; waiting for the store and the monitors
	gone                  // ended
)

// String returns the phase's name.
func (p phase) String() string {
	return [...]string{"created", "loading", "joining", "noting", "booting", "up", "stopping", "gone"}[p]
}

// epoch returns the epoch of the osdmap in force; 0: there is none.
func (e *env) epoch() osdmap.Epoch {
	if e.cur == nil {
		return 0
	}
	return e.cur.Map().Epoch()
}

// dest returns the gid and addresses of an OSD from the osdmap, and false if the osdmap does not have it.
func (e *env) dest(id osdmap.OSDID) (core.Dest, bool) {
	o, ok := e.cur.Map().OSD(id)
	if !ok {
		return core.Dest{}, false
	}
	return core.Dest{Peer: core.Peer{Entity: Entity(id), GID: wire.GID(o.GID)}, Addrs: o.Addrs}, true
}

// sender returns the destination for messages to the sender of a message. For an OSD it has the addresses from the osdmap. Other senders are reached
// by the session that they opened.
func (e *env) sender(from core.Peer) core.Dest {
	if id, ok := osdOf(from.Entity); ok && e.cur != nil {
		if d, ok := e.dest(id); ok && d.GID == from.GID {
			return d
		}
	}
	return core.Dest{Peer: from}
}

// present reports whether the osdmap has this run of an OSD up. Messages from other runs are ignored (protocol 1.5).
func (e *env) present(id osdmap.OSDID, gid wire.GID) bool {
	o, ok := e.cur.Map().OSD(id)
	return ok && o.Up && wire.GID(o.GID) == gid
}

// nextDue returns when periodic work is due again. OSDs with odd ids do theirs later than those with even ids. So a peer is pinged at two moments of each
// interval, and its silence is noticed earlier. With more such moments, idle processes would wake up more often.
func (e *env) nextDue(every time.Duration) time.Duration {
	shift := e.shift(every)
	return core.Time{Mono: e.now.Mono - shift}.Next(every) + shift
}

// shift returns how much later than a multiple of an interval this OSD does its periodic work.
func (e *env) shift(every time.Duration) time.Duration {
	return time.Duration(e.cfg.ID%2) * oddShift % every
}

func (e *env) emit(effect core.Effect) { e.out = append(e.out, effect) }

func (e *env) log(level core.Level, message string, args ...any) {
	e.emit(core.Log{Level: level, Message: message, Args: args})
}

// exit ends the daemon.
func (e *env) exit(err error) {
	if e.phase == gone {
		return
	}
	e.phase = gone
	e.emit(core.Exit{Err: err})
}

func (e *env) reply(to core.Request, body any, bulk []byte) {
	if to != 0 {
		e.emit(core.Reply{To: to, Epoch: e.epoch(), Body: body, Bulk: bulk})
	}
}

func (e *env) fail(to core.Request, err *wire.Error) {
	if to != 0 {
		e.emit(core.Fail{To: to, Epoch: e.epoch(), Err: err})
	}
}

func (e *env) drop(to core.Request) {
	if to != 0 {
		e.emit(core.Drop{To: to})
	}
}

// token returns a new token without a PG. The PGs choose their own tokens.
func (e *env) token() core.Token {
	e.tokens++
	return core.Token{N: e.tokens}
}

// call sends a request, and calls then with the answer or error.
func (e *env) call(s core.Send, timeout time.Duration, then func(core.Answered)) {
	t := e.token()
	s.Epoch = e.epoch()
	e.answers[t] = then
	e.emit(core.Call{Send: s, Token: t, Timeout: timeout})
}

// tap asks the world for the messages of this OSD, and calls then with them.
func (e *env) tap(args []wire.Setting, then func(core.Answered)) {
	t := e.token()
	e.answers[t] = then
	e.emit(core.Tap{Token: t, Args: args})
}

// submit passes a transaction to the store, and calls then when it is durable.
func (e *env) submit(t *store.Txn, then func()) {
	tok := e.token()
	e.durables[tok] = func(err error) {
		if err != nil {
			e.exit(fmt.Errorf("osd.%d: write superblock, maps or settings: %w", int32(e.cfg.ID), err))
			return
		}
		then()
	}
	e.space.AddSubmitted(t)
	e.emit(core.Submit{Token: tok, Txn: t})
}

// read runs do on the store, and calls then with its result.
func (e *env) read(do func(store.Reader) any, then func(any)) {
	t := e.token()
	e.reads[t] = then
	e.emit(core.Read{Token: t, Do: do})
}

// goOnLater calls then after the events that are already waiting for the OSD.
func (e *env) goOnLater(then func()) {
	t := e.token()
	e.slices[t] = then
	e.emit(core.Continue{Token: t})
}
