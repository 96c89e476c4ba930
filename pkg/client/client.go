package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/net/monpoll"
	"zeph/internal/run/moncache"
	"zeph/internal/run/realtime"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Config selects the cluster and describes the client. Zero values select defaults.
type Config struct {
	Cluster *Cluster // addresses of the monitors; see ReadCluster
	// Transport is ZeroMQ by default, with the back end that $ZEPH_MESSENGER names and the sizes in $ZEPH_SEND_BUFFER
	// and $ZEPH_RECEIVE_BUFFER.
	Transport Transport

	// Name identifies the client as client.NAME for keys, caps and logs. It defaults to the only client in the selected
	// keyring file, or else "admin".
	Name   string
	Daemon wire.Entity // if set, connect as this daemon instead of as client.NAME
	// Timeout limits each operation, unless the context expires sooner. The default is 30 s, not counting the time
	// that a read or write waits for a slow link that is making progress.
	Timeout  time.Duration
	Parallel int          // number of chunks of one object that are transferred concurrently; default 4
	Logger   *slog.Logger // if nil, nothing is logged
	Software string       // name and version of the program, sent to the daemons

	// Deaf disables the monitors' notifications of new osdmaps, for tests. The client then refreshes its map only when
	// an OSD reports a newer one or an operation has waited a long time.
	Deaf bool

	// RefuseQuota makes writes fail immediately with ErrFull if the pool has reached its quota. By default such writes
	// wait for space until they time out, as they do when the cluster is full.
	RefuseQuota bool

	// Unreachable, if positive, is a shorter timeout for operations whose OSD is down or does not respond to pings.
	// They fail with ErrTimeout after this long, or sooner if other operations have just failed for the same reason.
	// Operations on an OSD that is merely slow still get the full Timeout.
	Unreachable time.Duration

	// OnWaiting is called when an operation has been blocked for a second, with a reason such as "the cluster is
	// paused". It may be nil.
	OnWaiting func(why string)

	Limits Limits
}

// Client is a connection to a cluster.
type Client struct {
	cfg   Config
	world *realtime.World
	ended chan struct{} // closed when the client's event loop, world.Run, has returned
	err   error         // result of world.Run; set before the ended channel is closed
	stop  context.CancelFunc
	noKey *realtime.NoKeyError       // lists the paths searched for a key; nil if a key was found
	now   atomic.Pointer[osdmap.Map] // the newest osdmap; nil until the first one arrives
	// newestSnap is the highest snapshot id that the reply to a write has reported. The map may not have it yet.
	newestSnap atomic.Uint32
	mons       atomic.Pointer[realtime.Cluster] // newest monitor addresses; nil while the ones in cfg still apply
	chunk      int                              // chunk size in bytes: PieceSize, unless a test overrides it

	shardReads  chan struct{} // semaphore with one element per read that is fetching shards
	expectLarge atomic.Bool   // see firstSize

	replaced atomic.Bool // an operation has failed with ErrNewCluster, so the map is void

	polls monpoll.Fallback

	isElastic   bool          // the caller has not set Config.Timeout
	cleanupTime time.Duration // limits the cleanup after a timeout or cancellation

	mu      sync.Mutex
	lastTok uint64
	waiting map[core.Token]*waiter // keyed by the operation's token
}

// waiter represents a goroutine that is waiting for an operation's result.
type waiter struct {
	done    chan objecter.Done
	why     string // why the operation is blocked; empty if it has been sent
	pending bool   // a call to OnWaiting is scheduled
}

// waitingDelay is how long an operation must be blocked before OnWaiting is called.
const waitingDelay = time.Second

