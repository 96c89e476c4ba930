package objecter

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mapsync"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// Config configures a client. Zero values select the defaults.
type Config struct {
	Mons []core.Dest // at least one monitor
	FSID osdmap.UUID // cluster id; if zero, any cluster is accepted
	Seed uint64      // random seed for choosing which monitor to contact first

	Timeout time.Duration // default timeout for operations; 30 s if unset
	Silence time.Duration // how long to wait for a reply before resending; default 5 s
	Poll    time.Duration // interval between map polls while an operation is pending; default 1 s

	// Elastic restarts the default Timeout of a read, write or listing while it waits for a slow link that is making
	// progress; see core.Backlog. The Timeout of an event is never extended.
	Elastic bool

	// Unreachable, if positive, makes an operation fail with ErrTimeout after this long if its OSD is down or does not
	// respond to pings. An operation on an OSD that is merely slow still gets the full Timeout.
	Unreachable time.Duration

	// RefuseQuota makes a write that has not been sent yet fail with wire.Full if its pool has reached its quota. By
	// default, such a write blocks.
	RefuseQuota bool

	// NameCluster adds the cluster's creation time to requests for the monitors, so that those of a new cluster with the
	// same fsid reject them. Without it, the client notices a new cluster only when it fetches a full map.
	NameCluster bool

	MaxOps   int // maximum number of operations in flight; default 1024
	MaxBytes int // maximum bytes in flight, counting requests and expected replies; default 64 MiB
	MaxQueue int // maximum number of waiting operations; default 16384

	// Atlas caches decoded maps. Clients on the same goroutine can share one. If it is nil, the client creates its own,
	// which keeps only two maps.
	Atlas *placement.Atlas
}

// ShippedConfig returns the configuration of the client library, to which the caller adds the cluster and the user's
// options. The simulator starts from this too. The values may change in any release.
func ShippedConfig() Config { return Config{NameCluster: true} }

// Validate returns all errors in the configuration.
func (c *Config) Validate() error {
	var errs []error
	if len(c.Mons) == 0 {
		errs = append(errs, errors.New("no monitors are configured"))
	}
	for _, m := range c.Mons {
		if m.Entity.Kind() != wire.Mon {
			errs = append(errs, fmt.Errorf("%v is not a monitor", m.Entity))
		}
	}
	if c.Timeout < 0 || c.Silence < 0 || c.Poll < 0 || c.Unreachable < 0 ||
		c.MaxOps < 0 || c.MaxBytes < 0 || c.MaxQueue < 0 {
		errs = append(errs, errors.New("a limit is negative"))
	}
	return errors.Join(errs...)
}

// Objecter is the core of a client. Create one with New.
type Objecter struct {
	cfg Config
	now core.Time
	out []core.Effect

	maps    maps
	ops     opList
	byToken map[core.Token]*op             // pending operations
	calls   map[uint64]*call               // calls in flight, keyed by Token.N
	asks    map[uint64]func(core.Answered) // internal requests in flight, keyed by Token.N

	lastCall uint64 // last number assigned to a call
	lastAsk  uint64 // last number assigned to an internal request
	lastID   uint64 // last request id assigned
	wakes    wakes
	armed    time.Duration // when the earliest timer fires
	budget   budget
	paths    paths
	notifies []uint64 // request ids of the pending notifies, ascending

	shardPause shardPause // the most recent one

	// replaced is nil until the client finds a new cluster in place of its own. It then fails every operation.
	replaced error

	// madeEpoch is the newest osdmap epoch produced by one of this client's commands, or by a snapshot that an OSD has
	// reported. Later operations use that map or a newer one. With an older map, a pool name could still refer to a
	// different pool, or a later write could end up in the snapshot. (Ceph instead delays a command's completion until
	// the map arrives; see Objecter::handle_pool_op_reply.)
	madeEpoch osdmap.Epoch

	// newestVersions holds the newest version seen in a reply from each PG. It determines a write's floor, which is the
	// lowest version that the write can be assigned.
	newestVersions map[osdmap.PGID]wire.PGVersion
}

