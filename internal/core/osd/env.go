package osd

import (
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/internal/core/sched"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// env holds the state that all parts of an OSD share, and collects the effects that they emit. It knows nothing about
// the parts. Any part may read any field, and each field's comment names the part that writes it.
type env struct {
	cfg    Config
	now    core.Time        // time of the current event
	set    Settings         // current settings; updated by the clusterSettings component
	phase  phase            // changed by lifecycle, by exit, and by Core at startup and shutdown
	gid    wire.GID         // this incarnation's id, used in messages once core.Rename is emitted; changed by lifecycle
	cur    *placement.Table // the current osdmap, nil until the store is read; set by the maps component
	super  superblock       // the maps component updates its epochs, and the lifecycle component its gids
	stats  store.Stats      // latest statistics from the store
	space  *pg.SpaceTracker // free space in the stores of this OSD and of its peers
	shards *pg.ShardMemory  // shared by all PGs
	sched  *sched.Scheduler // shared by all PGs; every part that sees client or background traffic reports it
	disk   sched.Disk       // shared by all PGs; updated by Core, maps and commits
	scale  pg.Scale         // shared by all PGs; updated by Core

	lostAddr string // see AddressLost

	out []core.Effect // the effects of the current step

	// These fields map tokens to the callbacks that await the results of the OSD's own calls and I/O. PGs track their
	// tokens separately.
	tokens   uint64 // last token issued
	answers  map[core.Token]func(core.Answered)
	durables map[core.Token]func(error)
	reads    map[core.Token]func(any)
	slices   map[core.Token]func()
}

func newEnv(cfg Config) *env {
	if cfg.Atlas == nil {
		cfg.Atlas = new(placement.Atlas)
	}
	if cfg.Ring == nil {
		cfg.Ring = new(Ring)
	}
	return &env{
		cfg: cfg, set: cfg.Settings.filled(), space: pg.NewSpaceTracker(), shards: pg.NewShardMemory(cfg.ShardBytes),
		sched:   &sched.Scheduler{Profile: profileNamed(cfg.Settings.RecoveryProfile)},
		answers: map[core.Token]func(core.Answered){}, durables: map[core.Token]func(error){},
		reads: map[core.Token]func(any){}, slices: map[core.Token]func(){},
	}
}

// phase is a stage in an OSD's lifecycle.
type phase uint8

const (
	created  phase = iota // before the first event
	loading               // reading its store
	joining               // fetching the newest osdmap
	noting                // storing the gid of its next incarnation
	booting               // asking the monitors to be marked up
	up                    // marked up in the osdmap
	stopping              // no longer serving; waiting for the store and the monitors
	gone                  // exited
)

// String returns the phase's name.
func (p phase) String() string {
	return [...]string{"created", "loading", "joining", "noting", "booting", "up", "stopping", "gone"}[p]
}

// epoch returns the epoch of the current osdmap, or 0 if there is none.
func (e *env) epoch() osdmap.Epoch {
	if e.cur == nil {
		return 0
	}
	return e.cur.Map().Epoch()
}

// dest returns an OSD's gid and addresses from the osdmap, or false if the OSD is not in it.
func (e *env) dest(id osdmap.OSDID) (core.Dest, bool) {
	o, ok := e.cur.Map().OSD(id)
	if !ok {
		return core.Dest{}, false
	}
	return core.Dest{Peer: core.Peer{Entity: Entity(id), GID: wire.GID(o.GID)}, Addrs: o.Addrs}, true
}

// sender returns the destination for messages back to a sender. An OSD is reached at its addresses in the osdmap, and
// any other sender through the session that it opened.
func (e *env) sender(from core.Peer) core.Dest {
	if id, ok := osdOf(from.Entity); ok && e.cur != nil {
		if d, ok := e.dest(id); ok && d.GID == from.GID {
			return d
		}
	}
	return core.Dest{Peer: from}
}

// present reports whether the osdmap shows the OSD as up with the given gid. Messages from other incarnations are
// ignored (protocol 1.5).
func (e *env) present(id osdmap.OSDID, gid wire.GID) bool {
	o, ok := e.cur.Map().OSD(id)
	return ok && o.Up && wire.GID(o.GID) == gid
}

// nextDue returns when periodic work is next due. The schedule of OSDs with odd ids is offset from the schedule of OSDs
// with even ids, so an OSD's peers ping it at two different times in each interval and detect its failure sooner. Using
// more than two offsets would wake idle OSD processes more often.
func (e *env) nextDue(every time.Duration) time.Duration {
	shift := e.shift(every)
	return core.Time{Mono: e.now.Mono - shift}.Next(every) + shift
}

// shift returns this OSD's offset within the interval of its periodic work.
func (e *env) shift(every time.Duration) time.Duration {
	return time.Duration(e.cfg.ID%2) * oddShift % every
}

func (e *env) emit(effect core.Effect) { e.out = append(e.out, effect) }

func (e *env) log(level core.Level, message string, args ...any) {
	e.emit(core.Log{Level: level, Message: message, Args: args})
}

// exit stops the daemon.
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

// token returns a new token for the OSD's own use. PGs generate their own tokens.
func (e *env) token() core.Token {
	e.tokens++
	return core.Token{N: e.tokens}
}

// call sends a request and passes the reply or error to the callback.
func (e *env) call(s core.Send, timeout time.Duration, then func(core.Answered)) {
	t := e.token()
	s.Epoch = e.epoch()
	e.answers[t] = then
	e.emit(core.Call{Send: s, Token: t, Timeout: timeout})
}

// tap asks the runtime for the messages that this OSD has recently sent and received, and passes them to the callback.
func (e *env) tap(args []wire.Setting, then func(core.Answered)) {
	t := e.token()
	e.answers[t] = then
	e.emit(core.Tap{Token: t, Args: args})
}

// submit submits a transaction to the store and runs the callback once the transaction is durable.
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

// read asynchronously calls do with a reader for the store, and passes the result to the callback named "then".
func (e *env) read(do func(store.Reader) any, then func(any)) {
	t := e.token()
	e.reads[t] = then
	e.emit(core.Read{Token: t, Do: do})
}

// goOnLater yields to other events: the callback runs after the events that are already queued for the OSD.
func (e *env) goOnLater(then func()) {
	t := e.token()
	e.slices[t] = then
	e.emit(core.Continue{Token: t})
}