// connect connects to a cluster through any of the monitors in seeds.
func connect(ctx context.Context, cfg Config, seeds []realtime.ClusterMon) (*Client, error) {
	if cfg.Name == "" {
		cfg.Name = cmp.Or(cfg.Cluster.Keys.OnlyClient(), "admin")
	}
	isElastic := cfg.Timeout == 0
	if isElastic {
		cfg.Timeout = 30 * time.Second
	}
	if cfg.Parallel <= 0 {
		cfg.Parallel = 4
	}
	entity, err := wire.ParseEntity("client." + cfg.Name)
	if err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	if !cfg.Daemon.IsZero() {
		entity = cfg.Daemon
	}
	// With thousands of clients, new connections queue up at the daemon, and a client that times out goes to the back
	// of that queue. Clients therefore use a longer handshake timeout than daemons do.
	cfg.Limits.Hello = cmp.Or(cfg.Limits.Hello, 10*time.Second)
	cfg.Limits.RedialMax = cmp.Or(cfg.Limits.RedialMax, 4*time.Second)
	keys, noKey, err := findAuth(&cfg.Cluster.Keys, entity.String())
	if err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	c := &Client{cfg: cfg, noKey: noKey, chunk: PieceSize, ended: make(chan struct{}), waiting: map[core.Token]*waiter{}}
	c.cleanupTime, c.shardReads = 5*time.Second, make(chan struct{}, objecter.MaxReferrals)
	c.isElastic = isElastic
	mons := (&realtime.Cluster{Mons: seeds}).Dests()
	hints := []wire.Type{wire.TypeMapHint}
	if cfg.Deaf {
		hints = nil
	}
	c.world, err = realtime.New(realtime.Config{
		Entity: entity, Auth: keys, FSID: cfg.Cluster.FSID, Transport: cfg.Transport,
		Monitors: mons, Hear: hints, Backlogs: true,
		MoreMonitors: func() []realtime.ClusterMon { return moncache.Current(cfg.Cluster) }, Map: c.now.Load,
		Monmap: func(m *wire.Monmap) {
			c.mons.Store(c.clusterOf(m))
			moncache.Save(cfg.Cluster, m)
		},
		Other: c.effect, Limits: cfg.Limits, Software: cfg.Software, Logger: cfg.Logger,
	})
	if err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	coreCfg := objecter.ShippedConfig()
	coreCfg.Mons, coreCfg.FSID, coreCfg.Seed = mons, cfg.Cluster.FSID, realtime.NewSeed()
	coreCfg.Timeout, coreCfg.Elastic = cfg.Timeout, isElastic
	coreCfg.RefuseQuota, coreCfg.Unreachable = cfg.RefuseQuota, cfg.Unreachable
	o := objecter.New(coreCfg)
	run, stop := context.WithCancel(context.Background())
	c.stop = stop
	go func() {
		c.err = c.world.Run(run, o)
		close(c.ended)
	}()
	if _, err := c.Map(ctx, MapOptions{}); err != nil {
		c.Close()
		return nil, fmt.Errorf("connect: %w", err)
	}
	return c, nil
}

// Close closes the connection. Operations in progress fail; those that may have taken effect return ErrUnknown. It is
// safe to call Close more than once.
func (c *Client) Close() error {
	c.stop()
	<-c.ended
	return c.err
}

// Cluster returns the cluster configuration with the current monitor addresses, which may differ from those in
// Config.Cluster.
func (c *Client) Cluster() *Cluster {
	if now := c.mons.Load(); now != nil {
		return now
	}
	return c.cfg.Cluster
}

// clusterOf builds a cluster file from an updated monmap.
func (c *Client) clusterOf(m *wire.Monmap) *realtime.Cluster {
	now := realtime.ClusterOf(c.cfg.Cluster.FSID, m)
	now.Keys, now.Proxy = c.cfg.Cluster.Keys, c.cfg.Cluster.Proxy
	return now
}

// GID returns the random number that identifies this connection to the cluster.
func (c *Client) GID() wire.GID { return c.world.GID() }

// effect executes a client-specific side effect requested by the core (the objecter state machine). It runs on the
// core's event loop, so it must not block.
func (c *Client) effect(e core.Effect) {
	switch e := e.(type) {
	case objecter.Done:
		c.mu.Lock()
		w := c.waiting[e.Token]
		delete(c.waiting, e.Token)
		c.mu.Unlock()
		e.Err = withProxy(c.explainRefusal(e.Err), c.cfg.Cluster.Proxy)
		if errors.Is(e.Err, ErrNewCluster) {
			c.replaced.Store(true)
		}
		w.done <- e
	case objecter.NewMap:
		c.now.Store(e.Map)
	case objecter.Waiting:
		c.mu.Lock()
		defer c.mu.Unlock()
		w := c.waiting[e.Token]
		if w.why = e.Why; w.why != "" && !w.pending && c.cfg.OnWaiting != nil {
			w.pending = true
			time.AfterFunc(waitingDelay, func() { c.reportWaiting(e.Token, w) })
		}
	}
}