// New returns the core of a client. It panics if the configuration is invalid.
func New(cfg Config) *Objecter {
	cfg.Timeout = cmp.Or(cfg.Timeout, 30*time.Second)
	cfg.Silence = cmp.Or(cfg.Silence, 5*time.Second)
	cfg.Poll = cmp.Or(cfg.Poll, time.Second)
	cfg.MaxOps = cmp.Or(cfg.MaxOps, 1024)
	cfg.MaxBytes = cmp.Or(cfg.MaxBytes, 64<<20)
	cfg.MaxQueue = cmp.Or(cfg.MaxQueue, 16<<10)
	if cfg.Atlas == nil {
		cfg.Atlas = &placement.Atlas{Remember: 2}
	}
	if err := cfg.Validate(); err != nil {
		panic("objecter: " + err.Error())
	}
	o := &Objecter{
		cfg:            cfg,
		byToken:        map[core.Token]*op{},
		calls:          map[uint64]*call{},
		asks:           map[uint64]func(core.Answered){},
		newestVersions: map[osdmap.PGID]wire.PGVersion{},
		paths:          paths{to: map[core.Peer]*path{}},
		budget:         budget{streams: map[stream]*backlogs{}},
		armed:          never,
	}
	o.maps.confirmedAt = -1
	o.maps.mon = core.RandFor(cfg.Seed, "objecter/mon").IntN(len(cfg.Mons))
	return o
}

// Step handles one event.
func (o *Objecter) Step(now core.Time, ev core.Event) []core.Effect {
	o.now, o.out = now, o.out[:0]
	switch ev := ev.(type) {
	case Write, Read, Traced, List, ListPool, MonCommand, QueryMon, OSDCommand, LookUp, GetMap, GetOldMaps,
		Watch, Notify, ListWatchers:
		o.begin(ev)
	case Cancel:
		if op := o.byToken[ev.Token]; op != nil {
			o.giveUp(op, ErrCanceled)
		}
	case ResumeShards:
		o.resumeShards(ev)
	case core.Answered:
		o.answered(ev)
	case core.Received:
		o.received(ev)
	case core.Backlog:
		o.backlogged(ev)
	case core.Fired:
		o.fired()
	case core.Stop:
		o.stop()
	case core.SessionReset, core.Unreachable:
		// Nothing to do: each affected call gets its own failure event, and the osdmap shows which OSDs are down.
	default:
		panic(fmt.Sprintf("objecter: Step: unknown event %T", ev))
	}
	o.pump()
	o.arm()
	return o.out
}

func (o *Objecter) emit(e core.Effect) { o.out = append(o.out, e) }

// received handles messages about new maps. A client does not serve requests.
func (o *Objecter) received(ev core.Received) {
	switch body := ev.Body.(type) {
	case *wire.MapHint:
		o.maps.leader, o.maps.hintedAt = body.Leader, o.now.Mono
		o.learnMonmap(body.Mons)
		o.learnEpoch(body.Epoch)
	case *wire.Maps:
		if o.maps.m != nil && mapsync.Continues(o.cfg.Atlas, o.maps.m, body) {
			o.takeChanges(body.Changes)
		}
		o.learnEpoch(body.Newest)
	default:
		if ev.Request != 0 {
			o.emit(core.Fail{To: ev.Request, Epoch: o.epoch(), Err: wire.NoHandler.Errorf("a client does not serve requests")})
		}
	}
}

// stop cancels all operations and exits.
func (o *Objecter) stop() {
	for op := o.ops.first; op != nil; op = o.ops.first {
		o.giveUp(op, ErrCanceled)
	}
	o.emit(core.Exit{})
}

// fired handles a timer event by processing all deadlines, retries, map requests and pings that are due.
func (o *Objecter) fired() {
	if o.now.After(o.armed) {
		o.armed = never
	}
	for {
		op := o.wakes.due(o.now)
		if op == nil {
			break
		}
		if o.now.After(op.deadline) {
			o.giveUp(op, ErrTimeout)
			continue
		}
		op.notBefore = 0
		o.wakes.set(op)
		o.attempt(op)
	}
	o.pollMaps()
	o.checkPaths()
}