// reportWaiting calls OnWaiting if the operation still cannot be sent.
func (c *Client) reportWaiting(tok core.Token, w *waiter) {
	down := ""
	if c.now.Load() == nil { // still connecting; probe first, because the wait may end meanwhile
		down = whyProxyIsDown(c.cfg.Cluster.Proxy)
	}
	c.mu.Lock()
	why, waits := w.why, c.waiting[tok] == w
	w.pending = false
	c.mu.Unlock()
	if !waits || why == "" {
		return
	}
	if down != "" {
		why = down + "; " + proxyAdvice
	}
	c.cfg.OnWaiting(why)
}

// do submits an operation to the core (the objecter state machine) and waits for its result.
func (c *Client) do(ctx context.Context, event func(core.Token, time.Duration) core.Event) (objecter.Done, error) {
	if err := ctx.Err(); err != nil {
		return objecter.Done{}, err
	}
	timeout := c.cfg.Timeout
	if at, ok := ctx.Deadline(); ok && time.Until(at) < timeout {
		timeout = max(time.Millisecond, time.Until(at))
	} else if c.isElastic {
		timeout = 0 // selects the default
	}
	done := make(chan objecter.Done, 1)
	c.mu.Lock()
	c.lastTok++
	tok := core.Token{N: c.lastTok}
	c.waiting[tok] = &waiter{done: done}
	alone := len(c.waiting) == 1
	c.mu.Unlock()
	if alone { // there is nothing to batch this operation with
		c.world.PostAndRun(event(tok, timeout))
	} else {
		c.world.Post(event(tok, timeout))
	}
	select {
	case d := <-done:
		d.Err = withDeadline(d.Err)
		return closedBy(d)
	case <-c.ended:
	case <-ctx.Done():
		c.world.Post(objecter.Cancel{Token: tok})
		select {
		case d := <-done:
			if d.Err != nil {
				d.Err = &canceledError{ctx.Err(), d.Err}
			}
			return d, d.Err
		case <-c.ended:
		}
	}
	select {
	case d := <-done: // the operation completed before Close, or Close canceled it
		return closedBy(d)
	default:
	}
	if c.err == nil {
		// The core completes every operation it has started before it exits, so this one never started.
		return objecter.Done{}, ErrClosed
	}
	return objecter.Done{}, fmt.Errorf("%w: %w", ErrUnknown, ErrClosed)
}

// closedBy returns d and its error, wrapped in ErrClosed if Close canceled the operation.
func closedBy(d objecter.Done) (objecter.Done, error) {
	if errors.Is(d.Err, objecter.ErrCanceled) {
		d.Err = fmt.Errorf("%w: %w", ErrClosed, d.Err)
	}
	return d, d.Err
}

// canceledError is the error of an operation that was canceled or timed out. It wraps both the context's error and the
// error that describes the operation's outcome, such as ErrUnknown.
type canceledError struct{ context, outcome error }

func (s *canceledError) Error() string   { return s.outcome.Error() }
func (s *canceledError) Unwrap() []error { return []error{s.context, s.outcome} }

// MapOptions select an osdmap.
type MapOptions struct {
	Fresh   bool         // ask a monitor even if the client already has a map
	AtLeast osdmap.Epoch // minimum acceptable epoch
}

// Map returns the osdmap.
func (c *Client) Map(ctx context.Context, opt MapOptions) (*osdmap.Map, error) {
	if m := c.now.Load(); m != nil && !opt.Fresh && m.Epoch() >= opt.AtLeast && !c.replaced.Load() {
		return m, nil
	}
	d, err := c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
		return objecter.GetMap{Token: tok, Fresh: opt.Fresh, AtLeast: opt.AtLeast, Timeout: timeout}
	})
	if err != nil {
		return nil, fmt.Errorf("get the osdmap: %w", err)
	}
	return d.Body.(*osdmap.Map), nil
}
